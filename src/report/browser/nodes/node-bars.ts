// Prepares the data of the node timeline, which has one row per node and one bar per allocation. A
// run can have millions of bars, so a bar is no object, but an index into parallel typed arrays:
// bar 7 lasts from `from[7]` to `to[7]`. Nodes and jobs are indices too. Times are in ms since the
// start of the run.
//
// The page stores bars in the order of their release. `nodeBars` sorts them by node and then by
// start time, and adds indexes so that the chart need not scan all bars:
// - `starts` finds the bars of a node. With [0, 2, 2, 5], node 0 has the bars 0 and 1, node 1 has
//   none, and node 2 has the bars 2 to 4.
// - `reach` finds a node's first visible bar. Bars overlap, so their ends are not sorted. If they
//   end at 50, 20 and 70, `reach` is 50, 50 and 70, which allows a binary search.
//
// The jobs that share a node appear above each other, in the bands that `bands.ts` assigns.

import { bisect } from "../../../core/base/bisect.js";
import type { Columns } from "../../page/page-data.js";
import { assignBands } from "./bands.js";
import { rareBars } from "./marks.js";

/** A period during which a node was not in the cluster. `to` is Infinity if it never returned. */
interface Absence {
  readonly from: number;
  readonly to: number;
}

/** The bars of the node timeline. */
export interface NodeBars {
  /** The number of nodes. */
  readonly nodes: number;
  /** The index of each node's first bar, followed by the number of bars. */
  readonly starts: Uint32Array;
  /** The index of each bar's job. */
  readonly job: Int32Array;
  /** The first bar of each job; -1 if the job has none. */
  readonly firstOfJob: Int32Array;
  /** For each bar, the next bar of the same job; -1 after the last. */
  readonly nextOfJob: Int32Array;
  /** When each bar's pods were placed on the node. */
  readonly from: Float64Array;
  /** When they started running, after any wait for their gang. It equals `to` if they never ran. */
  readonly worksFrom: Float64Array;
  /** When they left the node. */
  readonly to: Float64Array;
  /** For each bar, the latest `to` among it and the earlier bars of its node. */
  readonly reach: Float64Array;
  /** The number of pods in each bar. Pods of one job with equal times on a node share a bar. */
  readonly members: Uint32Array;
  /** The total size of each bar's pods, in the resource that the run measures. */
  readonly amount: Float64Array;
  /** The kind of each bar, as `kindOf` in page-data.ts encodes it. */
  readonly kind: Uint8Array;
  /** The top and the bottom of each band in turn, as fractions of a row. Read it with `bandsOf`. */
  readonly bands: Float64Array;
  /** The index of each bar's first entry in `bands`, followed by the number of entries. */
  readonly firstBand: Uint32Array;
  /** The fraction of each node's row, from its top, that stands for its capacity. */
  readonly capacityShare: Float64Array;
  /** The most bands that lie above each other on any node. */
  readonly mostStacked: number;
  /** The bars that have one of the `rareMarks`. */
  readonly rare: Uint32Array;
  /** By node. */
  readonly away: ReadonlyMap<number, readonly Absence[]>;
}

/** Prepares a page's bars for drawing. */
export function nodeBars(columns: Columns): NodeBars {
  const { barFrom, barIdle, barLasts, barNode, nodeCapacity } = columns;
  const { starts, order } = sortByNode(barNode, barFrom, nodeCapacity.length);
  const sorted = (column: Float64Array) => gather(new Float64Array(order.length), column, order);
  const from = sorted(barFrom);
  const idle = sorted(barIdle);
  const lasts = sorted(barLasts);
  const amount = sorted(columns.barAmount);
  const job = gather(new Int32Array(order.length), columns.barJob, order);
  const to = from.map((at, bar) => at + (lasts[bar] ?? 0));
  const kind = gather(new Uint8Array(order.length), columns.barKind, order);
  return {
    nodes: nodeCapacity.length,
    starts,
    job,
    ...linkByJob(job, columns.jobQueue.length),
    from,
    worksFrom: from.map((at, bar) => at + (idle[bar] ?? 0)),
    to,
    reach: reachOf(starts, to),
    members: gather(new Uint32Array(order.length), columns.barMembers, order),
    amount,
    kind,
    ...assignBands({ starts, job, from, to, amount }, nodeCapacity),
    rare: rareBars(kind),
    away: absences(columns),
  };
}

/** Builds a linked list of each job's bars. It goes backwards, so that each list is ascending. */
function linkByJob(job: Int32Array, jobs: number): Pick<NodeBars, "firstOfJob" | "nextOfJob"> {
  const firstOfJob = new Int32Array(jobs).fill(-1);
  const nextOfJob = new Int32Array(job.length);
  for (let bar = job.length - 1; bar >= 0; bar--) {
    nextOfJob[bar] = firstOfJob[job[bar] ?? 0] ?? -1;
    firstOfJob[job[bar] ?? 0] = bar;
  }
  return { firstOfJob, nextOfJob };
}

/** Lists the bars of a job, in the order of their nodes. The list is empty for undefined. */
export function barsOfJob({ firstOfJob, nextOfJob }: NodeBars, job: number | undefined): number[] {
  const found: number[] = [];
  for (let bar = firstOfJob[job ?? -1] ?? -1; bar >= 0; bar = nextOfJob[bar] ?? -1) found.push(bar);
  return found;
}

function absences({ awayNode, awayFrom, awayLasts }: Columns): NodeBars["away"] {
  const away = new Map<number, Absence[]>();
  for (const [i, node] of awayNode.entries()) {
    const from = awayFrom[i] ?? 0;
    const lasts = awayLasts[i] ?? 0;
    const own = away.get(node) ?? [];
    away.set(node, own);
    own.push({ from, to: lasts < 0 ? Number.POSITIVE_INFINITY : from + lasts });
  }
  return away;
}

/**
 * Finds the first bar of a node that ends at or after `instant`. If there is none, it returns the
 * index after the node's last bar.
 */
export function firstAt({ starts, reach }: NodeBars, node: number, instant: number): number {
  return bisect(starts[node] ?? 0, starts[node + 1] ?? 0, (i) => (reach[i] ?? 0) < instant);
}

/** Finds the node of a bar. */
export function nodeOf({ starts }: NodeBars, bar: number): number {
  return bisect(1, starts.length - 1, (i) => (starts[i] ?? 0) <= bar) - 1;
}

function gather<Numbers extends Float64Array | Int32Array | Uint32Array | Uint8Array>(
  target: Numbers,
  column: Float64Array,
  order: Uint32Array,
): Numbers {
  for (let i = 0; i < order.length; i++) target[i] = column[order[i] ?? 0] ?? 0;
  return target;
}

/**
 * Sorts bars by node, with a counting sort, and then by start time within each node. Returns
 * `starts`, and `order`, which has the original index of the bar at each sorted position.
 */
function sortByNode(node: Float64Array, from: Float64Array, nodes: number) {
  const starts = new Uint32Array(nodes + 1);
  for (const each of node) starts[each + 1] = (starts[each + 1] ?? 0) + 1;
  for (let i = 1; i <= nodes; i++) starts[i] = (starts[i] ?? 0) + (starts[i - 1] ?? 0);
  const next = starts.slice();
  const order = new Uint32Array(node.length);
  for (let bar = 0; bar < node.length; bar++) {
    const own = node[bar] ?? 0;
    const at = next[own] ?? 0;
    order[at] = bar;
    next[own] = at + 1;
  }
  const earlier = (a: number, b: number) => (from[a] ?? 0) - (from[b] ?? 0) || a - b;
  for (let i = 0; i < nodes; i++) order.subarray(starts[i], starts[i + 1]).sort(earlier);
  return { starts, order };
}

function reachOf(starts: Uint32Array, to: Float64Array): Float64Array {
  const reach = to.slice();
  for (let node = 0; node + 1 < starts.length; node++) {
    let latest = 0;
    for (let bar = starts[node] ?? 0; bar < (starts[node + 1] ?? 0); bar++) {
      latest = Math.max(latest, to[bar] ?? 0);
      reach[bar] = latest;
    }
  }
  return reach;
}
