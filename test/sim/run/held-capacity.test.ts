import { expect, test } from "vitest";
import { type Policy, readScenario, simulate } from "../../../src/sim/index.js";
import { minutes } from "./a-workload.js";

function run(applications: readonly object[], settings: object, policy?: Policy) {
  const queues = ["a", "b"].map((name) => ({ name, resources: { guaranteed: { gpu: 8 } } }));
  const properties = { "preemption.consolidation": "guaranteed", "preemption.delay": "5m" };
  const root = { name: "root", submitacl: "*", properties, queues };
  const { jobs } = simulate(
    readScenario({
      settings: { profile: "batch", confirmDelay: "0s", ...settings },
      queues: {
        partitions: [{ name: "default", nodesortpolicy: { type: "fair" }, queues: [root] }],
      },
      nodes: [{ name: "n", count: 2, capacity: { gpu: 8 } }],
      defaults: { queue: "root.b", style: "Hard", runTime: "3h" },
      applications,
    }),
    { policy },
  );
  return Object.fromEntries(jobs.map((job) => [job.id, job]));
}

const fragmenting = (small: object) => [
  { name: "filler", members: 2, size: { gpu: 6 }, runTime: "10m" },
  { name: "small", at: "1m", members: 2, size: { gpu: 2 }, ...small },
  { name: "large", at: "86m", members: 1, queue: "root.a", size: { gpu: 8 } },
];

// It is moved after 90 minutes, of which a checkpoint keeps 60.
test.each([{}, { disruption: "member" }, { gang: false }])(
  "a moved job %j resumes at once, and uses no attempt",
  (kind) => {
    const { small, large } = run(fragmenting(kind), { checkpointInterval: "1h", maxAttempts: 1 });
    expect(small).toMatchObject({ outcome: "done", evictions: 1, delayMs: minutes(30) });
    expect(large.delayMs).toBe(minutes(5));
  },
);

test("a moved gang restarts when its last member has stopped", () => {
  const { small } = run(fragmenting({}), { confirmDelay: ["5s", "25s"] });
  expect(small).toMatchObject({ outcome: "done", evictions: 1, worked: 4 * minutes(180) });
  expect(Math.floor(small.delayMs / minutes(1))).toBe(90);
});

test("a gang with placeholders is not moved", () => {
  expect(run(fragmenting({}), { startGate: "quota" }).small.evictions).toBe(0);
});

test("failed tasks do not lose their nodes to a waiting job", () => {
  const { tasks, rival } = run(
    [
      { name: "tasks", members: 2, gang: false, size: { gpu: 8 } },
      { name: "rival", at: "1s", members: 1, size: { gpu: 8 }, priority: 5 },
    ],
    { memberFailures: 0.8, maxAttempts: 100 },
  );
  expect(tasks.broken).toBeGreaterThan(1);
  expect(rival.startedAt).toBeGreaterThanOrEqual(minutes(180));
});

test("a moved job does not wait for a policy", () => {
  const policy: Policy = ({ now, waiting }) =>
    waiting.filter(({ id }) => id !== "small" || now < minutes(60));
  const { small } = run(fragmenting({}), {}, policy);
  expect(small).toMatchObject({ outcome: "done", evictions: 1, delayMs: minutes(90) });
});
