import { expect, test } from "vitest";
import { compareRuns } from "../../src/report/comparison/compare-runs.js";
import { comparisonData } from "../../src/report/comparison/comparison-data.js";
import { differenceOf } from "../../src/report/comparison/difference.js";
import { renderComparison } from "../../src/report/comparison/render-comparison.js";
import { verdictOf } from "../../src/report/comparison/verdict.js";
import { type RunResult, resultOf } from "../../src/report/result.js";
import { aJob, aRun } from "./a-run.js";

const minute = 60_000;

interface Waits {
  /** In minutes. */
  readonly small: number;
  readonly large: number;
  readonly rejected?: number;
  /** Further jobs that finished. */
  readonly more?: number;
}

/** A run in which a small and a large job have these waits. */
function aResult(
  settings: string,
  seed: number,
  { small, large, rejected = 0, more = 0 }: Waits,
): RunResult {
  const jobs = [
    aJob("small", { amount: 1, startedAt: small * minute, endedAt: 500 * minute }),
    aJob("large", { amount: 16, startedAt: large * minute, endedAt: 500 * minute }),
    ...Array.from({ length: more }, (_, i) => aJob(`m${i}`)),
  ];
  for (let i = 0; i < rejected; i++) {
    jobs.push(aJob(`r${i}`, { outcome: "rejected", startedAt: null, endedAt: null }));
  }
  return resultOf(settings, aRun(jobs, { seed, capacity: 8 }), []);
}

function verdict(...waits: readonly (readonly [settings: string, waits: readonly Waits[]])[]) {
  const results = waits.flatMap(([settings, runs]) =>
    runs.map((run, place) => aResult(settings, place + 1, run)),
  );
  return verdictOf(compareRuns(results));
}

test("a difference is significant if its interval excludes zero", () => {
  // Student's t of two degrees of freedom is 4.303, and the standard error here 1 / sqrt(3).
  const sure = differenceOf([4, 5, 6]);
  expect(sure).toMatchObject({ mean: 5, mayBeChance: false });
  expect(sure.margin).toBeCloseTo(2.484, 3);
  expect(differenceOf([-4, 5, 6]).mayBeChance).toBe(true);
  expect(differenceOf([5])).toEqual({ mean: 5, margin: null, mayBeChance: true });
  expect(differenceOf([0, 0]).mayBeChance).toBe(true);
});

test("identical runs give no interval", () => {
  const waits = [
    { small: 40, large: 20 },
    { small: 40, large: 20 },
  ];
  const shorter = waits.map(({ large }) => ({ small: 10, large }));
  expect(verdict(["x=1", waits], ["x=2", shorter])).toBe(
    "x=2 against x=1: the mean wait falls by 15 min (50 %). " +
      "Waits are shorter for jobs up to 1 gpu (40 min to 10 min).\n" +
      "No winner: every seed gives the same run, so there is no confidence interval.",
  );
  const results = ["x=1", "x=2"].flatMap((text, i) =>
    [1, 2].map((seed) => aResult(text, seed, { small: 40 - 30 * i, large: 20 })),
  );
  expect(renderComparison(compareRuns(results))).not.toContain("±");
});

/** Three runs that differ by a minute. */
function around(small: number, large: number): Waits[] {
  return [-1, 0, 1].map((offset) => ({ small: small + offset, large: large + offset }));
}

test("a change that rounding would hide is given by its size", () => {
  expect(verdict(["a", around(1630, 20)], ["b", around(1600, 20)])).toContain(
    "jobs up to 1 gpu (by 30 min, from 1.1 d)",
  );
});

test("a trade-off is stated, and has no winner", () => {
  expect(verdict(["a", around(50, 20)], ["b", around(10, 40)])).toBe(
    "b against a: the mean wait falls by 10 min (29 %). " +
      "Trade-off: waits are shorter for jobs up to 1 gpu (50 min to 10 min), " +
      "but longer for jobs above 8 gpu (20 min to 40 min).\nNo clear winner.",
  );
});

test.each([
  [40, "Shortest waits: b."],
  [20, "No clear winner."],
])("a winner beats every other setting: large jobs wait %d min under c", (large, conclusion) => {
  const text = verdict(["a", around(60, 60)], ["b", around(10, 30)], ["c", around(90, large)]);
  expect(text.split("\n").at(-1)).toBe(conclusion);
});

test("a certain but small change is called small", () => {
  const text = verdict(["a", around(100, 100)], ["b", around(98, 98)]);
  expect(text).toMatch(/falls by 2 min \(2 %\), a small change.*\nNo clear winner/);
});

test("a large but uncertain loss prevents a winner", () => {
  const erratic = [10, 150, 290].map((large) => ({ small: 300 - large, large }));
  const text = verdict(["a", around(400, 10)], ["b", erratic]);
  expect(text).toMatch(/may be longer for jobs above 8 gpu.*\nNo clear winner/);
});

test("an insignificant change has no winner", () => {
  const one = [
    { small: 40, large: 20 },
    { small: 10, large: 20 },
  ];
  const other = [
    { small: 10, large: 20 },
    { small: 35, large: 20 },
  ];
  expect(verdict(["a", one], ["b", other])).toBe(
    "b against a: the change in the mean wait is not significant.\nNo clear winner.",
  );
});

test("S-12 a setting cannot win by rejecting jobs", () => {
  const all = [
    { small: 40, large: 40, more: 7 },
    { small: 41, large: 41, more: 7 },
  ];
  const few = [
    { small: 1, large: 1, rejected: 7 },
    { small: 1, large: 1, rejected: 7 },
  ];
  expect(verdict(["sort=fair", few], ["sort=fifo", all])).toBe(
    "sort=fair is not ranked: it finishes 2 jobs instead of 9 (7 rejected, 0 unfinished).\n" +
      "Most jobs finished: sort=fifo.",
  );
});

test("seeds that not all settings have are left out", () => {
  const waits = { small: 1, large: 1 };
  const results = [aResult("a", 1, waits), aResult("a", 2, waits), aResult("b", 2, waits)];
  const { seeds, contenders } = compareRuns(results);
  expect([seeds, contenders.map(({ runs }) => runs.length)]).toEqual([[2], [1, 1]]);
});

test("tables fit into 100 columns, and name only what differs", () => {
  const settings = ["quota", "fit"].flatMap((gate) =>
    ["fifo", "small-first", "large-first"].map((sort) => `start-gate=${gate}+sort=${sort}+x=1`),
  );
  const results = settings.flatMap((text, i) =>
    [1, 2, 3].map((seed) =>
      aResult(text, seed, { small: 1 + i * seed, large: 99 * i, rejected: i }),
    ),
  );
  const lines = renderComparison(compareRuns(results)).trimEnd().split("\n");
  expect(lines.filter((line) => line.length > 100)).toEqual([]);
  expect(lines.filter((line) => /^(jobs +)?start-gate {2}sort {9}/.test(line))).toHaveLength(3);
  expect(lines.find((line) => line.includes("starved"))).toContain("slowdown");
});

test("an unchanged wait is shown as such", () => {
  const results = ["a", "b"].flatMap((settings) =>
    [1, 2].map((seed) => aResult(settings, seed, { small: 3, large: 5 })),
  );
  expect(renderComparison(compareRuns(results))).toMatch(/^all jobs +4 min +4 min +none$/m);
});

test("a change of under half a second has no sign", () => {
  const results = [3.001, 3].map((small) => aResult(`x=${small}`, 1, { small, large: 5 }));
  expect(renderComparison(compareRuns(results))).toMatch(/^all jobs +4 min +4 min +0 s/m);
});

test("a result without delays is compared by waits, with a caveat if work was lost", () => {
  const old = aResult("old", 1, { small: 10, large: 10 });
  const { delay: _, ...metrics } = { ...old.metrics, lost: 0.1 };
  const text = verdictOf(
    compareRuns([{ ...old, metrics }, aResult("new", 1, { small: 5, large: 5 })]),
  );
  expect(text).toMatch(
    /^Some results .*\nResults of an earlier release .*\n.*the mean wait falls by 5 min/,
  );
});

/** A result as a release without delays wrote it. */
function asEarlier({ metrics: { delay: _, ...metrics }, ...result }: RunResult): RunResult {
  return { ...result, metrics };
}

test("results of different releases have a caveat even if no work was lost", () => {
  const old = asEarlier(aResult("a", 1, { small: 10, large: 10 }));
  const current = aResult("b", 1, { small: 5, large: 5 });
  expect(verdictOf(compareRuns([old, current]))).toMatch(/^Some results are from an earlier/);
  expect(verdictOf(compareRuns([old, asEarlier(current)]))).not.toContain("earlier release");
});

test("utilisation in an export window is not set against that of another period", () => {
  const window = { from: 60 * minute, to: 120 * minute, busy: 1, partitions: [] };
  const jobs = [aJob("a")];
  const results = [
    asEarlier(resultOf("old", aRun(jobs), [])),
    resultOf("new", aRun(jobs, { window }), []),
  ];
  expect(renderComparison(compareRuns(results))).toMatch(
    /\(utilisation from 1.0 h to 2.0 h\)\n.*\nold .* -\nnew .* 100.0 %\n/,
  );
});

test("results with different size classes show the waits of all jobs", () => {
  const old = asEarlier(aResult("old", 1, { small: 10, large: 20 }));
  const sizes = old.metrics.sizes.map((size) => ({ ...size, name: "up to 1.333 gpu" }));
  const results = [
    { ...old, metrics: { ...old.metrics, sizes } },
    aResult("new", 1, { small: 5, large: 5 }),
  ];
  expect(renderComparison(compareRuns(results))).toMatch(
    /^wait of all jobs\nsettings +mean +median +p95\nold +15 min +10 min +20 min$/m,
  );
});

test("a class of an earlier release is not compared with another in its position", () => {
  const jobs = [aJob("a", { amount: 16 })];
  const [old, wide] = [2, 64].map((nodes) => aRun(jobs, { nodes, capacity: 8 * nodes }));
  const now = resultOf("new", wide, []);
  const before = { ...now, settings: "old", metrics: resultOf("old", old, []).metrics };
  const comparison = compareRuns([before, now]);
  expect(comparisonData(comparison).settings[1].sizes[2]).toMatchObject({
    name: "up to 32 gpu",
    wait: { mean: { difference: null } },
  });
  expect(renderComparison(comparison)).not.toContain("by size");
});

test("a queue that finishes fewer jobs is worse off", () => {
  const undone = { outcome: "unfinished", endedAt: null } as const;
  const results = [{}, undone].map((rest, i) =>
    resultOf(`x=${i}`, aRun([aJob("a"), aJob("b", { queue: "root.b", ...rest })]), []),
  );
  expect(verdictOf(compareRuns(results))).toContain(
    "Worse off under x=1: queue root.b (1 job fewer done)",
  );
});
