import { describe, expect, test } from "vitest";
import { bandsOf } from "../../../src/report/browser/nodes/bands.js";
import { marksIn } from "../../../src/report/browser/nodes/find-marks.js";
import { barAt } from "../../../src/report/browser/nodes/look-up.js";
import {
  barsOfJob,
  firstAt,
  type NodeBars,
  nodeBars,
  nodeOf,
} from "../../../src/report/browser/nodes/node-bars.js";
import { firstVisible, stepFrom } from "../../../src/report/browser/nodes/walk.js";
import { aPage, type Bar } from "./a-page.js";

const barsOf = (nodes: number, bars: readonly Bar[]) => nodeBars(aPage(nodes, bars).columns);
/** The bands of each bar in quarters of the row, such as "0-1 3-4". */
const placesOf = (bars: NodeBars) =>
  Array.from(bars.job, (_, bar) =>
    bandsOf(bars, bar)
      .map((band) => band.map((y) => Number((4 * y).toFixed(2))).join("-"))
      .join(" "),
  );

describe("the row of a node", () => {
  test("is divided among concurrent bars by size", () => {
    const bars = barsOf(1, [
      { job: 0, from: 0, to: 10, amount: 2 },
      { job: 1, from: 5, to: 15, amount: 1 },
      { job: 2, from: 10, to: 20, amount: 3 },
    ]);
    expect(placesOf(bars)).toEqual(["0-2", "2-3", "0-2 3-4"]);
  });

  test("shows a part of a GPU as that part", () => {
    const bars = barsOf(1, [
      { job: 0, from: 0, to: 10, amount: 0.5 },
      { job: 1, from: 0, to: 10, amount: 0.25 },
    ]);
    expect(placesOf(bars)).toEqual(["0-0.5", "0.5-0.75"]);
    expect([0.1, 0.15, 0.2].map((row) => barAt(bars, row, 5, 0))).toEqual([0, 1, undefined]);
  });

  test("keeps a job's place across placeholder replacement", () => {
    const bars = barsOf(1, [
      { job: 0, from: 0, to: 10 },
      { job: 1, from: 0, to: 10, placeholder: true },
      { job: 1, from: 10, to: 20 },
    ]);
    expect(placesOf(bars)).toEqual(["0-1", "1-2", "1-2"]);
  });

  test("has bars without the run's resource below its capacity, on their node only", () => {
    const bars = barsOf(2, [
      { job: 0, from: 0, to: 10, amount: 0 },
      { job: 1, from: 1, to: 20, amount: 4 },
      { job: 2, from: 5, to: 15, amount: 0 },
      { job: 3, from: 10, to: 20, amount: 0 },
    ]);
    expect(placesOf(bars)).toEqual(["3.2-3.6", "0-3.2", "3.6-4", "3.2-3.6"]);
    expect([...bars.capacityShare]).toEqual([0.8, 1]);
  });

  test("has no bar that covers another, however many there are, even above its capacity", () => {
    const many = Array.from({ length: 300 }, (_, job) => {
      const from = (job * 37) % 101;
      return { job, from, to: from + 1 + ((job * 13) % 29), amount: [0, 0.125, 0.25, 1][job % 4] };
    });
    const bars = barsOf(1, many);
    for (let at = 0.5; at < 130; at++) {
      const running = many.map((_, bar) => bar).filter((i) => bars.from[i] < at && at < bars.to[i]);
      const bands = running.flatMap((bar) => bandsOf(bars, bar)).sort((a, b) => a[0] - b[0]);
      const edges = [0, ...bands.flat(), 1];
      expect(edges).toEqual(edges.toSorted((a, b) => a - b));
      expect(bands.filter(([top, bottom]) => top < bottom).length).toBeGreaterThanOrEqual(
        running.length,
      );
    }
  });
});

describe("bars by node", () => {
  const bars = barsOf(3, [
    { job: 0, node: 2, from: 50, to: 60 },
    { job: 1, node: 0, from: 20, to: 30 },
    { job: 1, node: 2, from: 0, to: 100 },
    { job: 2, node: 0, from: 0, to: 10, end: "evicted" },
  ]);

  test("are sorted by start time", () => {
    expect([...bars.starts]).toEqual([0, 2, 2, 4]);
    expect([...bars.job]).toEqual([2, 1, 1, 0]);
    expect([0, 1, 2, 3].map((bar) => nodeOf(bars, bar))).toEqual([0, 0, 2, 2]);
  });

  test("are found by time, long ones too", () => {
    expect(firstAt(bars, 0, 15)).toBe(1);
    expect(firstAt(bars, 2, 99)).toBe(2);
    expect(barAt(bars, 0.1, 25, 0)).toBe(1);
    expect(barAt(bars, 0.1, 35, 0)).toBeUndefined();
    expect(barAt(bars, 0.1, 35, 6)).toBe(1);
    expect(barAt(bars, 0.9, 25, 0)).toBeUndefined();
    expect(barsOfJob(bars, 1)).toEqual([1, 2]);
    expect(barsOfJob(bars, 7)).toEqual([]);
  });

  test("are reached by arrow keys, past nodes without any", () => {
    expect(firstVisible(bars, 0, 0)).toBe(0);
    expect(stepFrom(bars, 0, "ArrowRight")).toBe(1);
    expect(stepFrom(bars, 1, "ArrowRight")).toBeUndefined();
    expect(stepFrom(bars, 1, "ArrowDown")).toBe(2);
    expect(stepFrom(bars, 2, "ArrowUp")).toBe(0);
  });

  test("that were evicted are marked at every zoom level", () => {
    const part = { from: 0, to: 100, top: 0, bottom: 3 };
    const cells = { columns: 10, rows: 3 };
    for (const isClose of [false, true]) {
      expect(marksIn(bars, part, cells, isClose)).toEqual([
        { mark: "evicted", at: 10, row: 0.125 },
      ]);
    }
  });
});
