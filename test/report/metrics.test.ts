import { expect, test } from "vitest";
import { jainOf } from "../../src/report/metrics/fairness.js";
import { metricsOf } from "../../src/report/metrics/metrics.js";
import type { Sample } from "../../src/report/sample.js";
import { summarize } from "../../src/report/summary.js";
import { aJob, aRun } from "./a-run.js";

const hour = 3_600_000;

function aSample(queues: Sample["queues"], rest: Partial<Sample> = {}): Sample {
  const waiting = new Map([["no-node", 1]] as const);
  return { at: 0, capacity: 8, used: 6, stranded: 0, queues, waiting, ...rest };
}

test("size classes are relative to the node size", () => {
  const jobs = [1, 2, 8, 9].map((amount) =>
    aJob(`${amount}`, { amount, submittedAt: 0, startedAt: amount * 1000 }),
  );
  const { sizes } = metricsOf(aRun(jobs, { nodes: 2, capacity: 16 }), []);
  expect(sizes.map(({ name, jobs: count, wait }) => [name, count, wait?.mean])).toEqual([
    ["up to 1 gpu", 1, 1000],
    ["up to 8 gpu", 2, 5000],
    ["above 8 gpu", 1, 9000],
  ]);
});

test.each([
  [100, 1, [1, 2, 4, 5, 64, 94], "1:1 4:2 16:1 64:1 64:1"],
  [64, 8, [1, 8, 16, 128, 512], "1:1 8:1 32:1 128:1 128:1"],
  [1, 1, [1], "1:1 1:0"],
])("size classes follow the width of %d nodes of %d", (nodes, size, amounts, expected) => {
  const jobs = amounts.map((amount) => aJob(`${amount}`, { amount }));
  const run = aRun(jobs, { nodes, capacity: nodes * size });
  const { sizes } = metricsOf(run, []);
  expect(sizes.map(({ name, jobs }) => `${/\d+/.exec(name)}:${jobs}`).join(" ")).toBe(expected);
  expect(new Set(sizes.map(({ name }) => name)).size).toBe(sizes.length);
  expect(summarize(run).sizes).toEqual(sizes);
});

test.each([
  ["cores in thousandths", { resource: "vcore", unit: 1000, capacity: 8000 }, "up to 1 vcore"],
  ["a name with a domain", { resource: "nvidia.com/gpu", capacity: 8 }, "up to 1 gpu"],
  ["devices that are shared", { resource: "gpu", unit: 1000, capacity: 8000 }, "up to 1 gpu"],
  ["bytes", { resource: "memory", capacity: 2 ** 36 }, "up to 8Gi memory"],
])("a size class has a readable name: %s", (_, run, name) => {
  expect(metricsOf(aRun([], run), []).sizes[0]?.name).toBe(name);
});

test("slowdown counts short jobs as ten seconds long", () => {
  const short = aJob("short", { submittedAt: 0, startedAt: 19_000, endedAt: 20_000 });
  const long = aJob("long", { submittedAt: 0, startedAt: 20_000, endedAt: 40_000 });
  const never = aJob("never", { startedAt: null, endedAt: null, outcome: "unfinished" });
  expect(metricsOf(aRun([short, long, never]), []).slowdown).toBe(2);
});

test.each([
  ["never ran", { startedAt: null, endedAt: null, outcome: "unfinished" }, 1],
  ["was refused", { startedAt: null, endedAt: null, outcome: "rejected" }, 0],
  ["waited for two days to run for an hour", { startedAt: 48 * hour, endedAt: 49 * hour }, 1],
  ["waited for two days to run for one", { startedAt: 48 * hour, endedAt: 72 * hour }, 0],
  ["waited for an hour to run for a second", { startedAt: hour, endedAt: hour + 1000 }, 0],
] as const)("whether a job starved that %s", (_, rest, starved) => {
  expect(metricsOf(aRun([aJob("x", rest)]), []).starved).toBe(starved);
});

test("lost work, disrupted gangs and timeouts are counted", () => {
  const jobs = [
    aJob("a", { gang: true, broken: 2, worked: 6000, lost: 2000 }),
    aJob("b", { broken: 1, worked: 0, lost: 0 }),
    aJob("c", { gang: true, timeouts: 3, worked: 0, lost: 0 }),
  ];
  const { lost, gangsBroken, gangsTimedOut } = metricsOf(aRun(jobs), []);
  expect({ lost, gangsBroken, gangsTimedOut }).toEqual({
    lost: 0.25,
    gangsBroken: 1,
    gangsTimedOut: 3,
  });
});

test("fairness compares usage with fair share while asks are pending", () => {
  const full = new Map([
    ["root.a", { used: 4, pending: 2, entitled: 4 }],
    ["root.b", { used: 2, pending: 4, entitled: 4 }],
  ]);
  const idle = new Map([["root.b", { used: 4, pending: 0, entitled: 4 }]]);
  const samples = [aSample(full, { stranded: 4 }), aSample(idle, { waiting: new Map() })];
  const { fairness, stranded } = metricsOf(aRun([]), samples);
  expect(fairness).toEqual({
    queues: [
      { queue: "root.a", share: 1 },
      { queue: "root.b", share: 0.5 },
    ],
    jain: 0.9,
  });
  expect(stranded).toBe(0.25);
});

test.each([
  [[1, 1, 1], 1],
  [[1, 0, 0, 0], 0.25],
  [[], null],
])("Jain's index of %j", (shares, index) => {
  expect(jainOf(shares)).toBe(index);
});
