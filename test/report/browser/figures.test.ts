import { expect, test } from "vitest";
import { renderPercent } from "../../../src/query/render-amount.js";
import { alignSteps } from "../../../src/report/browser/charts/steps.js";
import { busyUntil, usageOf } from "../../../src/report/browser/charts/usage.js";
import { bySize, startedWithin } from "../../../src/report/browser/charts/wait-classes.js";
import { renderQuantity, renderShare, renderTime } from "../../../src/report/browser/format.js";
import { renderHostlist } from "../../../src/report/browser/tables/hostlist.js";
import { sortRows } from "../../../src/report/browser/tables/sorting.js";
import { pageData } from "../../../src/report/page/run-page.js";
import { percentile } from "../../../src/report/waiting.js";
import { aLab } from "../a-lab.js";
import { aPage } from "./a-page.js";

test("durations are formatted to the requested precision", () => {
  const hour = 3_600_000;
  const rows: [ms: number, maximum: number, text: string][] = [
    [0, 2, "0 s"],
    [250, 2, "0.3s"],
    [57_970, 2, "58s"],
    [90_000, 2, "1m 30s"],
    [26 * hour + 5000, 2, "1d 2h"],
    [24 * hour + 3_491_000, 2, "1d 1h"],
    [hour + 2_698_000, 2, "1h 45m"],
    [24 * hour - 20_000, 2, "1d"],
    [59_600, 2, "1m"],
    [48 * hour + 60_000, 2, "2d"],
    [48 * hour + 60_000, 4, "2d 1m"],
  ];
  for (const [ms, maximum, text] of rows) expect(renderTime(ms, maximum)).toBe(text);
  expect([0, 0.0512, 0.8].map(renderShare)).toEqual(["0 %", "5.1 %", "80 %"]);
});

test.each([
  ["n10 n8 n9 n9 n12", "n[8-10, 12]"],
  ["a-01 b-01 a-02 a- login", "a-[01-02], b-01, a-, login"],
  ["", ""],
])("the nodes %j are listed as %j", (names, text) => {
  expect(renderHostlist(names.split(" "))).toBe(text);
});

test("running and idle amounts are exact", () => {
  const { columns } = aPage(1, [
    { job: 0, from: 0, to: 30, idle: 10, amount: 2 },
    { job: 1, from: 20, to: 40 },
  ]);
  const { running, idle } = usageOf(columns);
  const { at, values } = alignSteps([running, idle], 0, 40);
  expect([...at]).toEqual([0, 10, 20, 30, 40]);
  expect(values.map((each) => [...each])).toEqual([
    [0, 2, 3, 1, 0],
    [2, 0, 0, 0, 0],
  ]);
});

test("the initial view leaves out a long tail", () => {
  const short = { job: 0, from: 0, to: 1000, amount: 4 };
  const alone = aPage(1, [short, { job: 1, from: 1000, to: 1300, amount: 1 }]);
  expect(busyUntil(usageOf(alone.columns), 10_000)).toBeLessThan(1100);
  expect(busyUntil(usageOf(alone.columns), 1300)).toBe(1300);
});

test("a page has the size classes of its run, whichever nodes an autoscaler added", () => {
  const { run, recorder, samples } = aLab({ nodes: 2, jobs: 10 });
  const data = pageData({ ...run, nodeSize: 1, maxCapacity: 1000 }, recorder, samples);
  const columns = { ...data.columns, jobAmount: new Float64Array(10).fill(100) };
  expect(bySize({ ...data, columns }).map(({ name }) => name)).toEqual(["up to 256 gpu"]);
});

test("jobs are classified by size, without the rejected ones", () => {
  const data = aPage(1, []);
  const columns = {
    ...data.columns,
    jobAmount: Float64Array.of(1, 1, 1, 1, 9),
    jobWait: Float64Array.of(10, 30, -1, -1, 5),
    jobStarted: Float64Array.of(1, 1, 0, 0, 1),
    jobOutcome: Float64Array.of(0, 0, 2, 1, 0),
  };
  const [single, wide] = bySize({ ...data, columns });
  if (single === undefined || wide === undefined) throw new Error("there are two classes");
  expect([single.name, single.jobs, wide.name, wide.jobs]).toEqual([
    "up to 1 gpu",
    3,
    "above 4 gpu",
    1,
  ]);
  expect([9, 10, 29, 30].map((wait) => startedWithin(single, wait))).toEqual([
    0,
    1 / 3,
    1 / 3,
    2 / 3,
  ]);
  expect([50, 95].map((percent) => percentile(single.waits, percent))).toEqual([10, 30]);
});

test("rows with equal keys keep their order, whichever way they are sorted", () => {
  const rows = Uint32Array.of(0, 1, 2, 3);
  const numbers = [2, 1, 2, 3];
  const texts = ["b", "a", "b", "c"];
  for (const key of [(row: number) => numbers[row] ?? 0, (row: number) => texts[row] ?? ""]) {
    expect([...sortRows(rows, key, 1)]).toEqual([1, 0, 2, 3]);
    expect([...sortRows(rows, key, -1)]).toEqual([3, 0, 2, 1]);
  }
});

test("shared GPUs are shown as whole devices", () => {
  const { head } = aPage(1, []);
  expect(renderQuantity(head, 4000)).toBe("4,000");
  expect(renderQuantity({ ...head, unit: 1000 }, 1_250_500)).toBe("1,250.5");
});

test.each([
  [400 / 401, "99.8 %", "99.8 %"],
  [0.99999, ">99.9 %", ">99.9 %"],
  [0.00001, "<0.1 %", "<0.1 %"],
  [0.002, "0.2 %", "0.2 %"],
  [1.003, "100.3 %", "100.3 %"],
  [0.7 + 0.2 + 0.1, "100 %", "100.0 %"],
])("only none is 0 and only all is 100 per cent: %d", (part, inPage, inText) => {
  expect([renderShare(part), renderPercent(part, 1)]).toEqual([inPage, inText]);
});
