import { assert, expect, test } from "vitest";
import { summarize } from "../../../src/report/summary.js";
import { readManifests, simulate } from "../../../src/sim/index.js";

const hour = 3_600_000;
const at = (hours: number) => new Date(Date.UTC(2026, 2, 2, hours)).toJSON();
const spec = {
  restartPolicy: "Never",
  containers: [{ name: "main", resources: { limits: { "nvidia.com/gpu": 8 } } }],
};

/** A pod with the hours of its creation, start and end. */
function pod(name: string, [created = 0, start, end]: number[], owner?: string): object {
  const ownerReferences = owner && [
    { apiVersion: "batch/v1", kind: "Job", name: owner, uid: owner, controller: true },
  ];
  const startedAt = at(start ?? 0);
  const state = end
    ? { terminated: { startedAt, finishedAt: at(end) } }
    : { running: { startedAt } };
  const started = {
    phase: end ? "Succeeded" : "Running",
    containerStatuses: [{ name: "main", state }],
  };
  const metadata = { name, creationTimestamp: at(created), ownerReferences };
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata,
    spec,
    status: start ? started : { phase: "Pending" },
  };
}

function job(name: string, start: number, status: object): object {
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name, uid: name, creationTimestamp: at(start) },
    spec: { activeDeadlineSeconds: 86_400, template: { spec } },
    status: { startTime: at(start), ...status },
  };
}

function replay(items: readonly object[], runTime?: number) {
  const nodes = [{ id: "n", capacity: { "nvidia.com/gpu": 8 } }];
  const read = readManifests(JSON.stringify({ kind: "List", items }), { nodes, runTime });
  assert(read.ok, JSON.stringify(read));
  return { ...summarize(simulate(read)).total, warnings: read.warnings?.join("\n") };
}

test("finished and failed Jobs run as long as their status says", () => {
  const conditions = [{ type: "Failed", status: "True", lastTransitionTime: at(12) }];
  expect(
    replay([job("a", 8, { completionTime: at(9) }), job("b", 10, { conditions })]),
  ).toMatchObject({
    hours: 24,
    wait: { max: 0 },
    warnings: expect.stringContaining("export the pods too"),
  });
});

test("finished pods give run times and recorded waits", () => {
  const waits = { p50: 0, max: hour };
  expect(replay([pod("a", [8, 8, 9]), pod("b", [8, 9, 12])])).toMatchObject({
    hours: 32,
    calibration: { recorded: waits, simulated: waits },
  });
});

const attempts = [pod("a-1", [8, 10, 11], "a"), pod("a-2", [11, 11, 14], "a")];

test("a Job is timed by its pods, without the time that they were pending", () => {
  expect(replay([job("a", 8, { completionTime: at(14) }), ...attempts])).toMatchObject({
    applications: 1,
    hours: 32,
    calibration: { recorded: { max: 2 * hour } },
    warnings: "",
  });
});

test("pods that are exported without their Job keep their own times", () => {
  expect(replay(attempts)).toMatchObject({ applications: 2, hours: 32, wait: { max: 0 } });
});

test("unfinished pods end with the export or are skipped, unless a run time is given", () => {
  const pods = [pod("done", [8, 8, 12]), pod("running", [9, 9]), pod("pending", [10])];
  expect(replay(pods)).toMatchObject({
    hours: 56,
    warnings: expect.stringMatching(/never started.*\n.*still running/),
  });
  expect(replay(pods, hour).hours).toBe(48);
});
