import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { executeAll } from "../../src/cli/compare/execute-all.js";
import { readRunSettings } from "../../src/cli/input/run-settings.js";
import { ganger, gangerLater } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { slow } from "../support/tiers.js";

const folder = new Folder();
const gates = ["start-gate=quota", "start-gate=fit"] as const;
const small = ["--workload", "knavigator", "--threads", "1"] as const;

test("settings are compared seed by seed, and each job gets a row", slow, async () => {
  const csv = join(folder.path, "jobs.csv");
  const asked = ["compare", ...gates, ...small, "--seeds", "2", "--csv", csv];
  const { code, stdout } = await gangerLater(...asked);
  expect(code).toBe(0);
  expect(stdout).toContain("32 nodes with 256 nvidia.com/gpu, seeds 1 and 2");
  expect(stdout).toContain("\n\nstart-gate=fit against start-gate=quota: ");
  const rows = readFileSync(csv, "utf8").trimEnd().split("\n");
  expect(rows).toHaveLength(1 + 2 * 2 * 53);
  expect(rows[0]).toMatch(/^settings,seed,job,/);
  expect(rows[1]).toMatch(/^start-gate=quota,1,/);
});

test("S-12 fair-sorted queues reject gangs, so that setting is not ranked", slow, async () => {
  const { stdout } = await gangerLater(
    ...["compare", "sort=fair", "sort=fifo", ...small, "--seeds", "1", "--json"],
  );
  const { base, verdict } = JSON.parse(stdout);
  expect(base).toBe("sort=fifo");
  expect(verdict).toContain("sort=fair is not ranked: it finishes 0 jobs instead of 53");
});

test("a worker failure names its run", async () => {
  const settings = readRunSettings("start-gate=fit");
  const order = { workload: { file: "x" }, settings, seed: 3, wantsJobs: false, exact: false };
  const pool = {
    run: () => Promise.reject(new Error("out of memory")),
    destroy: () => Promise.resolve(),
  };
  await expect(executeAll([order], pool, () => undefined)).rejects.toThrow(
    "the run with start-gate=fit and seed 3 failed: out of memory",
  );
});

/** Saves one result per setting and seed in a new folder. */
function sweep(name: string, seeds: readonly number[]): string {
  const results = join(folder.path, name);
  for (const [place, gate] of gates.entries()) {
    for (const seed of seeds) {
      const out = join(results, `${10 * seed + place}.json`);
      const asked = ["simulate", "knavigator", "--set", gate, "--seed", String(seed), "--out", out];
      expect(ganger(...asked).code).toBe(0);
    }
  }
  return results;
}

test("saved results compare like direct runs", slow, async () => {
  const results = sweep("same", [1, 2]);
  const there = await gangerLater("compare", "--from", results);
  const here = await gangerLater("compare", ...gates, ...small, "--seeds", "2");
  expect(there).toEqual(here);
  expect(readdirSync(results).filter((name) => !name.endsWith(".json"))).toEqual([]);
});

test("saved results with added nodes compare like direct runs", slow, async () => {
  const settings = ["as-is", "add-nodes=16"];
  const here = await gangerLater("compare", ...settings, ...small, "--seeds", "1");
  expect(here.stdout).toContain("32 nodes with 256 nvidia.com/gpu, seed 1");
  expect(here.stdout).toContain("add-nodes=16 against as-is: the mean wait falls");
  const results = join(folder.path, "grown");
  for (const text of settings) {
    const out = join(results, `${settings.indexOf(text)}.json`);
    ganger("simulate", "knavigator", "--set", text, "--seed", "1", "--out", out);
  }
  expect(await gangerLater("compare", "--from", results)).toEqual(here);
});

test("an incompatible result file is named", slow, async () => {
  const results = sweep("mixed", [1]);
  const first = readFileSync(join(results, "10.json"), "utf8");
  const refusal = async (text: string) => {
    writeFileSync(join(results, "99.json"), text);
    const { code, stderr } = await gangerLater("compare", "--from", results);
    expect(code).toBe(2);
    return stderr.replace(join(results, "99.json"), "FILE");
  };
  expect(await refusal("{}")).toBe("ganger: FILE: is not a result of ganger simulate --out\n");
  expect(await refusal('{ "format"')).toBe(
    "ganger: FILE: is not a result of ganger simulate --out\n",
  );
  expect(await refusal(first.replace('"version":1', '"version":2'))).toBe(
    "ganger: FILE: is a result of version 2, and this ganger reads 1\n",
  );
  expect(await refusal(first.replace('"jobs":53', '"jobs":null'))).toBe(
    "ganger: FILE: is damaged at metrics.jobs\n",
  );
  expect(await refusal(first)).toBe(
    "ganger: FILE: start-gate=quota with seed 1 is also in 10.json\n",
  );
  expect(await refusal(first.replace("Knavigator gang benchmark", "another"))).toBe(
    "ganger: FILE: has the workload 'another', " +
      "but other results have 'Knavigator gang benchmark'\n",
  );
  expect(await refusal(first.replace('"nodes":32', '"nodes":31'))).toBe(
    "ganger: FILE: has the same workload but a different cluster\n",
  );
});

test("runs that are missing are named, and their seeds are left out", slow, async () => {
  const results = sweep("missing", [1]);
  const out = join(results, "3.json");
  ganger("simulate", "knavigator", "--set", gates[0], "--seed", "7", "--out", out);
  const { code, stdout, stderr } = await gangerLater("compare", "--from", results);
  expect(code).toBe(1);
  expect(stderr).toBe("ganger: start-gate=fit was not run with seed 7, which is left out\n");
  expect(stdout).toContain("seed 1;");
});

test("--out needs a seed and excludes other outputs", () => {
  const out = ["--out", join(folder.path, "x.json")];
  expect(ganger("simulate", ...out).stderr).toContain("--out needs a --seed");
  expect(ganger("simulate", ...out, "--json").stderr).toContain(
    "cannot be used with option '--json'",
  );
});

test("an empty folder has nothing to compare", async () => {
  const empty = join(folder.path, "empty");
  mkdirSync(empty);
  expect((await gangerLater("compare", "--from", empty)).stderr).toBe(
    `ganger: ${empty}: contains no .json files\n`,
  );
  expect((await gangerLater("compare", "--from", join(empty, "no"))).stderr).toContain(
    "there is no such file",
  );
});

test("an invalid queue file is rejected before any run", async () => {
  const queues = folder.file("queues.yaml", "partitions: 5\n");
  const { code, stderr } = await gangerLater("compare", queues, "as-is", ...small);
  expect(code).toBe(2);
  expect(stderr).toContain("queues.yaml:1");
});

test.each([
  [["start-gate=fit"], "compare needs at least two settings"],
  [["a=1", "b=2"], "unknown setting 'a'"],
  [["add-nodes=0", "as-is"], "add-nodes must be a whole number from 1 to 9999, not '0'"],
  [["sort=up", "sort=fifo"], "sort must be fifo, fair, due, small-first or large-first, not 'up'"],
  [["sort=fifo+sort=fair", "fit"], "sort is set twice"],
  [["modern+", "classic"], "a setting is empty"],
  [["classic", "classic"], "'classic' is given twice"],
  [["classic", "modern", "--seeds", "0"], "--seeds must be a whole number from 1 to 9999"],
  [["--from", "x", "--seeds", "3"], "--seeds cannot be used with --from"],
  [["--from", "x", "classic"], "--from takes no settings"],
])("%j is refused", async (args, message) => {
  const { code, stderr } = await gangerLater("compare", ...args);
  expect(code).toBe(2);
  expect(stderr).toContain(message);
});
