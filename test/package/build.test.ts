import { spawnSync } from "node:child_process";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { join, resolve } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { Folder } from "../support/folder.js";

const folder = new Folder();
let checkout: string;
const path = (name) => join(checkout, name);

/** Every file has the same modification time, so only its content can tell of a change. */
function write(name, text) {
  writeFileSync(path(name), text);
  utimesSync(path(name), 0, 0);
}

/** In place of the compiler, which the other files of this folder test. */
const compiler = `
  import { cpSync, existsSync, writeFileSync } from "node:fs";
  cpSync("src", "dist", { recursive: true });
  if (existsSync("src/wrong.ts")) throw new Error("a type error");
  if (existsSync("src/edited.ts")) writeFileSync("src/edited.ts", "saved during the build");
  process.stdout.write("compiled");`;

function build() {
  const { status, stdout } = spawnSync(process.execPath, [path(".ci/build.mjs")]);
  return status === 0 ? String(stdout) || "up to date" : "failed";
}

beforeEach(() => {
  checkout = mkdtempSync(join(folder.path, "a checkout "));
  cpSync(resolve(import.meta.dirname, "../../.ci/build.mjs"), path(".ci/build.mjs"));
  mkdirSync(path("src/core"), { recursive: true });
  write(".ci/compile.mjs", compiler);
  write("src/core/a.ts", "1");
  expect(build()).toBe("compiled");
});

test("unchanged sources are not compiled again", () => {
  write("README.md", "no source");
  utimesSync(path("src/core/a.ts"), new Date(), new Date());
  expect(build()).toBe("up to date");
});

test.each([
  ["an edited source", () => write("src/core/a.ts", "2")],
  ["a new source", () => write("src/style.css", "")],
  ["a renamed source", () => renameSync(path("src/core/a.ts"), path("src/core/b.ts"))],
  ["a deleted source", () => rmSync(path("src/core/a.ts"))],
  ["a compiler option", () => write("tsconfig.json", "{}")],
  ["a new version", () => write("package.json", "{}")],
  ["an upgraded dependency", () => write("node_modules/.package-lock.json", "{}")],
  ["an edited build script", () => write(".ci/compile.mjs", `${compiler}\n`)],
  ["an edited output", () => write("dist/core/a.ts", "2")],
  ["a deleted dist", () => rmSync(path("dist"), { recursive: true })],
])("%s causes one build", (_, change) => {
  change();
  expect([build(), build()]).toEqual(["compiled", "up to date"]);
});

test("the output of a failed build is not kept", () => {
  write("src/wrong.ts", "");
  expect([build(), build()]).toEqual(["failed", "failed"]);
  rmSync(path("src/wrong.ts"));
  expect(build()).toBe("compiled");
});

test("an edit during a build causes another one", () => {
  write("src/edited.ts", "");
  expect([build(), build(), build()]).toEqual(["compiled", "compiled", "up to date"]);
});
