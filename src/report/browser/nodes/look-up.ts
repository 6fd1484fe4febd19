import type uPlot from "uplot";
import { bandsOf } from "./bands.js";
import { barsOfJob, firstAt, type NodeBars, nodeOf } from "./node-bars.js";
import { rowOf, type Viewport } from "./raster.js";

/**
 * The latest bar at a point.
 *
 * @param row  the node's index; the fraction is the height within its row
 * @param slack  the tolerance in time
 * @param filled  the part of a row that its bars can fill, above the gap
 */
export function barAt(
  bars: NodeBars,
  row: number,
  at: number,
  slack: number,
  filled = 1,
): number | undefined {
  const node = Math.floor(row);
  if (node < 0 || node >= bars.nodes) return undefined;
  const y = Math.min(1, (row - node) / filled);
  let near: number | undefined;
  let hit: number | undefined;
  for (let bar = firstAt(bars, node, at - slack); bar < (bars.starts[node + 1] ?? 0); bar++) {
    const from = bars.from[bar] ?? 0;
    if (from > at + slack) break;
    if ((bars.to[bar] ?? 0) < at - slack) continue;
    if (!bandsOf(bars, bar).some(([top, bottom]) => top <= y && y <= bottom)) continue;
    near = bar;
    if (from <= at && at <= (bars.to[bar] ?? 0)) hit = bar;
  }
  return hit ?? near;
}

/** Outlines the visible bars of a job. Clips the context to `place`. */
export function outlineJob(
  context: CanvasRenderingContext2D,
  place: uPlot.BBox,
  part: Viewport,
  bars: NodeBars,
  job: number,
): void {
  const across = place.width / (part.to - part.from);
  const { row, gap } = rowOf({ height: place.height, ratio: devicePixelRatio }, part);
  context.beginPath();
  context.rect(place.left, place.top, place.width, place.height);
  context.clip();
  context.beginPath();
  for (const bar of barsOfJob(bars, job)) {
    const [node, from] = [nodeOf(bars, bar), bars.from[bar] ?? 0];
    const left = place.left + (from - part.from) * across;
    const width = Math.max(2, ((bars.to[bar] ?? 0) - from) * across);
    for (const [top, bottom] of bandsOf(bars, bar)) {
      const y = place.top + (node - part.top) * row + top * (row - gap);
      context.rect(left, y, width, Math.max(1, (bottom - top) * (row - gap)));
    }
  }
  context.stroke();
}
