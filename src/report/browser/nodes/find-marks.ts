import { bandsOf } from "./bands.js";
import { type Mark, markOf, rareMarks } from "./marks.js";
import { firstAt, type NodeBars, nodeOf } from "./node-bars.js";
import type { Viewport } from "./raster.js";

/** A mark on the timeline. */
export interface PlacedMark {
  readonly mark: Mark;
  readonly at: number;
  /** The node's index; the fraction is the height within its row. */
  readonly row: number;
}

/** A grid with at most one mark per cell, so that marks do not overlap. */
export interface Cells {
  readonly columns: number;
  readonly rows: number;
}

/** The marks in a viewport. Rare marks take precedence, and are the only ones when zoomed out. */
export function marksIn(
  bars: NodeBars,
  part: Viewport,
  cells: Cells,
  isClose: boolean,
): PlacedMark[] {
  const found = new Map<number, PlacedMark>();
  const across = cells.columns / (part.to - part.from);
  const down = cells.rows / (part.bottom - part.top);
  const addMark = (bar: number, node: number) => {
    const mark = markOf(bars.kind[bar] ?? 0);
    const at = bars.to[bar] ?? 0;
    const [top, bottom] = bandsOf(bars, bar)[0] ?? [0, 0];
    const row = node + (top + bottom) / 2;
    if (mark === undefined || at > part.to || at < part.from) return;
    if (row < part.top || row > part.bottom) return;
    // One notch stands for all placeholder replacements on a node.
    const line = mark === "takeover" ? node + 0.5 : row;
    const cell =
      Math.floor((at - part.from) * across) + Math.floor((line - part.top) * down) * cells.columns;
    if (rareMarks.has(mark) || !found.has(cell)) found.set(cell, { mark, at, row });
  };
  if (!isClose) for (const bar of bars.rare) addMark(bar, nodeOf(bars, bar));
  else {
    for (let node = Math.floor(part.top); node < Math.min(bars.nodes, part.bottom); node++) {
      const end = bars.starts[node + 1] ?? 0;
      for (let bar = firstAt(bars, node, part.from); bar < end; bar++) {
        if ((bars.from[bar] ?? 0) > part.to) break;
        addMark(bar, node);
      }
    }
  }
  return [...found.values()];
}
