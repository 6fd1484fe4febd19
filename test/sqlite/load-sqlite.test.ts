import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync } from "node:fs";
import { load } from "js-yaml";
import { build } from "rolldown";
import { expect, test } from "vitest";
import { Folder } from "../support/folder.js";

const folder = new Folder();
const withoutBinary =
  'module.exports = function () { throw new Error("tried a path\\n".repeat(99)); }';

test.each([
  ["missing", null],
  ["without-binary", withoutBinary],
])("if better-sqlite3 is %s, one line names the remedy", async (project, code) => {
  const file = `${folder.path}/${project}/load.mjs`;
  await build({ input: "src/sqlite/load-sqlite.ts", platform: "node", output: { file } });
  if (code !== null) {
    const path = `${project}/node_modules/better-sqlite3`;
    mkdirSync(`${folder.path}/${path}`, { recursive: true });
    folder.file(`${path}/index.js`, code);
  }
  const program = `import(process.argv[1]).then((m) => m.loadSqlite())
    .catch((e) => console.log(e.message, e.cause ?? ""))`;
  const options = { encoding: "utf8", env: {} } as const;
  const { stdout } = spawnSync(process.execPath, ["-e", program, file], options);
  expect(stdout).toContain("run: npm install better-sqlite3@13");
  expect(stdout).toMatch(/^.{1,250}\n$/);
});

test("npm 12 and pnpm are told about each install script", () => {
  const read = (name) => load(readFileSync(name, "utf8"));
  const scripted = Object.entries(read("package-lock.json").packages)
    .filter(([, { hasInstallScript }]) => hasInstallScript)
    .map(([path]) => path.replace("node_modules/", ""));
  expect(Object.keys(read("package.json").allowScripts)).toEqual(scripted);
  expect(Object.keys(read("pnpm-workspace.yaml").allowBuilds)).toEqual(scripted);
});
