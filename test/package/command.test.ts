// The build merges the modules of each command, so that it starts quickly.
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { Folder } from "../support/folder.js";

const folder = new Folder();
const main = resolve("dist/cli/main.js");
const cwd = resolve("docs/examples/cluster");

test.each(["validate queues.yaml", "simulate LOG", "explain"])("%s loads few files", (line) => {
  const job = [1, 0, 0, 60, 1, -1, -1, 1, -1, -1, 1, 7, -1, -1, -1, -1, -1, -1];
  folder.file("jobs.swf", `; MaxNodes: 1\n${job.join(" ")}\n`);
  const args = line.split(" ").map((word) => word.replace("LOG", join(folder.path, "jobs.swf")));
  const coverage = join(folder.path, args[0]);
  const env = { ...process.env, NODE_V8_COVERAGE: coverage };
  expect(spawnSync(process.execPath, [main, ...args], { cwd, env }).status).toBe(0);
  const { result } = JSON.parse(readFileSync(join(coverage, readdirSync(coverage)[0]), "utf8"));
  expect(result.filter(({ url }) => url.startsWith("file:")).length).toBeLessThan(250);
});

test("a report's page does without Map.getOrInsert, which older browsers lack", () => {
  const out = join(folder.path, "report.html");
  spawnSync(process.execPath, [main, "simulate", "knavigator", "--report", out]);
  const page = readFileSync(out, "utf8");
  expect(page.includes("addEventListener")).toBe(true);
  expect(page.includes("getOrInsert")).toBe(false);
});

test("a stack trace of a merged command leads to the source file and function", () => {
  folder.file("fail.cjs", "process.stdout.write = () => { throw new Error('planted'); };");
  const args = ["-r", join(folder.path, "fail.cjs"), main, "validate", "queues.yaml"];
  const { stderr } = spawnSync(process.execPath, args, { cwd, encoding: "utf8" });
  const [, name, url, line] = /at (?:Module\.)?(\w+) \((file:\S+merged-\S+):(\d+):\d+\)/.exec(
    stderr,
  );
  const above = readFileSync(fileURLToPath(url), "utf8").split("\n").slice(0, Number(line));
  const module = above.findLast((text) => text.startsWith("// dist/")).match(/dist\/(.*)\.js/)[1];
  expect(readFileSync(`src/${module}.ts`, "utf8")).toContain(`function ${name}(`);
});

test("the comment above each merged function names its source file", () => {
  const isMerged = (name) => /^(ganger|pool\/main|(pool\/)?merged-.*)\.js$/.test(name);
  const files = readdirSync("dist/cli", { recursive: true }).filter(isMerged);
  const code = files.map((name) => readFileSync(`dist/cli/${name}`, "utf8")).join("\n");
  const sections = code.split(/^\/\/ dist\//m).slice(1);
  const misplaced = sections.flatMap((section) => {
    const source = readFileSync(`src/${section.match(/^(.*)\.js$/m)[1]}.ts`, "utf8");
    const names = [...section.matchAll(/^(?:async )?function\*? (\w+)/gm)].map(([, name]) => name);
    return names.filter((name) => !new RegExp(`function\\*? ${name}\\b`).test(source));
  });
  expect(sections.length).toBeGreaterThan(500);
  expect(misplaced).toEqual([]);
});

// Such an import also loads `fetch`, TLS and HTTP/2.
test("a client of the pool does not import node:http", () => {
  const files = readdirSync("dist/cli/pool").filter((name) => /^(main|merged-.*)\.js$/.test(name));
  const code = files.map((name) => readFileSync(`dist/cli/pool/${name}`, "utf8")).join("\n");
  expect(code).toContain('getBuiltinModule("node:http")');
  expect(code).not.toMatch(/^import .*"node:http";/m);
});
