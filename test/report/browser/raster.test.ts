import { expect, test } from "vitest";
import { nodeBars } from "../../../src/report/browser/nodes/node-bars.js";
import { paintBars, type Viewport } from "../../../src/report/browser/nodes/raster.js";
import { aPage, type Bar } from "./a-page.js";

const palette = { solid: Uint32Array.of(1, 2), faint: Uint32Array.of(8, 9), track: 5, away: 3 };

/** The lines of an image, a digit a pixel. */
function paint(nodes: number, bars: readonly Bar[], part: Viewport, width: number, height: number) {
  const pixels = new Uint32Array(width * height);
  const raster = { pixels, width, height, ratio: 1 };
  paintBars(raster, part, nodeBars(aPage(nodes, bars).columns), Uint8Array.of(0, 1), palette);
  return Array.from({ length: height }, (_, line) =>
    pixels.subarray(line * width, (line + 1) * width).join(""),
  );
}

const part = { from: 0, to: 100, top: 0, bottom: 1 };

test("a bar fills its band for as long as it lasted", () => {
  const bars = [
    { job: 0, from: 20, to: 50, amount: 2 },
    { job: 1, from: 30, to: 40, amount: 1 },
  ];
  expect(paint(1, bars, part, 10, 4)).toEqual([
    "5511155555",
    "5511155555",
    "5552555555",
    "5555555555",
  ]);
});

test("high bars have a line between them", () => {
  const bars = [0, 0].map((job) => ({ job, from: 0, to: 100, amount: 2 }));
  expect(paint(1, bars, part, 1, 11).join("")).toBe("11115111150");
});

test("idle allocations are striped", () => {
  const held = paint(1, [{ job: 0, from: 0, to: 100, idle: 60, amount: 4 }], part, 10, 4);
  expect(held[0]).toBe("1188881111");
  expect(held[1]).toBe("1888811111");
});

test("a very short bar is still visible", () => {
  expect(paint(1, [{ job: 0, from: 50, to: 51, amount: 4 }], part, 10, 1)).toEqual(["5555515555"]);
});

test("with more nodes than pixel rows, each row shows one node", () => {
  const bars = [0, 1, 2, 3].map((node) => ({ job: node % 2, node, from: 0, to: 100, amount: 4 }));
  expect(paint(4, bars, { ...part, bottom: 4 }, 4, 2)).toEqual(["2222", "2222"]);
});

test("an absent node is dotted until it returns", () => {
  const away = [
    { node: 0, from: 10, lasts: 40 },
    { node: 0, from: 80, lasts: -1 },
  ];
  const raster = { pixels: new Uint32Array(10), width: 10, height: 1, ratio: 1 };
  const bars = nodeBars(aPage(1, [{ job: 0, from: 50, to: 80, amount: 4 }], away).columns);
  paintBars(raster, part, bars, Uint8Array.of(0), palette);
  expect(raster.pixels.join("")).toBe("5000311130");
});
