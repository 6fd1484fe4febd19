import { expect, test, vi } from "vitest";
import { findStarts } from "../../src/cli/query/find-start.js";
import { jobRequests, machineRequest } from "../../src/host/index.js";
import { advance, createState } from "../../src/index.js";
import { aConfig } from "../../src/testing/index.js";
import { nodes, pod, runningOn } from "../kubernetes/support/objects.js";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { slow } from "../support/tiers.js";

const folder = new Folder();
const minute = 60_000;

/** Eight jobs have each run for an hour. The ninth has run for ten minutes, and the tenth waits. */
function explainTenth(limit: number, ...args: readonly string[]): string {
  const submissions = [...Array.from({ length: 9 }, (_, i) => i * 7200), 8 * 7200 + 600];
  const rows = submissions.map(
    (at, i) => `${i + 1} ${at} -1 3600 1 -1 -1 1 ${limit} -1 1 1 1 -1 -1 -1 -1 -1`,
  );
  const log = folder.file("log.swf", ["; MaxNodes: 1", "; MaxProcs: 1", ...rows].join("\n"));
  return ganger("explain", `--state=${log}`, "--nodes=1xvcore=1", "--at=16h10m", ...args).stdout;
}

test.each([
  ["no limits", -1, null],
  ["generous limits", 86_400, 1430 * minute],
])("with %s, the start follows from the run history", (_, limit, startsInByLimits) => {
  const [job] = JSON.parse(explainTenth(limit, "job-10", "--json")).applications;
  expect(job).toMatchObject({ startsIn: 50 * minute, startsInByLimits, noStartReason: null });
  expect(job.startRange[0]).toBeLessThan(job.startsIn);
  expect(job.startRange[1]).toBeGreaterThan(job.startsIn);
});

test("the list and the explanation both give the likely start and the one by limits", () => {
  const text =
    "Likely to start in 50m (13m to 2h 40m). If all jobs run to their limits, it starts in 23h 50m.";
  expect(explainTenth(86_400)).toContain(text);
  expect(explainTenth(86_400, "job-10")).toContain(text);
});

test("an explicit run time replaces the history", () => {
  const [job] = JSON.parse(explainTenth(-1, "job-10", "--json", "--run-time=3h")).applications;
  expect(job).toMatchObject({ startsIn: 170 * minute, startRange: null });
});

test.each([
  ["selects no node", {}, { spec: { nodeSelector: { disk: "tape" } } }],
  ["waits for a pod of another scheduler", { spec: { schedulerName: "other" } }, {}],
])("a job that %s is not said to wait for the end of a job", (_, ahead, own) => {
  const items = [...nodes("a1"), pod("ahead", runningOn("a1"), ahead), pod("mine", own)];
  const file = folder.file("all.json", JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  const queues = folder.file(
    "queues.yaml",
    "partitions: [{ name: default, queues: [{ name: root, submitacl: '*', queues: [{ name: default }] }] }]",
  );
  expect(ganger("explain", "--nodes", file, "--pods", file, "--queues", queues).stdout).toContain(
    "No start forecast: it cannot start in the cluster as it is now, even after this scheduler's other jobs end.",
  );
});

test("the starts of all jobs take no more scheduling than that of the last", slow, () => {
  const ids = Array.from({ length: 40 }, (_, i) => `j${i}`);
  const requests = [
    machineRequest({ name: "n", capacity: { gpu: 1 } }),
    ...ids.flatMap((id) => jobRequests({ id, each: { gpu: 1 }, runTimeLimit: "3h" })),
  ];
  const { state } = advance(
    createState({ config: aConfig("root.default"), profile: "batch" }),
    { requests },
    0,
  );
  const attemptsFor = (asked: readonly string[]): number => {
    const conditionsOf = vi.fn(() => null);
    const startOf = findStarts({ state, host: { conditionsOf }, cluster: null }, asked, minute);
    expect(startOf("j39").startsIn).toBe(39 * minute);
    return conditionsOf.mock.calls.length;
  };
  expect(attemptsFor(ids)).toBe(attemptsFor(["j39"]));
});
