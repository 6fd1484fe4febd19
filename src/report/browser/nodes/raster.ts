// Paints the bars of the node timeline straight into a pixel buffer, because canvas calls are too
// slow for 100,000 rectangles. A bar is striped while its pods are allocated but idle, and solid
// while they run.
//
// The pixel lines that show one lane of one node are a strip. For example, a row of 35 pixels with
// 8 lanes has 8 strips of 4 lines, and a gap of 3 lines below them. If lanes outnumber lines, each
// line shows the lane at its centre, and the other lanes are skipped.
//
// Coordinates are in device pixels, and a range includes its start but not its end.

import type { Palette } from "../colours.js";
import { firstAt, type NodeBars } from "./node-bars.js";

/** A pixel buffer. */
export interface Raster {
  /** One RGBA value per pixel, line by line from the top. 0 is transparent. */
  readonly pixels: Uint32Array;
  readonly width: number;
  readonly height: number;
  /** The number of device pixels per CSS pixel. */
  readonly ratio: number;
}

/** The visible range of time, in ms, and of nodes. */
export interface Viewport {
  readonly from: number;
  readonly to: number;
  /** The top edge, in rows: 2.5 is the middle of the third node. `bottom` is the bottom edge. */
  readonly top: number;
  readonly bottom: number;
}

/** `first` and `end` are y coordinates. */
interface Strip {
  readonly node: number;
  readonly lane: number;
  readonly first: number;
  readonly end: number;
}

/**
 * Repaints the whole buffer.
 *
 * @param paint  the palette index of each job
 */
export function paintBars(
  raster: Raster,
  viewport: Viewport,
  bars: NodeBars,
  paint: Uint8Array,
  palette: Palette,
): void {
  raster.pixels.fill(0);
  for (const strip of stripsOf(raster, viewport, bars)) {
    const { width } = raster;
    // An empty extra lane has no background, because it would look like free capacity.
    if (strip.lane < (bars.capacityLanes[strip.node] || Infinity))
      raster.pixels.fill(palette.track, strip.first * width, strip.end * width);
    for (const { from, to } of bars.away.get(strip.node) ?? []) {
      const left = pixelAt(raster, viewport, from);
      dot(raster, strip, left, pixelAt(raster, viewport, to), palette.away);
    }
    paintStrip(raster, viewport, strip, bars, paint, palette);
  }
}

/** Returns the height of a node's row, and of the gap at its bottom, in device pixels. */
export function rowOf(
  { height, ratio }: Pick<Raster, "height" | "ratio">,
  viewport: Pick<Viewport, "top" | "bottom">,
) {
  const row = height / (viewport.bottom - viewport.top);
  if (row >= 20 * ratio) return { row, gap: 3 * ratio };
  return { row, gap: row >= 5 * ratio ? ratio : 0 };
}

/** Finds the node and lane at the centre of each pixel line, and joins equal neighbours. */
function stripsOf(raster: Raster, viewport: Viewport, { nodes, lanes }: NodeBars): Strip[] {
  const { row, gap } = rowOf(raster, viewport);
  const strips: Strip[] = [];
  let current: { node: number; lane: number; first: number; end: number } | undefined;
  for (let y = 0; y < raster.height; y++) {
    // The centre of this line, in rows.
    const at = viewport.top + (y + 0.5) / row;
    const node = Math.floor(at);
    const lane = Math.floor((((at - node) * row) / (row - gap)) * (lanes[node] ?? 0));
    // The line is below the last node, or in the gap between two rows.
    if (node >= nodes || lane >= (lanes[node] ?? 0)) continue;
    if (current?.node === node && current.lane === lane && current.end === y) {
      current.end = y + 1;
    } else {
      current = { node, lane, first: y, end: y + 1 };
      strips.push(current);
    }
  }
  return strips;
}

/**
 * Paints the visible bars that cover a strip's lane, in the order of their start. No pixel is
 * painted twice, so where many short bars share a pixel, the first one shows.
 */
function paintStrip(
  raster: Raster,
  viewport: Viewport,
  strip: Strip,
  bars: NodeBars,
  paint: Uint8Array,
  { solid, faint }: Palette,
): void {
  const { from, worksFrom, to, taken, job } = bars;
  const xOf = (instant: number) => pixelAt(raster, viewport, instant);
  const end = bars.starts[strip.node + 1] ?? 0;
  // The x up to which earlier bars have painted this strip.
  let paintedUntil = 0;
  for (let bar = firstAt(bars, strip.node, viewport.from); bar < end; bar++) {
    const begins = from[bar] ?? 0;
    if (begins > viewport.to) break;
    if ((((taken[bar] ?? 0) >>> strip.lane) & 1) === 0) continue;
    const right = xOf(to[bar] ?? 0);
    if (right < paintedUntil) continue;
    const runsFrom = worksFrom[bar] ?? 0;
    const runningX = xOf(runsFrom);
    const colour = paint[job[bar] ?? 0] ?? 0;
    const left = Math.max(paintedUntil, xOf(begins));
    if (runningX > left)
      stripe(raster, strip, left, runningX, solid[colour] ?? 0, faint[colour] ?? 0);
    paintedUntil = Math.max(paintedUntil, runningX);
    // The pods never ran, as with a placeholder, so the bar has no solid part.
    if (runsFrom >= (to[bar] ?? 0)) continue;
    const start = Math.max(paintedUntil, runningX);
    // A solid part that is wider than 4 CSS pixels ends one pixel early, which separates it from
    // the next bar. A narrower one gets at least one pixel, unless an earlier bar has painted that.
    const stop = right - start > 4 * raster.ratio ? right - 1 : Math.max(right, runningX + 1);
    fill(raster, strip, start, stop, solid[colour] ?? 0);
    paintedUntil = Math.max(paintedUntil, right, stop);
  }
}

function pixelAt({ width }: Raster, { from, to }: Viewport, instant: number): number {
  return Math.min(width, Math.max(0, Math.floor((instant - from) * (width / (to - from)))));
}

function fill(
  { pixels, width }: Raster,
  strip: Strip,
  left: number,
  right: number,
  colour: number,
): void {
  const end = Math.min(right, width);
  for (let y = strip.first; y < strip.end; y++) {
    const start = y * width;
    // Short runs are written in a loop, which avoids the overhead of a call.
    if (end - left > 16) pixels.fill(colour, start + left, start + end);
    else for (let x = left; x < end; x++) pixels[start + x] = colour;
  }
}

/**
 * Draws a grid of dots over the time in which a node was absent. It clears the background, so that
 * the node does not look idle.
 */
function dot(
  { pixels, width, ratio }: Raster,
  strip: Strip,
  left: number,
  right: number,
  colour: number,
): void {
  const period = Math.round(4 * ratio);
  const size = Math.round(ratio);
  for (let y = strip.first; y < strip.end; y++) {
    const start = y * width;
    pixels.fill(0, start + left, start + right);
    if (y % period >= size) continue;
    for (let x = left; x < right; x++) if (x % period < size) pixels[start + x] = colour;
  }
}

/** Fills a part of a strip with diagonal stripes. */
function stripe(
  { pixels, width, ratio }: Raster,
  strip: Strip,
  left: number,
  right: number,
  dark: number,
  light: number,
): void {
  const period = Math.round(6 * ratio);
  const darkWidth = Math.round(2 * ratio);
  for (let y = strip.first; y < strip.end; y++) {
    const start = y * width;
    for (let x = left; x < right; x++) {
      pixels[start + x] = (x + y) % period < darkWidth ? dark : light;
    }
  }
}
