import { expect, test } from "vitest";
import { metricsOf, renderSummary, summarize } from "../../../src/report/index.js";
import { type RunRecord, readScenario, simulate } from "../../../src/sim/index.js";
import { slow } from "../../support/tiers.js";
import { minutes } from "./a-workload.js";

/**
 * Runs jobs on two nodes of 4 GPUs, all guaranteed to `owner`. It preempts after 5 minutes, victims
 * stop at once, and an evicted gang is resubmitted after 10 minutes.
 */
function run(applications: readonly object[], settings: object, rest: object = {}): RunRecord {
  const owner = {
    name: "owner",
    resources: { guaranteed: { gpu: 8 } },
    properties: { "preemption.delay": "5m" },
  };
  const root = { name: "root", submitacl: "*", queues: [owner, { name: "guest" }] };
  return simulate(
    readScenario({
      settings: { profile: "batch", confirmDelay: "0s", backOff: "10m", ...settings },
      queues: { partitions: [{ name: "default", queues: [root] }] },
      nodes: [{ name: "n", count: 2, capacity: { gpu: 4 } }],
      defaults: { queue: "root.guest", size: { gpu: 4 }, style: "Hard" },
      applications,
      ...rest,
    }),
  );
}

function urgent(name: string, at: string, runTime: string, members = 2): object {
  return { name, queue: "root.owner", at, runTime, members };
}

// The gang runs 0-90 and the owner 90-150. The gang then needs 180, or with a checkpoint 120.
test.each([
  [{}, 150, 12],
  [{ checkpointInterval: "1h" }, 90, 4],
])("a gang that is evicted once, with %j", (settings, delay, lostHours) => {
  const record = run(
    [{ name: "g", members: 2, runTime: "3h" }, urgent("u", "85m", "1h")],
    settings,
  );
  expect(summarize(record).queues).toMatchObject([
    { wait: { mean: 0 }, delay: { mean: minutes(delay) }, evictions: 1, lostHours, hours: 24 },
    { delay: { mean: minutes(5) }, evictions: 0, guaranteeWait: { totalMs: minutes(5) } },
  ]);
  expect(metricsOf(record, []).slowdown).toBeCloseTo(((delay + 180) / 180 + 65 / 60) / 2, 3);
  expect(renderSummary(summarize(record))).toMatch(/root.owner .* 0 +0.0 +00:05:00\n/);
});

// The task runs 0-45 and 75-150, and again from 180. Checkpoints keep 30 and 60 of those minutes.
test.each([
  [{}, 180, 8],
  [{ checkpointInterval: "30m" }, 90, 2],
])("a task that is evicted twice, with %j", (settings, delay, lostHours) => {
  const task = { name: "t", members: 1, gang: false, runTime: "3h" };
  const record = run([task, urgent("u", "40m", "30m"), urgent("v", "145m", "30m")], settings);
  expect(summarize(record).queues).toMatchObject([
    { delay: { mean: minutes(delay) }, evictions: 2, lostHours, hours: 12 },
    { guaranteeWait: { totalMs: minutes(10), longestMs: minutes(5) } },
  ]);
});

// The gang runs 0-75, backs off until 85, runs until its node fails at 130, and restarts at 160.
// Checkpoints keep 60 and 30 of those minutes.
test.each([
  [{}, 160, 16],
  [{ checkpointInterval: "30m" }, 70, 4],
])(
  "a gang that is evicted for half its size and then loses a node, with %j",
  (settings, delay, lostHours) => {
    const jobs = [{ name: "g", members: 2, runTime: "2h" }, urgent("u", "70m", "2m", 1)];
    const faults = [{ node: "n-1", at: "130m", for: "30m" }];
    expect(summarize(run(jobs, settings, { faults })).queues[0]).toMatchObject({
      delay: { mean: minutes(delay) },
      evictions: 1,
      lostHours,
      hours: 16,
    });
  },
);

test("a wait behind the queue's own jobs is not within its guarantee", () => {
  const [owner] = summarize(run([urgent("u", "0s", "1h", 1), urgent("v", "1m", "1h")], {})).queues;
  expect(owner).toMatchObject({ delay: { max: minutes(59) }, guaranteeWait: { totalMs: 0 } });
});

test.each([
  ["its department's", {}, minutes(59)],
  ["its own smaller one", { resources: { guaranteed: { gpu: 4 } } }, 0],
])("a team's wait counts against the nearest guarantee: %s", (_, team, totalMs) => {
  const owner = {
    name: "owner",
    resources: { guaranteed: { gpu: 8 } },
    properties: { "preemption.delay": "2h" },
    queues: [{ name: "team", ...team }],
  };
  const root = { name: "root", submitacl: "*", queues: [owner, { name: "guest" }] };
  const queue = "root.owner.team";
  const jobs = [
    { name: "g", members: 2, runTime: "1h" },
    { ...urgent("u", "1m", "1h"), queue },
  ];
  const record = run(jobs, {}, { queues: { partitions: [{ name: "default", queues: [root] }] } });
  expect(record.guaranteeWaits?.[queue]?.totalMs).toBe(totalMs);
});

test.each(["batch", "classic"])(
  "in %s, useful and lost work add up to the usage",
  slow,
  (profile) => {
    const groups = [
      { name: "short", members: 1, runTime: "15m" },
      { name: "long", members: 1, runTime: "105m" },
    ];
    const jobs = [
      { name: "g", count: 5, groups },
      { name: "t", count: 5, members: 1, gang: false, runTime: "1h" },
    ];
    const record = run(jobs, { profile, memberFailures: 0.5, checkpointInterval: "10m" });
    const { total, lost } = summarize(record);
    expect(lost.members).toBeGreaterThan(5);
    expect(total.hours).toBe(60);
    expect(total.hours + lost.hours).toBeCloseTo(record.usage.worked / minutes(60), 1);
  },
);
