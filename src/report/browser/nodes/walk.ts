import { firstAt, type NodeBars, nodeOf } from "./node-bars.js";

/** The next bar in the direction of an arrow key, if any. */
export function stepFrom(bars: NodeBars, bar: number, key: string): number | undefined {
  const node = nodeOf(bars, bar);
  switch (key) {
    case "ArrowLeft":
      return bar > (bars.starts[node] ?? 0) ? bar - 1 : undefined;
    case "ArrowRight":
      return bar + 1 < (bars.starts[node + 1] ?? 0) ? bar + 1 : undefined;
    case "ArrowUp":
      return nearestOn(bars, node, -1, bars.from[bar] ?? 0);
    case "ArrowDown":
      return nearestOn(bars, node, 1, bars.from[bar] ?? 0);
    default:
      return undefined;
  }
}

/** The first visible bar from the top. */
export function firstVisible(bars: NodeBars, top: number, from: number): number | undefined {
  return nearestOn(bars, Math.ceil(top) - 1, 1, from);
}

/** The closest bar on the next non-empty node in a direction. */
function nearestOn(
  bars: NodeBars,
  node: number,
  direction: 1 | -1,
  at: number,
): number | undefined {
  for (let next = node + direction; next >= 0 && next < bars.nodes; next += direction) {
    const [start, end] = [bars.starts[next] ?? 0, bars.starts[next + 1] ?? 0];
    if (start < end) return Math.min(firstAt(bars, next, at), end - 1);
  }
  return undefined;
}
