// Paints the bars of the node timeline straight into a pixel buffer, because canvas calls are too
// slow for 100,000 rectangles. A bar is striped while its pods are allocated but idle, and solid
// while they run.
//
// A pixel line shows the band at its centre. So if bands outnumber lines, some are skipped.
//
// Coordinates are in device pixels, and a range includes its start but not its end.

import type { Palette } from "../colours.js";
import { bandsOf } from "./bands.js";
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

/** Some adjacent pixel lines. `first` and `end` are y coordinates. */
interface Strip {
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
  const { row, gap } = rowOf(raster, viewport);
  // For each line, the x up to which earlier bars have painted it.
  const paintedUntil = new Int32Array(raster.height);
  for (let node = Math.floor(viewport.top); node < Math.min(bars.nodes, viewport.bottom); node++) {
    // The first line whose centre is at or below this fraction of the node's row.
    const lineAt = (part: number): number => {
      const y = Math.ceil((node - viewport.top) * row + part * (row - gap) - 0.5);
      return Math.min(raster.height, Math.max(0, y));
    };
    const whole = { first: lineAt(0), end: lineAt(1) };
    if (whole.first === whole.end) continue;
    // The rest of the row has no background, because it would look like free capacity.
    const track = { ...whole, end: lineAt(bars.capacityShare[node] ?? 1) };
    fill(raster, track, 0, raster.width, palette.track);
    for (const { from, to } of bars.away.get(node) ?? [])
      dot(
        raster,
        whole,
        pixelAt(raster, viewport, from),
        pixelAt(raster, viewport, to),
        palette.away,
      );
    for (let bar = firstAt(bars, node, viewport.from); bar < (bars.starts[node + 1] ?? 0); bar++) {
      if ((bars.from[bar] ?? 0) > viewport.to) break;
      const colour = paint[bars.job[bar] ?? 0] ?? 0;
      for (const [top, bottom] of bandsOf(bars, bar)) {
        const [first, end] = [lineAt(top), lineAt(bottom)];
        const left = paintedUntil[first] ?? 0;
        if (first === end || pixelAt(raster, viewport, bars.to[bar] ?? 0) < left) continue;
        // A band that is higher than 4 CSS pixels ends one line early, which separates it from the
        // next.
        const strip = { first, end: end - first > 4 * raster.ratio ? end - 1 : end, left, colour };
        paintedUntil.fill(paintBand(raster, viewport, strip, bars, bar, palette), first, end);
      }
    }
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

/**
 * Paints one band of a bar, and returns the x up to which its lines are then painted.
 *
 * @param strip  `left` is where earlier bars end. So if many short bars share a pixel, the first shows
 */
function paintBand(
  raster: Raster,
  viewport: Viewport,
  strip: Strip & { readonly left: number; readonly colour: number },
  { from, worksFrom, to }: NodeBars,
  bar: number,
  palette: Palette,
): number {
  const [solid = 0, faint = 0] = [palette.solid[strip.colour], palette.faint[strip.colour]];
  const right = pixelAt(raster, viewport, to[bar] ?? 0);
  const runsFrom = worksFrom[bar] ?? 0;
  const runningX = pixelAt(raster, viewport, runsFrom);
  const left = Math.max(strip.left, pixelAt(raster, viewport, from[bar] ?? 0));
  if (runningX > left) stripe(raster, strip, left, runningX, solid, faint);
  const start = Math.max(strip.left, runningX);
  // The pods never ran, as with a placeholder, so the bar has no solid part.
  if (runsFrom >= (to[bar] ?? 0)) return start;
  // A solid part that is wider than 4 CSS pixels ends one pixel early, which separates it from the
  // next bar. A narrower one gets at least one pixel, unless an earlier bar has painted that.
  const stop = right - start > 4 * raster.ratio ? right - 1 : Math.max(right, runningX + 1);
  fill(raster, strip, start, stop, solid);
  return Math.max(right, stop);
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
