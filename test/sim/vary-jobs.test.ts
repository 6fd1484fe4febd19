import { expect, test } from "vitest";
import { perturb } from "../../src/sim/edits/vary-jobs.js";
import { type Job, runTimeOf } from "../../src/sim/workload.js";
import { aJob, aWorkload, minutes } from "./run/a-workload.js";

const groups = [{ name: "worker", members: 1, size: { gpu: 1 }, runsForMs: minutes(60) }];
/** Pairs of simultaneous jobs, two hours apart. */
const jobs = Array.from({ length: 200 }, (_, i) =>
  aJob(`j${i}`, { submitAt: minutes(120 * (i >> 1)), groups }),
);
const workload = aWorkload(jobs);

test("delays fill their range, and simultaneous submissions move together", () => {
  const delays = perturb(workload, 1).jobs.map(({ submitAt }) => submitAt % minutes(60));
  expect(Math.min(...delays) / minutes(5)).toBeCloseTo(0, 1);
  expect(Math.max(...delays) / minutes(5)).toBeCloseTo(1, 1);
  expect(delays.filter((delay, i) => delay !== delays[i ^ 1])).toEqual([]);
});

test("a job's change depends on the seed, not on its position", () => {
  const { jobs: all } = perturb(workload, 1);
  expect(perturb(aWorkload(jobs.slice(2)), 1).jobs).toEqual(all.slice(2));
  expect(perturb(workload, 2).jobs).not.toEqual(all);
});

test("no job is pushed over its run-time limit", () => {
  const limited = aWorkload(jobs.map((job) => ({ ...job, runTimeLimitMs: minutes(60) })));
  const times = perturb(limited, 1).jobs.map((job) => job.groups[0]?.runsForMs ?? 0);
  expect(Math.max(...times)).toBe(minutes(60));
  expect(Math.min(...times)).toBeLessThan(minutes(60));
});

/** Jobs of ten hours, each submitted a moment after the recorded end of the one before. */
function aChain(name: string, user: string, startAt: number, gapMs: number) {
  const [recordedWaitMs, runsForMs] = [minutes(30), minutes(600)];
  return Array.from({ length: 30 }, (_, i) => {
    const submitAt = startAt + i * (recordedWaitMs + runsForMs + gapMs);
    return { ...aJob(`${name}${i}`, { user, submitAt, runsForMs }), recordedWaitMs };
  });
}

/** The largest number of jobs between submission and recorded end. */
function peakOf(all: readonly Job[]): number {
  const endOf = (job: Job) => job.submitAt + minutes(30) + runTimeOf(job);
  const active = (at: number) => all.filter((job) => job.submitAt <= at && at < endOf(job));
  return Math.max(...all.map(({ submitAt }) => active(submitAt).length));
}

test.each([
  ["ann", 0],
  ["ann", 20_000],
  ["ann", minutes(5)],
  ["nobody", 0],
  ["nobody", 20_000],
])("two chains of %s with gaps of %d ms move, but never overlap themselves", (user, gapMs) => {
  const chains = aWorkload([...aChain("a", user, 0, gapMs), ...aChain("b", user, 7000, gapMs)]);
  for (const seed of [2, 3, 4, 5]) {
    const moved = perturb(chains, seed).jobs;
    expect(moved).not.toEqual(chains.jobs);
    expect(peakOf(moved)).toBe(2);
  }
});

test("the jobs of a busy log without users keep different delays", () => {
  const busy = Array.from({ length: 3000 }, (_, i) =>
    aJob(`j${i}`, { user: "nobody", submitAt: 20_000 * i, runsForMs: minutes(60) + 7 * i }),
  );
  const delays = perturb(aWorkload(busy), 2).jobs.map(({ submitAt }, i) => submitAt - 20_000 * i);
  expect(new Set(delays.slice(-100)).size).toBeGreaterThan(50);
});
