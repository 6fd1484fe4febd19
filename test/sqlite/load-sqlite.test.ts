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
  [20, null, "", "needs a package; on Node 20, run: npm install better-sqlite3@12 "],
  [26, null, "", "needs a package; on Node 26, run: npm install better-sqlite3@13 "],
  [20, 12, withoutBinary, "no binary that loads; on Node 20, run: npm rebuild better-sqlite3 "],
  [26, 12, withoutBinary, "no binary that loads; on Node 26, run: npm install better-sqlite3@13 "],
  [26, 13, withoutBinary, "no binary that loads; on Node 26, run: npm install better-sqlite3@13 "],
  [20, 13, "process.exit(139)", "npm install better-sqlite3@12 "],
])(
  "on Node %s with better-sqlite3 %s, one line names the remedy",
  async (node, version, code, remedy) => {
    const project = `${node}-${version}`;
    const file = `${folder.path}/${project}/load.mjs`;
    await build({ input: "src/sqlite/load-sqlite.ts", platform: "node", output: { file } });
    if (version !== null) {
      const path = `${project}/node_modules/better-sqlite3`;
      mkdirSync(`${folder.path}/${path}`, { recursive: true });
      folder.file(`${path}/package.json`, `{ "version": "${version}.0.0" }`);
      folder.file(`${path}/index.js`, code);
    }
    const program = `Object.defineProperty(process.versions, "node", { value: "${node}.0.0" });
    import(process.argv[1]).then((m) => m.loadSqlite()).catch((e) => console.log(e.message, e.cause ?? ""))`;
    const { stdout } = spawnSync(process.execPath, ["-e", program, file], {
      encoding: "utf8",
      env: {},
    });
    expect(stdout).toContain(remedy);
    expect(stdout).toMatch(/^.{1,250}\n$/);
  },
);

test("npm 12 and pnpm are told about each install script, and npm runs that of SQLite", () => {
  const read = (name) => load(readFileSync(name, "utf8"));
  const scripted = Object.entries(read("package-lock.json").packages)
    .filter(([, { hasInstallScript }]) => hasInstallScript)
    .map(([path]) => path.replace("node_modules/", ""));
  const { allowScripts } = read("package.json");
  expect([Object.keys(allowScripts), allowScripts["better-sqlite3"]]).toEqual([scripted, true]);
  expect(Object.keys(read("pnpm-workspace.yaml").allowBuilds)).toEqual(scripted);
});
