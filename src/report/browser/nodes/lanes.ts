import type { NodeBars } from "./node-bars.js";

/** The most lanes for a node's capacity, and the most extra ones. Together they fill a bit mask. */
const maxLanes = 16;

type Bars = Pick<NodeBars, "starts" | "job" | "from" | "to" | "amount">;

/** The lanes for a node's capacity: one per device or core of the largest node, up to a limit. */
function countLanes(capacity: Float64Array): number {
  let maximum = capacity.reduce((a, b) => Math.max(a, b), 1);
  // Cores and shared GPUs are counted in thousandths.
  while (maximum > maxLanes && maximum % 1000 === 0) maximum /= 1000;
  return Math.min(maximum, maxLanes);
}

/**
 * Gives each bar lanes in proportion to its share of the node. It prefers the lanes of the same
 * job, so that a member follows its placeholder, then free lanes, then those free soonest. A bar
 * without the run's resource, such as a CPU job on a GPU node, gets an extra lane below those.
 */
export function assignLanes(
  bars: Bars,
  capacity: Float64Array,
): Pick<NodeBars, "taken" | "lanes" | "capacityLanes"> {
  const base = countLanes(capacity);
  const taken = new Uint32Array(bars.job.length);
  const lanes = new Uint8Array(capacity.length).fill(base);
  const capacityLanes = Uint8Array.from(capacity, (amount) => (amount > 0 ? base : 0));
  const freeAt = new Float64Array(2 * maxLanes);
  const lastJob = new Int32Array(2 * maxLanes);
  for (const [node, extra] of capacityLanes.entries()) {
    freeAt.fill(0);
    lastJob.fill(-1);
    const each = Math.max(1, capacity[node] ?? 1) / base;
    const [sized, unsized] = [freeAt.subarray(0, base), freeAt.subarray(extra, extra + maxLanes)];
    for (let bar = bars.starts[node] ?? 0; bar < (bars.starts[node + 1] ?? 0); bar++) {
      const [amount, job] = [bars.amount[bar] ?? 0, bars.job[bar] ?? 0];
      const count = Math.min(Math.max(Math.round(amount / each), 1), base);
      const first = amount > 0 ? 0 : extra;
      const isOwn = (lane: number): boolean => lastJob[first + lane] === job;
      const own = pick(amount > 0 ? sized : unsized, bars.from[bar] ?? 0, count, isOwn) << first;
      const end = 32 - Math.clz32(own);
      taken[bar] = own;
      lanes[node] = Math.max(lanes[node] ?? 0, end);
      for (let lane = first; lane < end; lane++) {
        if (((own >>> lane) & 1) === 0) continue;
        freeAt[lane] = Math.max(freeAt[lane] ?? 0, bars.to[bar] ?? 0);
        lastJob[lane] = job;
      }
    }
  }
  return { taken, lanes, capacityLanes };
}

function pick(
  freeAt: Float64Array,
  now: number,
  count: number,
  isOwn: (lane: number) => boolean,
): number {
  let picked = 0;
  let left = count;
  const take = (lane: number) => {
    if (left === 0 || ((picked >>> lane) & 1) === 1) return;
    picked |= 1 << lane;
    left -= 1;
  };
  const isFree = (lane: number) => (freeAt[lane] ?? 0) <= now;
  for (let lane = 0; lane < freeAt.length; lane++) if (isFree(lane) && isOwn(lane)) take(lane);
  for (let lane = 0; lane < freeAt.length; lane++) if (isFree(lane)) take(lane);
  while (left > 0) take(soonest(freeAt, picked));
  return picked;
}

function soonest(freeAt: Float64Array, picked: number): number {
  let best = -1;
  for (let lane = 0; lane < freeAt.length; lane++) {
    if (((picked >>> lane) & 1) === 1) continue;
    if (best < 0 || (freeAt[lane] ?? 0) < (freeAt[best] ?? 0)) best = lane;
  }
  return best;
}
