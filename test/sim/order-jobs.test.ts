import { expect, test } from "vitest";
import { type JobOrder, orderJobs } from "../../src/sim/edits/order-jobs.js";
import { simulate } from "../../src/sim/run/simulate.js";
import { aJob, aWorkload, promptly } from "./run/a-workload.js";

/** One runs on both GPUs of the only node; then three wait that want one, two and one. */
const workload = aWorkload(
  [
    aJob("first", { size: { gpu: 2 } }),
    aJob("large", { size: { gpu: 2 }, submitAt: 1000 }),
    aJob("small", { submitAt: 2000 }),
    aJob("tiny", { submitAt: 3000 }),
  ],
  { nodes: [{ id: "n1", capacity: { gpu: 2 } }] },
);

test.each<[JobOrder, string[]]>([
  ["fifo", ["first", "large", "small", "tiny"]],
  ["small-first", ["first", "small", "tiny", "large"]],
  ["large-first", ["first", "large", "small", "tiny"]],
])("Q-147 %s decides the order", (order, expected) => {
  const { jobs } = simulate(orderJobs(workload, order), promptly);
  const started = [...jobs].sort((a, b) => (a.startedAt ?? 0) - (b.startedAt ?? 0));
  expect(started.map(({ id }) => id)).toEqual(expected);
});

test("S-12 a gang is refused where its queue is fair", () => {
  const gang = aWorkload([aJob("gang", { members: 2 })]);
  expect(simulate(orderJobs(gang, "fair"), promptly).jobs[0]?.outcome).toBe("rejected");
  expect(simulate(orderJobs(gang, "fifo"), promptly).jobs[0]?.outcome).toBe("done");
});
