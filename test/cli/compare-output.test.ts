import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { compareRuns } from "../../src/report/comparison/compare-runs.js";
import { findNodeCounts } from "../../src/report/comparison/node-counts.js";
import { unpackPage } from "../../src/report/page/pack.js";
import { resultOf } from "../../src/report/result.js";
import { aJob, aRun } from "../report/a-run.js";
import { ganger, gangerLater } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { slow } from "../support/tiers.js";

const folder = new Folder();
const page = join(folder.path, "page.html");
const hour = 3_600_000;

/** Three jobs that each fill a node for an hour, and so wait 0, 1 and 2 hours. */
const file = folder.file("it's a $(log).csv", "submit,wait,team\n60,0,a\n60,3600,a\n60,7200,b\n");
const log = ["--nodes=1xgpu=8", "--columns=submit=submit,wait=wait,queue=team,run=3600,gpu=8"];
const compare = ["compare", "as-is", "add-nodes=1", "--workload", file, ...log, "--threads=1"];

function dataOfPage(): Buffer {
  const [, packed = ""] =
    /id="data">(?:comparison:)?([^<]*)</.exec(readFileSync(page, "utf8")) ?? [];
  return gunzipSync(Buffer.from(packed, "base64"));
}

/** The arguments that a shell gives to ganger, with the report in the test's folder. */
function argumentsOf(command = ""): string[] {
  const script = `npx() { printf '%s\\0' "$@"; }\n${command}`;
  const words = execFileSync("bash", ["-c", script], { encoding: "utf8" }).split("\0");
  return words.slice(1, -1).map((word) => (word === "report.html" ? page : word));
}

test("a comparison has p95 intervals, causes, a legend and recorded waits", async () => {
  const csv = join(folder.path, "jobs.csv");
  const { stdout } = await gangerLater(...compare, "--seeds=3", "--csv", csv);
  expect(stdout).toMatch(/wait of all jobs\n.*\nas-is +\S+ \w+ +\S+ \w+ +2.0 h\n/);
  expect(stdout).toMatch(/p95 wait of.*\nall jobs +2.0 h .* ± .*\nqueue root.a .* ± /);
  expect(stdout).toMatch(/why jobs waited\n.*\nas-is +3.0 h +- +- +- +100.0 %/);
  expect(stdout).toContain("Seed 1 is the run of ganger simulate");
  expect(stdout).toMatch(/^ {2}starved: .*\n(.*\n)? {2}fairness: /m);
  const rows = readFileSync(csv, "utf8").split("\n").slice(0, 4);
  const recorded = rows.map((row) => row.split(",")[23]);
  expect(recorded).toEqual(["recorded_wait_s", "0", "3600", "7200"]);
});

test("JSON has the p95 of all jobs", slow, async () => {
  const { settings } = JSON.parse((await gangerLater(...compare, "--exact", "--json")).stdout);
  expect(settings[1].wait.p95).toMatchObject({ mean: hour, difference: { mean: -hour } });
});

test("the command on a report writes the same page", () => {
  ganger("report", file, ...log, "--since=1s", "--out", page);
  const first = dataOfPage();
  const { origin } = unpackPage(first).head;
  expect(origin?.input).toBe("it's a $(log).csv");
  expect(ganger(...argumentsOf(origin?.command)).stdout).toContain(page);
  expect(dataOfPage()).toEqual(first);
});

test("so does the command on a comparison", async () => {
  await gangerLater(...compare, "--seeds=2", "--json", "--report", page);
  const first = dataOfPage();
  const { origin } = JSON.parse(String(first));
  expect((await gangerLater(...argumentsOf(origin.command), "--threads=1")).stdout).toContain(page);
  expect(dataOfPage()).toEqual(first);
});

test("a report tells a full cluster from a quota, and so does that of its trace", () => {
  const trace = join(folder.path, "run.jsonl");
  const reasons = () => unpackPage(dataOfPage()).head.obstacles;
  ganger("simulate", file, ...log, "--report", page);
  expect(reasons()).toEqual(["cluster-full"]);
  const limited = ["--set=quotas=observed+add-nodes=5", "--trace", trace];
  ganger("simulate", file, ...log, ...limited, "--report", page);
  expect(reasons()).toEqual(["account-full"]);
  ganger("report", trace, "--out", page);
  expect(reasons()).toEqual(["account-full"]);
  const { head, columns } = unpackPage(dataOfPage());
  expect([...columns.jobWaitSplit.subarray(0, 3)]).toEqual([0, hour, 0]);
  expect(head.origin?.command).toMatch(/^npx ganger report .*run.jsonl'?$/);
});

test.each([
  ["as-is add-nodes=2 remove-nodes=1", [4, 6, 3]],
  ["a.yaml a.yaml+add-nodes=2xgpu=4", [4, 6]],
  ["as-is add-nodes=2+quotas=scaled", [4, 6]],
  ["nodes=2xgpu=8 nodes=9xgpu=8", [2, 9]],
  ["nodes=2xgpu=8 nodes=9xgpu=4", undefined],
  ["as-is nodes=9xgpu=4", undefined],
  ["add-nodes=1 add-nodes=2xgpu=4", undefined],
  ["add-nodes=1 add-nodes=2+quotas=scaled", undefined],
  ["as-is add-nodes=2+load=2", undefined],
  ["as-is sort=due", undefined],
])("the node counts of a curve through %s", (settings, expected) => {
  const run = aRun([aJob("a")], { nodes: 4 });
  const results = settings.split(" ").map((name) => resultOf(name, run, []));
  expect(findNodeCounts(compareRuns(results))).toEqual(expected);
});

test("the wait at a user limit on a full cluster has its own key and column", async () => {
  const limits = [{ users: ["*"], maxresources: { gpu: 8 } }];
  const root = { name: "root", submitacl: "*", limits, queues: [{ name: "a" }, { name: "b" }] };
  const config = { partitions: [{ name: "default", queues: [root] }] };
  const queues = folder.file("limits.yaml", JSON.stringify(config));
  const { total } = JSON.parse(
    ganger("simulate", file, ...log, "--queues", queues, "--json").stdout,
  );
  expect(total).toMatchObject({
    waitSplit: { quota: 3 * hour, userLimit: 0 },
    quotaAndClusterMs: 3 * hour,
    userLimitAndClusterMs: 3 * hour,
  });
  const csv = join(folder.path, "limits.csv");
  await gangerLater("compare", queues, ...compare.slice(2), "--seeds=1", "--csv", csv);
  const rows = readFileSync(csv, "utf8").split("\n").slice(0, 4);
  const column = rows.map((row) => row.split(",")[25]);
  expect(column).toEqual(["wait_user_limit_and_cluster_s", "0", "3600", "7200"]);
});

test.each(["0.0.1", undefined])("a result of release %s among ours has a caveat", async (other) => {
  const results = join(folder.path, `results-${other}`);
  for (const set of ["as-is", "add-nodes=1"])
    ganger("simulate", file, ...log, "--set", set, "--seed=1", "--out", `${results}/${set}.json`);
  const verdict = async () => (await gangerLater("compare", "--from", results)).stdout;
  expect(await verdict()).not.toContain("earlier release");
  const result = JSON.parse(readFileSync(`${results}/as-is.json`, "utf8"));
  expect(result.gangerVersion).toBe(ganger("--version").stdout.trim());
  writeFileSync(`${results}/as-is.json`, JSON.stringify({ ...result, gangerVersion: other }));
  expect(await verdict()).toContain("Some results are from an earlier release");
});
