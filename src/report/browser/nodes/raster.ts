import type { Palette } from "../colours.js";
import { firstAt, type NodeBars } from "./node-bars.js";

/** A pixel buffer. */
export interface Raster {
  readonly pixels: Uint32Array;
  readonly width: number;
  readonly height: number;
  /** The device pixel ratio. */
  readonly ratio: number;
}

/** The visible range of time and nodes. */
export interface Viewport {
  readonly from: number;
  readonly to: number;
  /** A node index, possibly fractional. */
  readonly top: number;
  readonly bottom: number;
}

/** The pixel rows that show one lane of one node. */
interface Strip {
  readonly node: number;
  readonly lane: number;
  readonly first: number;
  readonly end: number;
}

/**
 * Paints bars into a pixel buffer, because canvas calls are too slow for 100,000 rectangles. If
 * lanes outnumber pixel rows, each row shows the lane at its centre.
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
    raster.pixels.fill(palette.track, strip.first * width, strip.end * width);
    for (const { from, to } of bars.away.get(strip.node) ?? []) {
      dot(
        raster,
        strip,
        pixelAt(raster, viewport, from),
        pixelAt(raster, viewport, to),
        palette.away,
      );
    }
    paintStrip(raster, viewport, strip, bars, paint, palette);
  }
}

/** The height of a node's row and of the gap below it, in device pixels. */
export function rowOf({ height, ratio }: Pick<Raster, "height" | "ratio">, viewport: Viewport) {
  const row = height / (viewport.bottom - viewport.top);
  if (row >= 20 * ratio) return { row, gap: 3 * ratio };
  return { row, gap: row >= 5 * ratio ? ratio : 0 };
}

function stripsOf(raster: Raster, viewport: Viewport, { nodes, lanes }: NodeBars): Strip[] {
  const { row, gap } = rowOf(raster, viewport);
  const strips: Strip[] = [];
  let current: { node: number; lane: number; first: number; end: number } | undefined;
  for (let y = 0; y < raster.height; y++) {
    const at = viewport.top + (y + 0.5) / row;
    const node = Math.floor(at);
    const lane = Math.floor((((at - node) * row) / (row - gap)) * lanes);
    if (node >= nodes || lane >= lanes) continue;
    if (current?.node === node && current.lane === lane && current.end === y) {
      current.end = y + 1;
    } else {
      current = { node, lane, first: y, end: y + 1 };
      strips.push(current);
    }
  }
  return strips;
}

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
    // A running bar is at least one pixel wide. Wide bars end with a one-pixel gap.
    if (runsFrom >= (to[bar] ?? 0)) continue;
    const start = Math.max(paintedUntil, runningX);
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
    if (end - left > 16) pixels.fill(colour, start + left, start + end);
    else for (let x = left; x < end; x++) pixels[start + x] = colour;
  }
}

/** Dots without a background, so that an absent node does not look idle. */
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

/** Diagonal stripes. */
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
