// Stacks the bars of a node, so that none covers another. A bar is as high as its share of the
// node's capacity: a quarter of a GPU on a node with 4 gets a sixteenth of the row. It takes one
// horizontal *band* of the row, or several if no gap is high enough for it.

import type { NodeBars } from "./node-bars.js";

type Bars = Pick<NodeBars, "starts" | "job" | "from" | "to" | "amount">;
type Layout = Pick<NodeBars, "bands" | "firstBand" | "capacityShare" | "mostStacked">;

/** A vertical range, which includes its top but not its bottom. */
export type Band = readonly [top: number, bottom: number];

/** A bar without the run's resource is as high as one of this many equal bars, or lower. */
const unsizedPerNode = 8;

/**
 * Gives each bar its bands. Bars without the run's resource, such as CPU jobs on a GPU node, are
 * stacked below the node's capacity, and together take at most half of the row.
 */
export function assignBands(bars: Bars, capacities: Float64Array): Layout {
  const bands: number[] = [];
  const firstBand = new Uint32Array(bars.job.length + 1);
  let mostStacked = 1;
  const capacityShare = capacities.map((capacity, node) => {
    const [sized, unsized] = [new Stack(capacity), new Stack(0)];
    const [first = 0, end = 0] = bars.starts.subarray(node);
    const own: Band[][] = [];
    for (let bar = first; bar < end; bar++) {
      const amount = bars.amount[bar] ?? 0;
      const stack = amount > 0 ? sized : unsized;
      own.push(stack.add(amount || 1, bars.job[bar] ?? 0, bars.from[bar] ?? 0, bars.to[bar] ?? 0));
    }
    mostStacked = Math.max(mostStacked, sized.most + unsized.most);
    // From here on, the height of all sized bars is the unit.
    const [offset, perUnit] = [Math.sign(sized.height), Math.max(unsized.height, unsizedPerNode)];
    const row = offset === 0 ? 1 : 1 + unsized.height / perUnit;
    own.forEach((taken, i) => {
      const isSized = (bars.amount[first + i] ?? 0) > 0;
      for (const band of taken)
        for (const y of band) bands.push((isSized ? y / sized.height : offset + y / perUnit) / row);
      firstBand[first + i + 1] = bands.length;
    });
    return (capacity / sized.height || 1) / row;
  });
  return { bands: Float64Array.from(bands), firstBand, capacityShare, mostStacked };
}

/** Lists the bands of a bar from the top, as fractions of its node's row. */
export function bandsOf({ bands, firstBand }: Layout, bar: number): Band[] {
  const found: Band[] = [];
  for (let i = firstBand[bar] ?? 0; i < (firstBand[bar + 1] ?? 0); i += 2)
    found.push([bands[i] ?? 0, bands[i + 1] ?? 0]);
  return found;
}

/** The bands that are in use on one node, in units of the resource. */
class Stack {
  /** The most bands that were in use at once. */
  most = 0;
  /** Sorted from the top. */
  private used: Readonly<Record<"top" | "bottom" | "until", number>>[] = [];
  private readonly lastTops = new Map<number, number>();

  /** @param height  the node's capacity. It grows if the bars need more */
  constructor(public height: number) {}

  /**
   * Places a bar, which must not start before an earlier one. It prefers the last place of its job,
   * so that a member follows its placeholder, then one gap, and then the gaps from the top.
   */
  add(amount: number, job: number, from: number, until: number): Band[] {
    const used = this.used.filter((it) => it.until > from);
    this.used = used;
    const start = this.findStart(amount, this.lastTops.get(job) ?? -1);
    this.lastTops.set(job, start);
    const taken: Band[] = [];
    for (let i = 0, left = amount; left > 0 && i <= used.length; i++) {
      const top = Math.max(this.topOf(i), start);
      const size = Math.min(left, (used[i]?.top ?? Infinity) - top);
      if (size <= 0) continue;
      taken.push([top, top + size]);
      used.splice(i, 0, { top, bottom: top + size, until });
      this.height = Math.max(this.height, top + size);
      left -= size;
    }
    this.most = Math.max(this.most, used.length);
    return taken;
  }

  private findStart(amount: number, preferred: number): number {
    let first: number | undefined;
    for (let i = 0; i <= this.used.length; i++) {
      const lowest = (this.used[i]?.top ?? this.height) - amount;
      if (this.topOf(i) <= preferred && preferred <= lowest) return preferred;
      if (this.topOf(i) <= lowest) first ??= this.topOf(i);
    }
    return first ?? 0;
  }

  /** The top of the gap that precedes the used band with this index. */
  private topOf(gap: number): number {
    return gap === 0 ? 0 : (this.used[gap - 1]?.bottom ?? 0);
  }
}
