import { bisect } from "../../../core/base/bisect.js";
import type { Columns } from "../../page/page-data.js";
import { assignLanes, countLanes } from "./lanes.js";
import { rareBars } from "./marks.js";

/** A period during which a node was absent. */
interface Absence {
  readonly from: number;
  readonly to: number;
}

/** Allocations as bars, sorted by node and then by start time. */
export interface NodeBars {
  readonly nodes: number;
  /** The index of each node's first bar, followed by the number of bars. */
  readonly starts: Uint32Array;
  readonly job: Int32Array;
  /** The first bar of each job, and for each bar the next of its job; -1 if there is none. */
  readonly firstOfJob: Int32Array;
  readonly nextOfJob: Int32Array;
  readonly from: Float64Array;
  /** When the allocation started running. */
  readonly worksFrom: Float64Array;
  readonly to: Float64Array;
  /** The running maximum of `to` within a node, for binary search. */
  readonly reach: Float64Array;
  readonly members: Uint32Array;
  readonly amount: Float64Array;
  readonly kind: Uint8Array;
  /** The lanes per node. `taken` holds each bar's lane bit mask. */
  readonly lanes: number;
  readonly taken: Uint32Array;
  /** The bars that were evicted, lost or failed. */
  readonly rare: Uint32Array;
  /** The absences of the nodes that have any. */
  readonly away: ReadonlyMap<number, readonly Absence[]>;
}

/** Sorts the bars of a page for drawing. */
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
  const lanes = countLanes(nodeCapacity);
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
    lanes,
    taken: assignLanes({ starts, job, from, to, amount, lanes }, nodeCapacity),
    rare: rareBars(kind),
    away: absences(columns),
  };
}

function linkByJob(job: Int32Array, jobs: number): Pick<NodeBars, "firstOfJob" | "nextOfJob"> {
  const firstOfJob = new Int32Array(jobs).fill(-1);
  const nextOfJob = new Int32Array(job.length);
  for (let bar = job.length - 1; bar >= 0; bar--) {
    nextOfJob[bar] = firstOfJob[job[bar] ?? 0] ?? -1;
    firstOfJob[job[bar] ?? 0] = bar;
  }
  return { firstOfJob, nextOfJob };
}

/** The bars of a job, in the order of their nodes. */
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

/** The first bar of a node that may extend to a given time. */
export function firstAt({ starts, reach }: NodeBars, node: number, instant: number): number {
  return bisect(starts[node] ?? 0, starts[node + 1] ?? 0, (i) => (reach[i] ?? 0) < instant);
}

/** The node of a bar. */
export function nodeOf({ starts }: NodeBars, bar: number): number {
  return bisect(1, starts.length - 1, (i) => (starts[i] ?? 0) <= bar) - 1;
}

/** Copies a column into `target` in the given order. */
function gather<Numbers extends Float64Array | Int32Array | Uint32Array | Uint8Array>(
  target: Numbers,
  column: Float64Array,
  order: Uint32Array,
): Numbers {
  for (let i = 0; i < order.length; i++) target[i] = column[order[i] ?? 0] ?? 0;
  return target;
}

/** A counting sort by node, then a sort by time within each node. */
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
