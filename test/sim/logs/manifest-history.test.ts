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
  const { total, utilisation } = summarize(simulate(read));
  return { ...total, utilisation, warnings: read.warnings?.join("\n") };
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

/** Adds fields to one part of an object. */
function patch(object: object, part: "metadata" | "spec" | "status", fields: object): object {
  return { ...object, [part]: { ...Reflect.get(object, part), ...fields } };
}

const done = job("done", 8, { completionTime: at(9) });
const volcanoJob = {
  ...job("v", 8, {}),
  apiVersion: "batch.volcano.sh/v1alpha1",
  spec: { tasks: [{ name: "worker", replicas: 1, template: { spec } }] },
  status: {
    state: { phase: "Completed", lastTransitionTime: at(12) },
    conditions: [{ status: "Running", lastTransitionTime: at(10) }],
  },
};

test.each<[string, number, ...object[]]>([
  ["a terminating pod", 16, patch(pod("a", [8, 8, 10]), "metadata", { deletionTimestamp: at(10) })],
  ["a Job that never started", 0, { ...job("a", 8, {}), status: {} }],
  ["a reused name", 8, patch(done, "metadata", { uid: "another" })],
  [
    "a CronJob",
    0,
    {
      ...job("a", 8, {}),
      kind: "CronJob",
      spec: { jobTemplate: { spec: { template: { spec } } } },
    },
  ],
  ["a Volcano Job", 16, volcanoJob],
  [
    "a Job with most pods deleted",
    80,
    job("a", 8, { completionTime: at(18), succeeded: 10 }),
    pod("a-9", [17, 17, 18], "a"),
  ],
])("%s adds %d GPU hours to a history", (_, hours, ...items) => {
  expect(replay([done, ...items]).hours).toBe(8 + hours);
});

test("one unsupported pod does not refuse a whole history", () => {
  const claiming = patch(pod("a", [8, 8, 9]), "spec", {
    resourceClaims: [{ name: "gpu", resourceClaimName: "gpu" }],
  });
  expect(replay([done, claiming]).warnings).toMatch(/1 of 2 rows skipped.*Pod a: Resource claims/);
});

const podGroup = {
  apiVersion: "scheduling.x-k8s.io/v1alpha1",
  kind: "PodGroup",
  metadata: { name: "g" },
  spec: { minMember: 2 },
};

function member(times: number[], index: number): object {
  const containers = [{ name: "main", resources: { limits: { "nvidia.com/gpu": 1 } } }];
  const labels = { "scheduling.x-k8s.io/pod-group": "g" };
  return patch(patch(pod(`m${index}`, times), "spec", { containers }), "metadata", { labels });
}

test.each([[[podGroup]], [[]]])("a gang's pods keep their hours and retries (%#)", (groups) => {
  const pods = [
    [1, 1, 2],
    [1, 1, 4],
    [6, 6, 9],
    [6, 6, 9],
  ].map(member);
  expect(replay([...groups, ...pods])).toMatchObject({
    gangs: 2,
    hours: 10,
    calibration: { recorded: { max: 0 } },
  });
});

test("a gang runs although some of its pods were deleted", () => {
  expect(replay([podGroup, member([1, 1, 4], 0)])).toMatchObject({
    hours: 3,
    warnings: expect.stringContaining("has 1 of 2 members"),
  });
});

test("old system pods do not dilute the utilisation of GPUs", () => {
  const installer = patch(pod("install", [-900, -900, -899]), "spec", {
    containers: [{ name: "main" }],
  });
  const { utilisation } = replay([installer, pod("a", [8, 8, 9]), pod("b", [9, 9, 10])]);
  expect(utilisation.window?.busy).toBe(1);
});

test("a gap in the waits is not blamed on the default user", () => {
  const items = [1, 2, 3].map((start) => pod(`p${start}`, [1, start, start + 1]));
  const nodes = [{ id: "n", capacity: { "nvidia.com/gpu": 32 } }];
  const read = readManifests(JSON.stringify({ kind: "List", items }), { nodes });
  expect(summarize(simulate(read)).calibrationWarning).toContain(
    "Likely cause: quotas, limits or nodes that were down or reserved, since",
  );
});

test("an image pull does not count as run time", () => {
  const pulled = pod("a", [8, 9, 11]);
  pulled.status.startTime = at(8);
  expect(replay([pulled]).hours).toBe(16);
});

test("the pods of a DaemonSet count the same whether or not it is exported", () => {
  const daemonSet = {
    ...job("agent", 7, {}),
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    status: {},
  };
  const items = [job("a", 8, { completionTime: at(9) }), pod("agent-x", [6, 6, 7], "agent")];
  expect(replay([daemonSet, ...items])).toEqual(replay(items));
  expect(replay([daemonSet, ...items], hour).hours).toBe(16);
});
