import type uPlot from "uplot";
import { barsOfJob, firstAt, type NodeBars, nodeOf } from "./node-bars.js";
import { rowOf, type Viewport } from "./raster.js";

/**
 * The latest bar at a point.
 *
 * @param row  the node's index; the fraction selects the lane
 * @param slack  the tolerance in time
 * @param filled  the part of a row that its lanes fill, above the gap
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
  const lanes = bars.lanes[node] ?? 1;
  const lane = Math.min(lanes - 1, Math.floor(((row - node) / filled) * lanes));
  let near: number | undefined;
  let hit: number | undefined;
  for (let bar = firstAt(bars, node, at - slack); bar < (bars.starts[node + 1] ?? 0); bar++) {
    const from = bars.from[bar] ?? 0;
    if (from > at + slack) break;
    if ((((bars.taken[bar] ?? 0) >>> lane) & 1) === 0 || (bars.to[bar] ?? 0) < at - slack) continue;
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
    const lanes = bars.lanes[node] ?? 1;
    const height = (row - gap) / lanes;
    for (const [first, count] of runsOf(bars.taken[bar] ?? 0, lanes)) {
      const top = place.top + (node - part.top) * row + first * height;
      context.rect(left, top, width, Math.max(1, count * height));
    }
  }
  context.stroke();
}

/** Merges adjacent lanes into ranges. */
function runsOf(taken: number, lanes: number): [first: number, count: number][] {
  const runs: [number, number][] = [];
  for (let lane = 0; lane < lanes; lane++) {
    if (((taken >>> lane) & 1) === 0) continue;
    const last = runs.at(-1);
    if (last !== undefined && last[0] + last[1] === lane) last[1] += 1;
    else runs.push([lane, 1]);
  }
  return runs;
}
