import { expect, test } from "vitest";
import { perturb } from "../../src/sim/vary-jobs.js";
import { aJob, aWorkload, minutes } from "./run/a-workload.js";

const groups = [{ name: "worker", members: 1, size: { gpu: 1 }, runsForMs: minutes(60) }];
/** Pairs of simultaneous jobs, an hour apart. */
const jobs = Array.from({ length: 200 }, (_, i) =>
  aJob(`j${i}`, { submitAt: minutes(60 * (i >> 1)), groups }),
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
