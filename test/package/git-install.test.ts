import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { Folder } from "../support/folder.js";
import { costly } from "../support/tiers.js";

const root = resolve(import.meta.dirname, "../..");
const folder = new Folder();

function run(cwd: string, program: string, ...args: string[]): string {
  return execFileSync(program, args, { cwd, encoding: "utf8", stdio: "pipe" });
}

test("installed from a git URL into a path with a space, the command runs", costly, () => {
  const [repository, project] = [join(folder.path, "ganger"), join(folder.path, "my project")];
  for (const name of [
    ".ci",
    ".gitignore",
    "src",
    "package.json",
    "package-lock.json",
    "tsconfig.json",
  ]) {
    cpSync(join(root, name), join(repository, name), { recursive: true });
  }
  const identity = ["-c", "user.name=test", "-c", "user.email=test@example.com"];
  run(repository, "git", "init");
  run(repository, "git", "add", ".");
  run(repository, "git", ...identity, "commit", "--no-gpg-sign", "--message", "Sources");

  mkdirSync(project);
  folder.file("my project/package.json", "{}");
  run(
    project,
    "npm",
    "install",
    "--prefer-offline",
    "--no-audit",
    "--allow-git=root",
    `git+${pathToFileURL(repository)}`,
  );
  const ganger = (...args: string[]) => run(project, "npx", "--no", "ganger", ...args);
  expect(ganger("simulate", "--report", "run.html")).toContain("0 unfinished");
  ganger("playground");
  expect(readdirSync(project)).toEqual(expect.arrayContaining(["run.html", "playground.html"]));

  folder.file("my project/log.csv", "submit,run,gpu\n0,600,8\n1,600,8\n");
  const line =
    "compare as-is profile=modern --workload log.csv --columns submit=submit,run=run,gpu=gpu --nodes 1xgpu=8";
  expect(ganger(...line.split(" "), "--threads", "2")).toContain("modern");

  const program = `import { createScheduler } from "ganger/host";
    import { sqliteStore } from "ganger/sqlite";
    const queues = { partitions: [{ queues: [{ name: "a" }] }] };
    const scheduler = createScheduler({ queues, store: sqliteStore("state.db") });
    scheduler.tick();
    scheduler.stop();`;
  run(project, process.execPath, "--input-type=module", "-e", program);
  expect(readdirSync(project)).toContain("state.db");
});

test("a checkout with the default of Git for Windows keeps the line endings", () => {
  const copy = join(folder.path, "windows");
  for (const name of [".gitattributes", ".ci/run"]) cpSync(join(root, name), join(copy, name));
  run(copy, "git", "init");
  run(copy, "git", "add", ".");
  const script = run(copy, "git", "-c", "core.autocrlf=true", "cat-file", "--filters", ":.ci/run");
  expect(script).toMatch(/^#!.* bash\n/);
});
