import { spawnSync } from "node:child_process";
import { appendFileSync, cpSync, mkdtempSync, readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { expect, test } from "vitest";
import { Folder } from "../support/folder.js";

const folder = new Folder();

/** Runs a copy of `.ci/run` whose steps are these shell commands, or else succeed at once. */
function run(commands: Record<string, string>, ...args: string[]) {
  const ci = join(mkdtempSync(join(folder.path, "a checkout ")), ".ci");
  cpSync(resolve(import.meta.dirname, "../../.ci"), ci, { recursive: true });
  const file = join(ci, "steps.sh");
  const names = readFileSync(file, "utf8").match(/(?<=^step_)\w+/gm);
  for (const name of names) appendFileSync(file, `step_${name}() { ${commands[name] ?? ":"}; }\n`);
  const { status, stdout } = spawnSync("bash", [join(ci, "run"), ...args], {
    encoding: "utf8",
    env: { ...process.env, GITHUB_ACTIONS: "" },
  });
  const started = stdout.match(/(?<=^== )\S+(?= starts)/gm) ?? [];
  const checkout = dirname(ci);
  const end = stdout.slice(stdout.search(/^total /m));
  return {
    status,
    stdout,
    checkout,
    end,
    names,
    started,
    last: stdout.trimEnd().split("\n").at(-1),
  };
}

test("--full runs every step, and the default leaves out those with add-ons and the chart", () => {
  const [full, usual] = [run({}, "--full"), run({})];
  expect([full.status, usual.status]).toEqual([0, 0]);
  expect(full.started.map((name) => name.replace("-", "_")).sort()).toEqual(full.names.sort());
  const leftOut = full.started.filter((name) => !usual.started.includes(name));
  expect(leftOut.toSorted()).toEqual(
    [
      "newest",
      "oldest",
      "add-ons",
      "operators",
      "autoscaling",
      "operations",
      "spark",
      "pytorch",
      "snakemake",
    ].sort(),
  );
  const [, named] = /^Left out, without --full: (.*)$/m.exec(usual.stdout);
  expect(named.split(" ").sort()).toEqual(leftOut.sort());
  expect(full.stdout).not.toContain("Left out");
});

test("the run ends with the time of each step, and the steps that were not named", () => {
  expect(run({}, "lint").stdout.trimEnd().split("\n").slice(-6)).toEqual([
    ...["install", "build", "lint"].map((name) =>
      expect.stringMatching(`^${name} +passed +\\d+ s$`),
    ),
    expect.stringMatching(/^total +\d+ s$/),
    expect.stringMatching(
      /^Left out, because other steps were named: types workflow .* snakemake$/,
    ),
    "3 passed, 0 failed",
  ]);
});

test.each([
  ["passes", "echo ' Tests  5 passed | 9 skipped (14)'", 0, "7 passed, 0 failed"],
  ["fails", "echo ' Tests  2 failed | 5 passed (7)'; false", 1, "7 passed, 2 failed"],
  ["crashes", "kill -9 $BASHPID", 1, "2 passed, 1 failed"],
  ["selects no test", "echo ' Tests  9 skipped (9)'", 1, "2 passed, 1 failed"],
  ["lacks a program", "lacks Go", 1, "2 passed, 1 failed"],
])("after the installation and the build, a named background step %s", (_, long, status, last) => {
  expect(run({ long }, "long")).toMatchObject({ status, last });
});

/** A shell command that prints these lines. */
const print = (...lines: string[]) =>
  `printf '%s\\n' ${lines.map((each) => `'${each}'`).join(" ")}`;

test("the run ends with every failed test, its error and the logs of its cluster, which stay", () => {
  const failures = Array.from({ length: 8 }, (_, i) => [
    ` FAIL  test/kubernetes/live/routing.test.ts > pod ${i} is routed`,
    `AssertionError: expected ${i} to be 9`,
  ]);
  const rejection = ["⎯⎯⎯⎯ Unhandled Rejection ⎯⎯⎯⎯", "Error: socket hang up"];
  const output = [...failures, rejection].flatMap((lines) => [...lines, " ❯ a frame", ""]);
  const kubernetes = `mkdir -p "$CLUSTER_LOGS/routing"; ${print(...output)}; false`;
  const { end, checkout } = run({ kubernetes, seeds: "echo seed 7 fails; false" });
  expect(end).toContain(
    [
      "Step kubernetes did not pass. Its whole output is in .cache/ci/kubernetes.log",
      ...failures.flat(),
      ...rejection,
      "Logs of the scheduler and its cluster: .cache/ci/kubernetes/routing/",
    ].join("\n"),
  );
  expect(end).toContain(".cache/ci/seeds.log\nseed 7 fails\n");
  expect(readFileSync(join(checkout, ".cache/ci/kubernetes.log"), "utf8")).toContain("a frame");
});

test("the run lists the slowest files of all steps", () => {
  const { stdout } = run({
    test: print(" ✓ test/a.test.ts (2 tests) 9506ms", " ✓ test/b.test.ts (2 tests) 12ms"),
    machines: print(" ✓ |alone| test/c.test.ts (3 tests | 1 skipped) 61000ms"),
  });
  expect(stdout).toMatch(
    /^Slowest files:\n +61 s +machines +test.c.*\n +9 s +test +test.a.*\ninstall/m,
  );
});

test("only the default tier skips a step whose program is missing, and says so", () => {
  const commands = { browser: "lacks Chromium" };
  const { status, stdout, started } = run(commands);
  expect(status).toBe(0);
  expect(stdout).toMatch(/^browser +skipped /m);
  expect(stdout).toContain(
    `Left out, for lack of Chromium: browser\n${started.length - 1} passed, 0 failed, 1 skipped\n`,
  );
  expect(run(commands, "--full").status).toBe(1);
});

test("a lint error ends the run, also in the background", () => {
  const { status, started, stdout } = run({ lint: "false", cluster: "sleep 100" });
  expect([status, started.includes("test")]).toEqual([1, false]);
  expect(stdout).toMatch(/^cluster +unfinished +\d+ s$/m);
  expect(stdout).toMatch(/^test +not started, because the run ended early$/m);
});

test.each(["INT", "TERM"])("SIG%s ends the run, and keeps the output so far", (signal) => {
  const { status, started, stdout } = run({ test: `echo hangs; kill -${signal} $$; sleep 100` });
  expect([status, started.includes("browser")]).toEqual([1, false]);
  expect(stdout).toContain("== output of test so far\nhangs\n");
});

test("an unknown step is refused", () => {
  expect(run({}, "tset")).toMatchObject({ status: 2, started: [] });
});
