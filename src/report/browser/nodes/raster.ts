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
  part: Viewport,
  bars: NodeBars,
  paint: Uint8Array,
  palette: Palette,
): void {
  raster.pixels.fill(0);
  for (const strip of stripsOf(raster, part, bars)) {
    const { width } = raster;
    raster.pixels.fill(palette.track, strip.first * width, strip.end * width);
    for (const { from, to } of bars.away.get(strip.node) ?? []) {
      dot(raster, strip, pixelAt(raster, part, from), pixelAt(raster, part, to), palette.away);
    }
    paintStrip(raster, part, strip, bars, paint, palette);
  }
}

/** The height of a node's row and of the gap below it, in device pixels. */
export function rowOf({ height, ratio }: Pick<Raster, "height" | "ratio">, part: Viewport) {
  const row = height / (part.bottom - part.top);
  const gap = row >= 20 * ratio ? 3 * ratio : row >= 5 * ratio ? ratio : 0;
  return { row, gap };
}

function stripsOf(raster: Raster, part: Viewport, { nodes, lanes }: NodeBars): Strip[] {
  const { row, gap } = rowOf(raster, part);
  const strips: Strip[] = [];
  let open: { node: number; lane: number; first: number; end: number } | undefined;
  for (let line = 0; line < raster.height; line++) {
    const at = part.top + (line + 0.5) / row;
    const node = Math.floor(at);
    const lane = Math.floor((((at - node) * row) / (row - gap)) * lanes);
    if (node >= nodes || lane >= lanes) continue;
    if (open?.node === node && open.lane === lane && open.end === line) {
      open.end = line + 1;
    } else {
      open = { node, lane, first: line, end: line + 1 };
      strips.push(open);
    }
  }
  return strips;
}

function paintStrip(
  raster: Raster,
  part: Viewport,
  strip: Strip,
  bars: NodeBars,
  paint: Uint8Array,
  { solid, faint }: Palette,
): void {
  const { from, worksFrom, to, taken, job } = bars;
  const place = (instant: number) => pixelAt(raster, part, instant);
  const end = bars.starts[strip.node + 1] ?? 0;
  let painted = 0;
  for (let bar = firstAt(bars, strip.node, part.from); bar < end; bar++) {
    const begins = from[bar] ?? 0;
    if (begins > part.to) break;
    if ((((taken[bar] ?? 0) >>> strip.lane) & 1) === 0) continue;
    const right = place(to[bar] ?? 0);
    if (right < painted) continue;
    const works = worksFrom[bar] ?? 0;
    const middle = place(works);
    const colour = paint[job[bar] ?? 0] ?? 0;
    const left = Math.max(painted, place(begins));
    if (middle > left) stripe(raster, strip, left, middle, solid[colour] ?? 0, faint[colour] ?? 0);
    painted = Math.max(painted, middle);
    // A running bar is at least one pixel wide. Wide bars end with a one-pixel gap.
    if (works >= (to[bar] ?? 0)) continue;
    const start = Math.max(painted, middle);
    const stop = right - start > 4 * raster.ratio ? right - 1 : Math.max(right, middle + 1);
    fill(raster, strip, start, stop, solid[colour] ?? 0);
    painted = Math.max(painted, right, stop);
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
  for (let line = strip.first; line < strip.end; line++) {
    const start = line * width;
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
  for (let line = strip.first; line < strip.end; line++) {
    const start = line * width;
    pixels.fill(0, start + left, start + right);
    if (line % period >= size) continue;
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
  const dense = Math.round(2 * ratio);
  for (let line = strip.first; line < strip.end; line++) {
    const start = line * width;
    for (let x = left; x < right; x++) {
      pixels[start + x] = (x + line) % period < dense ? dark : light;
    }
  }
}
