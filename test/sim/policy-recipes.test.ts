import { describe, expect, test } from "vitest";
import { type Job, simulate } from "../../src/sim/index.js";
import { aConfig } from "../../src/testing/a-config.js";
import { dice, range } from "../batch/support/cluster.js";
import { readPage } from "../support/markdown.js";
import { runExample } from "../support/run-example.js";
import { slow, testMany } from "../support/tiers.js";
import { naivePreemptiveEnds, naiveWaits, type Row } from "./naive-scheduler.js";
import { aJob, aWorkload } from "./run/a-workload.js";

const blocks = readPage("guides/scheduling-policies.md")
  .sections.flatMap((section) => section.blocks)
  .filter(({ language }) => language === "ts")
  .map(({ text }) => text.trimEnd());
const recipes = {};
runExample(blocks.join("\n"), recipes);
const { fcfs, wfp3, multifactor, conservative, easyPlusPlus, shortestRemaining, tiresias } =
  recipes;

const [cores, second, hour] = [8, 1000, 3_600_000];
const textbook = { timing: { gangClaimTimeoutMs: 1e11 } };

/** A slight overload, in which many submissions and ends coincide. */
function generate(seed: number): Row[] {
  const { int, pick } = dice(seed);
  let at = 0;
  return range(60).map(() => {
    at += pick(0, 0, 3, 12);
    const run = int(1, 20);
    const user = pick("ann", "bob", "cy");
    return { user, at, cores: pick(1, 1, 2, 3, 5, 8), run, limit: run + pick(0, 5, 30) };
  });
}

/** ganger's records, on nodes of one core. */
function recordsOf(
  rows: readonly Row[],
  tickMs: number,
  settings: object,
  change = (_: Row): Partial<Job> => ({}),
) {
  const jobs = rows.map((row, at) =>
    aJob(`job-${100 + at}`, {
      user: row.user,
      submitAt: tickMs * row.at,
      members: row.cores,
      size: { vcore: 1000 },
      runsForMs: tickMs * row.run,
      runTimeLimitMs: tickMs * row.limit,
      ...change(row),
    }),
  );
  const nodes = range(cores).map((at) => ({ id: `n${at}`, capacity: { vcore: 1000 } }));
  const config = aConfig("root.a", "root.b");
  const workload = aWorkload(jobs, { config, nodes, resource: "vcore" });
  return simulate(workload, { profile: "batch", ...settings }).jobs;
}

/** ganger's waits in ticks. */
function waitsOf(...args: Parameters<typeof recordsOf>): number[] {
  const [, tickMs] = args;
  return recordsOf(...args).map(
    ({ startedAt, submittedAt }) => ((startedAt ?? Infinity) - submittedAt) / tickMs,
  );
}

test("no recipe has more than 20 lines", () => {
  expect(Math.max(...blocks.map((block) => block.split("\n").length))).toBeLessThanOrEqual(20);
});

describe.each([
  ["strict FCFS", () => fcfs, { reservations: 0 }],
  ["conservative backfill", () => conservative(cores), { reservations: Infinity }],
  ["EASY++", () => easyPlusPlus(cores), { reservations: 1, predicts: true }],
  [
    "WFP3",
    () => wfp3,
    { reservations: 1, rank: (row, now) => -row.cores * ((now - row.at) / row.limit) ** 3 },
  ],
])("%s", (_, newPolicy, rules) => {
  testMany([1, 2, 3])("gives the waits of a naive scheduler, seed %i", (seed) => {
    const rows = generate(seed);
    const expected = naiveWaits(rows, cores, rules);
    expect(waitsOf(rows, second, { ...textbook, policy: newPolicy() })).toEqual(expected);
  });
});

describe.each([
  [
    "shortest remaining time first",
    (costMs) => shortestRemaining(cores, costMs),
    (row, worked) => row.run - worked,
  ],
  [
    "Tiresias",
    (costMs) => tiresias(cores, 24 * second, costMs),
    (row, worked) => Number(worked * row.cores >= 24),
  ],
])("%s", (_, newPolicy, rank) => {
  testMany([2, 0, 1, 3])("gives the ends of a naive scheduler, at a cost of %i", (cost) => {
    // Tiresias then demotes at whole ticks.
    const rows = generate(cost).map((row) => (row.cores === 5 ? { ...row, cores: 6 } : row));
    const records = recordsOf(rows, second, { policy: newPolicy(cost * second) });
    expect(records.map(({ endedAt }) => endedAt / second)).toEqual(
      naivePreemptiveEnds(rows, cores, rank, cost),
    );
    expect(records.some(({ evictions }) => evictions > 0)).toBe(true);
  });
});

test("Tiresias does not poll while a job resumes just before its demotion", () => {
  const recipe = tiresias(cores, 100 * second, 60 * second);
  let calls = 0;
  const policy = (snapshot) => {
    calls += 1;
    if (snapshot.now === 0) snapshot.callAt(99_900);
    if (snapshot.now === 99_900 && snapshot.running[0]?.startedAt === 0)
      snapshot.suspend(snapshot.running[0].job, 60 * second);
    return recipe(snapshot);
  };
  const rows = [{ user: "ann", at: 0, cores: 1, run: 200, limit: 200 }];
  expect(recordsOf(rows, second, { policy })[0].endedAt).toBe(260 * second);
  expect(calls).toBeLessThan(12);
});

test.each([
  ["age", [0, 9, 9, 9]],
  ["size", [0, 10, 8, 9]],
  ["fairShare", [0, 10, 10, 7]],
])("multifactor priority with only the factor %s", (factor, waits) => {
  const rows = [
    { user: "ann", at: 0, cores: 8, run: 10, limit: 10 },
    { user: "ann", at: 1, cores: 6, run: 1, limit: 1 },
    { user: "ann", at: 2, cores: 8, run: 1, limit: 1 },
    { user: "bob", at: 3, cores: 5, run: 1, limit: 1 },
  ];
  const policy = multifactor(cores, { age: 0, size: 0, fairShare: 0, [factor]: 1 });
  expect(waitsOf(rows, hour, { policy })).toEqual(waits);
});

test.each([conservative, easyPlusPlus])(
  "%o finishes jobs that overrun or have no limit",
  (plan) => {
    const change = ({ user }: Row) => ({ runTimeLimitMs: user === "ann" ? undefined : second });
    expect(waitsOf(generate(1), second, { policy: plan(cores) }, change)).not.toContain(Infinity);
  },
);

describe("the simulation guide's differences from a textbook", () => {
  const byLimit = ({ limit }: Row) => ({ sortKey: limit });

  test("a sortKey gives plain EASY in one queue and without suspensions", slow, () => {
    const rows = generate(0);
    const expected = naiveWaits(rows, cores, { reservations: 1, rank: ({ limit }) => limit });
    expect(waitsOf(rows, hour, textbook, byLimit)).toEqual(expected);
    expect(waitsOf(rows, hour, {}, byLimit)).not.toEqual(expected);
    const inTwoQueues = (row: Row) => ({ ...byLimit(row), queue: `root.${"ab"[row.run % 2]}` });
    expect(waitsOf(rows, hour, textbook, inTwoQueues)).not.toEqual(expected);
  });

  test("without backfill, jobs that fit overtake a blocked gang", () => {
    const rows = [4, 8, 2, 1].map((size, at) => ({
      user: "ann",
      at,
      cores: size,
      run: 9,
      limit: 9,
    }));
    expect(waitsOf(rows, second, { choices: { backfill: false } })).toEqual([0, 11, 0, 0]);
  });
});
