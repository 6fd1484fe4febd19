import { describe, expect, test } from "vitest";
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
const lanesOf = ({ taken }: NodeBars) => [...taken].map((lanes) => lanes.toString(2));

describe("the lanes of a node", () => {
  test("are divided among concurrent bars by size", () => {
    const bars = barsOf(1, [
      { job: 0, from: 0, to: 10, amount: 2 },
      { job: 1, from: 5, to: 15, amount: 1 },
      { job: 2, from: 10, to: 20, amount: 3 },
    ]);
    expect(lanesOf(bars)).toEqual(["11", "100", "1011"]);
  });

  test("stay with a job across placeholder replacement", () => {
    const bars = barsOf(1, [
      { job: 0, from: 0, to: 10 },
      { job: 1, from: 0, to: 10, placeholder: true },
      { job: 1, from: 10, to: 20 },
    ]);
    expect(lanesOf(bars)).toEqual(["1", "10", "10"]);
  });

  test("are added for bars without the run's resource, on their node only", () => {
    const bars = barsOf(2, [
      { job: 0, from: 0, to: 10, amount: 0 },
      { job: 1, from: 1, to: 20, amount: 4 },
      { job: 2, from: 5, to: 15, amount: 0 },
      { job: 3, from: 10, to: 20, amount: 0 },
    ]);
    expect(lanesOf(bars)).toEqual(["10000", "1111", "100000", "10000"]);
    expect([...bars.lanes]).toEqual([6, 4]);
  });

  test("never show such a bar over one with the resource, however many there are", () => {
    const many = Array.from({ length: 40 }, (_, i) => ({ job: i + 1, from: 1, to: 9, amount: 0 }));
    const { taken } = barsOf(1, [{ job: 0, from: 0, to: 10, amount: 4 }, ...many]);
    expect(taken.filter((lanes) => lanes & 0b1111)).toHaveLength(1);
  });

  test("are shared where there are too few", () => {
    const bars = barsOf(1, [
      { job: 0, from: 0, to: 10, amount: 4 },
      { job: 1, from: 5, to: 15, amount: 1 },
    ]);
    expect(lanesOf(bars)).toEqual(["1111", "1"]);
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
