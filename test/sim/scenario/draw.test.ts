import { describe, expect, test } from "vitest";
import { atMostInAll, memberCount } from "../../../src/sim/workload.js";
import { slow } from "../../support/tiers.js";
import { complaintWith, workloadWith } from "./scenario-with.js";

const minute = 60_000;

/** The run times, in minutes and ascending, of 10,000 copies. */
function runTimes(drawn: string): number[] {
  const { jobs } = workloadWith([`name: a, count: 10000, members: 1, runTime: ${drawn}`]);
  return jobs.map((job) => (job.groups[0]?.runsForMs ?? 0) / minute).sort((a, b) => a - b);
}

const meanOf = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b) / numbers.length;

/** Below which number a part of them stands. */
const quantile = (ascending: readonly number[], part: number) =>
  ascending[Math.floor(ascending.length * part)] ?? 0;

describe("distributions over 10,000 copies", () => {
  test("a span: from the least to the greatest", () => {
    const times = runTimes("[1m, 3m]");
    expect(Math.min(...times)).toBeGreaterThanOrEqual(1);
    expect(Math.max(...times)).toBeLessThanOrEqual(3);
    expect(meanOf(times)).toBeCloseTo(2, 1);
  });

  test("choose: a repeated item has twice the weight", () => {
    const times = runTimes("{ choose: [1m, 1m, 2m, 8m] }");
    expect([...new Set(times)]).toEqual([1, 2, 8]);
    expect(times.filter((time) => time === 1).length / times.length).toBeCloseTo(0.5, 1);
  });

  test("exponential: the mean, the median and the tail", () => {
    const times = runTimes("{ exponential: 10m }");
    expect(meanOf(times) / 10).toBeCloseTo(1, 1);
    expect(quantile(times, 0.5) / (10 * Math.LN2)).toBeCloseTo(1, 1);
    expect(quantile(times, 0.95) / (10 * Math.log(20))).toBeCloseTo(1, 1);
  });

  test("lognormal: median, p95, and as far below as above", () => {
    const times = runTimes("{ lognormal: { median: 10m, p95: 80m } }");
    expect(quantile(times, 0.5) / 10).toBeCloseTo(1, 1);
    expect(quantile(times, 0.95) / 80).toBeCloseTo(1, 0);
    expect(quantile(times, 0.05) / 1.25).toBeCloseTo(1, 0);
  });

  test("the numbers are the same on every machine", () => {
    const drawn = "{ lognormal: { median: 10m, p95: 2h } }, every: { exponential: 5m }";
    const { jobs } = workloadWith([`name: a, count: 4, members: [1, 8], runTime: ${drawn}`], "", 7);
    expect(jobs.map((job) => [job.submitAt, memberCount(job), job.groups[0]?.runsForMs])).toEqual([
      [0, 2, 319_865],
      [685_849, 7, 857_677],
      [799_120, 1, 1_953_524],
      [890_782, 4, 1_226_444],
    ]);
  });
});

describe("the seed", () => {
  const a = "name: a, count: 5, every: { exponential: 5m }, members: [1, 8], runTime: [1m, 9m]";
  const b = "name: b, count: 5, every: { exponential: 5m }, members: [1, 8], runTime: [1m, 9m]";

  test("equal seeds give equal workloads, others give others", () => {
    expect(workloadWith([a, b], "", 3)).toEqual(workloadWith([a, b], "", 3));
    expect(workloadWith([a, b], "", 3).jobs).not.toEqual(workloadWith([a, b], "", 4).jobs);
  });

  test("the option overrides the scenario and is returned", () => {
    const settings = "settings: { seed: 3 }";
    expect(workloadWith([a], settings).jobs).toEqual(workloadWith([a], "", 3).jobs);
    expect(workloadWith([a], settings, 4).jobs).toEqual(workloadWith([a], "", 4).jobs);
    expect(workloadWith([a]).jobs).toEqual(workloadWith([a], "", 1).jobs);
  });

  test("a change of one entry leaves the others as they were, more copies the first ones", () => {
    const jobs = workloadWith([a, b]).jobs;
    const changed = workloadWith([
      a.replace("count: 5", "count: 9").replace("[1, 8]", "2"),
      b,
    ]).jobs;
    expect(changed.filter((job) => job.id.startsWith("b"))).toEqual(jobs.slice(5));
    const times = (copies: typeof jobs) =>
      copies.map((job) => [job.submitAt, job.groups[0]?.runsForMs]);
    expect(times(changed.slice(0, 5))).toEqual(times(jobs.slice(0, 5)));
  });

  test("identical entries get different samples", () => {
    const times = workloadWith([a, b]).jobs.map((job) => job.groups[0]?.runsForMs);
    expect(new Set(times).size).toBe(10);
  });
});

test("one member is no gang, where members are drawn", () => {
  const { jobs } = workloadWith(["name: a, count: 50, members: { choose: [1, 4] }"]);
  expect(jobs.some((job) => job.gang)).toBe(true);
  for (const job of jobs) expect(job.gang).toBe(memberCount(job) > 1);
});

describe("invalid distributions are rejected", () => {
  test.each([
    ["runTime: [5m, 1m]", "runTime: must be a time like 90s, a range like [5m, 15m], { exp"],
    ["runTime: [0, 1m]", "runTime: must be longer than 0"],
    ["runTime: { choose: [1m, 0] }", "runTime: must be longer than 0"],
    ["runTime: { choose: [] }", "runTime: must be a time"],
    ["runTime: { choose: [1m, soon] }", "runTime: must be a time"],
    ["runTime: { exponential: 0 }", "runTime: must be a time"],
    ["runTime: { exponential: 1m, choose: [1m] }", "runTime: must be a time"],
    ["runTime: { lognormal: { median: 2h, p95: 1h } }", "runTime: must be a time"],
    ["runTime: { lognormal: { median: 1h } }", "runTime: must be a time"],
    ["runTime: { lognormal: { median: 1h, p95: 2h, p99: 3h } }", "runTime: must be a time"],
    ["runTime: { poisson: 1m }", "runTime: must be a time"],
    ["members: [0, 2]", "members: must be an integer from 1 to 10000, a range like [2, 8]"],
    ["members: { exponential: 5 }", "members: must be an integer"],
    [
      "members: { choose: [1, 65] }",
      "a requests 65 members of vcore=1000, and all nodes together hold",
    ],
  ])("%s", (written, message) => {
    const members = written.startsWith("members") ? "" : ", members: 1";
    const said = complaintWith([`name: a, ${written}${members}`]);
    expect(said).toContain(message);
    expect(said).toMatch(/^line 2: applications\.0.*$/);
  });
});

describe("L-25 samples stay within the limits", () => {
  test("the longest tails end after 10,000 days", () => {
    const wild = "{ lognormal: { median: 1ms, p95: 10000d } }";
    const { jobs } = workloadWith([`name: a, count: 1000, members: 1, runTime: ${wild}`]);
    const times = jobs.map((job) => job.groups[0]?.runsForMs ?? 0);
    expect([Math.min(...times), Math.max(...times)]).toEqual([1, 10_000 * 24 * 60 * minute]);
    expect(times.every(Number.isSafeInteger)).toBe(true);
  });

  test("gaps that add up to more than that are refused", () => {
    const late = complaintWith(["name: a, count: 1000, members: 1, every: { exponential: 1000d }"]);
    expect(late).toContain("is submitted for the last time after more than 10000 days");
  });

  test("members are counted as they were drawn", slow, () => {
    const nodes = "nodes: [{ name: n, count: 100, capacity: { vcore: 100 } }]";
    const many = "name: a, count: 100000, size: { vcore: 1 }, runTime: 1m, members: [1, 20]";
    const said = complaintWith([many], nodes);
    const [, wanted] = /^line 1: applications: want (\d+) members in all, at most/.exec(said) ?? [];
    expect(Number(wanted)).toBeGreaterThan(atMostInAll.members);
  });
});
