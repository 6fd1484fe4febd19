import { expect, test } from "vitest";
import { metricsOf, Sampler } from "../../src/report/index.js";
import { obstaclesIn, sampleColumns } from "../../src/report/page/sample-columns.js";
import { type Policy, readScenario, simulate, type Workload } from "../../src/sim/index.js";
import { aConfig } from "../../src/testing/index.js";
import { aJob, aWorkload, minutes, promptly } from "../sim/run/a-workload.js";

const fcfs: Policy = ({ waiting }) => waiting.slice(0, 1);
const oneAtATime: Policy = ({ waiting, running }) => waiting.slice(0, 1 - running.length);

function run(workload: Workload, policy?: Policy) {
  const sampler = new Sampler(workload);
  const record = simulate(workload, { ...promptly, profile: "batch", policy }, sampler);
  return { record, samples: sampler.samples };
}

/** Each job fills the cluster for ten minutes. */
const inQueues = (...queues: string[]) =>
  queues.map((queue, at) => aJob(`job-${at}`, { members: 4, queue }));

test.each([fcfs, oneAtATime])("the chart of pending asks has the held jobs, %#", (policy) => {
  const { samples } = run(aWorkload(inQueues("root.a", "root.a", "root.a", "root.a")), policy);
  const columns = obstaclesIn(samples).map((kind) => sampleColumns(samples, [], [kind]).waiting);
  const totals = samples.map((_, at) => columns.reduce((sum, column) => sum + column[at], 0));
  expect(totals).toEqual([12, 8, 4, 0, 0]);
});

test("demand, fair shares and fairness do not depend on whether a waiting job is held", () => {
  const config = aConfig("root.x.a", "root.y.b", "root.y.c");
  const workload = aWorkload(inQueues("root.x.a", "root.y.b", "root.y.c"), { config });
  const whenIdle: Policy = ({ waiting, running }) => (running.length > 0 ? [] : waiting);
  const [free, held] = [run(workload), run(workload, whenIdle)];
  expect(held.samples[0].queues.get("root.y.c")).toEqual({ used: 0, pending: 4, entitled: 1 });
  expect(held.samples.map(({ queues }) => queues)).toEqual(free.samples.map((s) => s.queues));
  expect(metricsOf(held.record, held.samples).fairness).toEqual(
    metricsOf(free.record, free.samples).fairness,
  );
});

test("a held job counts in the shared leaf that would schedule it", () => {
  const workload = aWorkload(inQueues("root.a", "root.b"), {
    config: { partitions: [{ name: "default", root: plainRoot("a", "b", "shared") }] },
    sharedLeaves: { "root.a": "root.shared", "root.b": "root.shared" },
  });
  expect([...run(workload, oneAtATime).samples[0].queues]).toEqual([
    ["root.shared", { used: 4, pending: 4, entitled: 4 }],
  ]);
});

function plainRoot(...names: string[]) {
  return { ...aConfig().partitions[0].root, queues: names.map((name) => ({ name })) };
}

test("a held job counts in a dynamic queue that was removed as empty", () => {
  const root = { name: "root", submitacl: "*" };
  const placementrules = [{ name: "user", create: true }];
  const read = readScenario({
    queues: { partitions: [{ name: "default", placementrules, queues: [root] }] },
    nodes: [{ name: "node", capacity: { gpu: 4 } }],
    defaults: { size: { gpu: 4 }, runTime: "1h" },
    applications: [
      { name: "a", members: 1, user: "ann" },
      { name: "b", members: 1, user: "bob" },
      { name: "c", members: 1, user: "cy", at: "30m" },
    ],
  });
  if (!read.ok) throw new Error(read.message);
  const { queues } = run(read.workload, oneAtATime).samples.find(({ at }) => at === minutes(30));
  expect(queues.get("root.bob")).toEqual({ used: 0, pending: 4, entitled: 1 });
});

test.each([
  ["is stranded if no waiting job fits it", [2, 2, 2], oneAtATime, 1],
  ["is not stranded if a held job fits it", [2, 2, 1], fcfs, 0],
])("free capacity %s", (_, sizes, policy, stranded) => {
  const jobs = sizes.map((gpu, at) => aJob(`job-${at}`, { size: { gpu } }));
  const workload = aWorkload(jobs, { nodes: [{ id: "n1", capacity: { gpu: 3 } }] });
  expect(run(workload, policy).samples[0].stranded).toBe(stranded);
});

test.each([
  ["a gang within the guarantee", { members: 2 }, 10],
  ["a gang beyond it", { members: 3 }, 0],
  ["tasks of which one fits it", { members: 3, gang: false }, 10],
])("the wait within a guarantee, for %s that a policy holds", (_, shape, expected) => {
  const workload = aWorkload([aJob("first", {}), aJob("held", { queue: "root.b", ...shape })], {
    config: aConfig("root.a", "root.b guaranteed gpu=2"),
  });
  expect(run(workload, oneAtATime).record.guaranteeWaits).toEqual({
    "root.b": { totalMs: minutes(expected), longestMs: minutes(expected) },
  });
});

test.each([
  ["fast", 60],
  ["slow", 0],
])("a guarantee of one flavor, for a held job that accepts only %s", (flavor, expected) => {
  const queues = [{ name: "a" }, { name: "b", resources: { guaranteed: { "gpu@fast": 2 } } }];
  const flavors = ["fast", "slow"].map((name) => ({ name, nodelabels: { model: name } }));
  const root = { name: "root", submitacl: "*", queues };
  const read = readScenario({
    queues: {
      partitions: [{ name: "default", flavors, flavorresources: ["gpu"], queues: [root] }],
    },
    nodes: flavors.map(({ name }) => ({ name, capacity: { gpu: 2 }, attributes: { model: name } })),
    defaults: { size: { gpu: 1 }, runTime: "1h" },
    applications: [
      { name: "first", members: 1, queue: "root.a" },
      { name: "held", members: 1, queue: "root.b", flavors: [flavor] },
    ],
  });
  if (!read.ok) throw new Error(read.message);
  const { guaranteeWaits } = run(read.workload, oneAtATime).record;
  expect(guaranteeWaits?.["root.b"].totalMs).toBe(minutes(expected));
});
