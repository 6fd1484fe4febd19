import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ganger, gangerLater } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { slow } from "../support/tiers.js";
import { main } from "./preloaded.js";

const folder = new Folder();
const hour = 3600;
const day = 24 * hour;

/** A job that fills the cluster. Times are in seconds. */
type Row = readonly [submit: number, wait: number, run: number, team?: string];

/** The arguments for a log that begins on 1 March 2026. */
function log(rows: readonly Row[], waits = ",wait=wait"): string[] {
  const lines = rows.map(([submit, wait, run, team = "a"]) =>
    [new Date(Date.UTC(2026, 2, 1) + 1000 * submit).toISOString(), wait, run, team].join(),
  );
  const file = folder.file("log.csv", `submit,wait,run,team\n${lines.join("\n")}\n`);
  return [file, "--nodes=1xgpu=8", `--columns=submit=submit,run=run,gpu=8,queue=team${waits}`];
}

const days = (count: number, rowsAt: (at: number) => Row[]): Row[] =>
  Array.from({ length: count }, (_, index) => rowsAt(index * day)).flat();

const simulate = (...args: string[]) => JSON.parse(ganger("simulate", ...args, "--json").stdout);
const settings = ["compare", "as-is", "add-nodes=1", "--threads=1", "--seeds=3", "--workload"];
const compare = async (...args: string[]) =>
  JSON.parse((await gangerLater(...settings, ...args, "--json")).stdout);

/** Each day, the second job waits for an hour. */
const exact = days(10, (at) => [
  [at, 0, 2 * hour],
  [at + hour, hour, hour],
]);

test("more nodes gain nothing for jobs that ran back to back", slow, async () => {
  const chain = Array.from({ length: 30 }, (_, i): Row => [i * (hour + 5), 0, hour]);
  const { winner, verdict } = await compare(...log(chain));
  expect([winner, verdict]).toEqual([null, expect.stringContaining("the mean wait is the same")]);
});

test("queues whose errors cancel in the overall mean are named", slow, async () => {
  const args = log(
    days(6, (at) => [
      [at, 0, hour, "ops"],
      [at + 600, 3 * hour - 600, 2 * hour, "early"],
      [at + 1200, hour - 1200, 2 * hour, "late"],
    ]),
  );
  const gaps = /root.early: mean 50 min simulated, 2.8 h recorded.*root.late: mean 2.7 h/;
  expect(simulate(...args).calibrationWarning).toMatch(gaps);
  const calibrationWarning = expect.stringMatching(gaps);
  expect(await compare(...args)).toMatchObject({ winner: null, calibrationWarning });
  const results = join(folder.path, "results");
  ganger("simulate", ...args, "--seed=1", "--out", join(results, "1.json"));
  const saved = await gangerLater("compare", "--from", results, "--json");
  expect(JSON.parse(saved.stdout)).toMatchObject({ calibrationWarning });
});

test("a p95 that is far off is named although the means agree", () => {
  const even = exact.map(([submit, , run]): Row => [submit, hour / 2, run]);
  expect(simulate(...log(even)).calibrationWarning).toContain(
    "(p95 1.0 h simulated, 30 min recorded)",
  );
});

test("a job that was held since before the export is reported apart", slow, async () => {
  const args = log([[-90 * day, 90 * day - 2 * hour, 600], ...exact]);
  expect(await compare(...args)).toMatchObject({ winner: "add-nodes=1" });
  const { calibrationWarning, total } = simulate(...args);
  expect(calibrationWarning).toBeUndefined();
  expect(total.calibration).toMatchObject({
    jobs: 21,
    inWindow: { jobs: 20, recorded: { mean: 1_800_000 }, simulated: { mean: 1_800_000 } },
    beforeWindow: { jobs: 1 },
  });
  expect(ganger("simulate", ...args).stdout).toMatch(/recorded before the window +1 +89 d/);
});

test.each([
  ["a guarantee", "{ name: a, resources: { guaranteed: { gpu: 4 } } }", "as-is"],
  ["a shared maximum", "{ name: a, resources: { max: { gpu: 4 } } }", "quotas=shared"],
  [
    "a template's guarantee",
    "{ name: a }, { name: b, parent: true, childtemplate: { resources: { guaranteed: { gpu: 4 } } } }",
    "as-is",
  ],
])("%s counts as a quota", (_, children, setting) => {
  const text = `partitions: [{ queues: [{ name: root, submitacl: "*", queues: [${children}] }] }]`;
  const queues = ["--queues", folder.file("queues.yaml", text), "--set", setting];
  expect(simulate(...log([[0, 0, 60]], ""), ...queues).calibrationNote).toMatch(/against\.$/);
});

test.each([
  ["quota", '{"cpu":"1"}', false],
  ["guaranteed", '{"cpu":"1"}', false],
  ["maxApps", "1", false],
  ["unknown", "1", true],
])("the note on missing quotas, with the annotation namespace.%s", (key, value, isGiven) => {
  const annotations = { [`yunikorn.apache.org/namespace.${key}`]: value };
  const spec = { containers: [{ name: "c", resources: { requests: { cpu: 1 } } }] };
  const items = [
    { apiVersion: "v1", kind: "Namespace", metadata: { name: "ml", annotations } },
    { apiVersion: "v1", kind: "Pod", metadata: { name: "a", namespace: "ml" }, spec },
  ];
  const file = folder.file("pods.json", JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  const { calibrationNote } = simulate(file, "--nodes=1xvcore=8", "--run-time=1h");
  expect(calibrationNote.includes("No quotas")).toBe(isGiven);
});

test("a log without waits is called unchecked, and missing quotas are named", slow, async () => {
  const args = log(exact, "");
  expect((await compare(...args)).verdict).toMatch(/^.*no recorded waits.*No quotas or limits/);
  expect(ganger("simulate", ...args).stdout).toMatch(/no recorded waits.*No quotas/s);
  const leaf = { name: "a", resources: { max: { gpu: 8 } } };
  const root = { name: "root", submitacl: "*", queues: [leaf] };
  const queues = JSON.stringify({ partitions: [{ name: "default", queues: [root] }] });
  const { calibrationNote } = simulate(...args, "--queues", folder.file("queues.yaml", queues));
  expect(calibrationNote).toMatch(/no recorded waits[^.]*\.$/);
  const withQuotas = await compare(...args, `queues=${folder.file("queues.yaml", queues)}`);
  expect(withQuotas.calibrationNote).toBe(calibrationNote);
  expect(withQuotas.verdict).not.toContain("No quotas");
  expect(simulate(...log(exact))).not.toHaveProperty("calibrationNote");
  expect(simulate("knavigator")).not.toHaveProperty("calibrationNote");
});

test.each([
  ["--since=2026-03-02T01:00", "--until=2026-03-03"],
  ["--since=2026-03-02T02:00:00+01:00", "--until=48h"],
  ["--since=25h", "--until=2026-03-03 00:00"],
])("%s %s counts one job, which waits for an earlier one", (...period) => {
  const { workload, total, utilisation } = simulate(...log(exact), ...period);
  expect(workload).toContain("counting the 1 submitted from 2026-03-02 01:00 to 2026-03-03 00:00");
  expect(total).toMatchObject({ applications: 1, wait: { mean: 1000 * hour }, hours: 8 });
  expect(utilisation.window.busy).toBeCloseTo(2 / 23, 3);
});

test("every seed and setting counts the same jobs", slow, async () => {
  const csv = join(folder.path, "jobs.csv");
  const period = ["--since=25h", "--until=25h1s", "--csv", csv];
  await compare(...log(exact), ...period, "load=2", "nodes=2xgpu=4");
  const rows = readFileSync(csv, "utf8").trim().split("\n").slice(1);
  expect(rows.map((row) => row.split(",")[2])).toEqual(Array(12).fill("job-04"));
});

test.each([
  [["--since=2027-01-01"], "jobs arrive from 2026-03-01 00:00 to 2026-03-10 01:00"],
  [["--until=2020-01-01"], "no job was submitted in that period"],
  [["--since=48h", "--until=24h"], "--since must be earlier than --until"],
  [["--since=2026-02-30"], "--since must be a date"],
  [["--until=01/02/2026"], "--until must be a date"],
])("%s is rejected", (period, message) => {
  const stderr = expect.stringContaining(message);
  expect(ganger("simulate", ...log(exact), ...period)).toMatchObject({ code: 2, stderr });
});

test("a date needs a workload with dates", () => {
  expect(ganger("simulate", "knavigator", "--since=2026-03-01").stderr).toContain("has no dates");
});

test("a terminal shows progress and the time left before the first run ends", slow, async () => {
  let [shown, now] = ["", 0];
  await main([...settings, ...log(exact)], {
    stdout: { write: () => undefined },
    stderr: { write: (text) => (shown += text), isTTY: true },
    now: () => (now += 1000),
  });
  expect(shown).toMatch(/ 8 %, 0 of 6 runs, about \d+ (s|min) left/);
});
