// The search of `ganger size` for the smallest number of nodes that meets a target for the delays.
// A job's delay is its wait for the start plus any time that it loses later, as by evictions. Each
// trial is a simulation. Seed 1 runs the workload as it is, and further seeds shift its times
// slightly, to confirm that an answer is not due to chance.
//
// 1. With seed 1, the search doubles the cluster until the target is met, and then bisects.
// 2. It tries a few neighbours of that answer, because one more node can also lengthen waits.
// 3. It searches again with the mean over all seeds, in small steps from the first answer.
//
// For example, 48 nodes miss the target and 96 meet it. Bisection finds that 72, 60, 54 and 51 meet
// it, and that 50 does not. Step 2 adds 49 and 52. In step 3, 51 still meets the target and 50
// still misses it, so the answer is 51.

import type { Millis } from "../../core/base/time.js";
import { findMainCause, type MainCause } from "../../report/comparison/main-cause.js";
import type { Metrics } from "../../report/metrics/metrics.js";
import { sumOf } from "../../report/sums.js";
import type { Target } from "./arguments.js";

/** The sizes to search, and how to try one. */
export interface SizeRange {
  /** The number of nodes that the cluster has now. */
  readonly present: number;
  readonly least: number;
  readonly most: number;
  /** The most pods that any job has. A cluster with fewer nodes may be unable to run that job. */
  readonly widest: number;
  /**
   * Simulates a size with the seeds from 1 to `seeds`. It should keep its results, because the
   * search asks for the same run repeatedly.
   */
  measure(nodes: number, seeds: number): Promise<readonly Metrics[]>;
}

/** The outcome of one cluster size. Figures are means over the seeds. */
export interface Point {
  readonly nodes: number;
  readonly seeds: number;
  /** The target's statistic of the delays, for all jobs or for the worst queue. */
  readonly waitMs: Millis;
  /** The part of `waitMs` that arises after the first start, as by evictions. Absent: none. */
  readonly interruptedMs?: Millis;
  /** The worst queue, if the target applies to each. */
  readonly queue?: string;
  /** The number of jobs that were rejected or did not finish. */
  readonly undone: number;
  /** The queues of those jobs. */
  readonly undoneIn: readonly string[];
  /** What accounts for most of the waits, such as a full cluster. Undefined if no job waited. */
  readonly mainCause: MainCause | undefined;
}

/** The answer at one load, with the evidence for it. */
export interface Sizing {
  /** The smallest size that meets the target; null if none does. */
  readonly nodes: number | null;
  /** The sizes that were tried, ascending. */
  readonly curve: readonly (Point & { readonly meets: boolean })[];
  /** With seed 1: a size that meets the target, and a larger one that misses it. */
  readonly notMonotonic?: { readonly meets: number; readonly misses: number };
}

/**
 * Offsets from the answer of the bisection, which are tried too. Bisection assumes that more nodes
 * never hurt, and by itself would never find a case that contradicts this.
 */
const neighbours = [-3, -2, -1, 1];

/** Finds the fewest nodes that meet the target. */
export async function findSize(range: SizeRange, target: Target, seeds: number): Promise<Sizing> {
  // A first step of `present` nodes doubles the cluster.
  const single = new Search(range, target, 1, 0);
  const first = await single.run(range.present, range.present);
  if (first === null) return { nodes: null, curve: single.curve };
  // `meets` is called for its side effect, which adds the size to `single.curve`.
  for (const nodes of neighbours.map((offset) => first + offset))
    if (nodes >= range.least && nodes <= range.most) await single.meets(nodes);
  const meets = single.curve.find((point) => point.meets)?.nodes ?? first;
  const misses = single.curve.find((point) => !point.meets && point.nodes > meets)?.nodes;
  const several = new Search(range, target, seeds, single.tolerated);
  const nodes = await several.run(first, 1);
  // For a size that both searches have tried, the point with all seeds wins.
  const bySize = new Map([...single.curve, ...several.curve].map((point) => [point.nodes, point]));
  return {
    nodes,
    curve: [...bySize.values()].sort((a, b) => a.nodes - b.nodes),
    ...(misses !== undefined && { notMonotonic: { meets, misses } }),
  };
}

/** One search, in which each size is judged by the mean over a fixed number of seeds. */
class Search {
  private readonly points = new Map<number, Point>();

  /**
   * @param tolerated  how many jobs may stay undone at a size that meets the target. `findEnough`
   * sets it if growth does not let those jobs finish
   */
  constructor(
    private readonly range: SizeRange,
    private readonly target: Target,
    private readonly seeds: number,
    public tolerated: number,
  ) {}

  get curve(): Sizing["curve"] {
    return [...this.points.values()]
      .sort((a, b) => a.nodes - b.nodes)
      .map((point) => ({ ...point, meets: this.accepts(point) }));
  }

  /**
   * Returns the smallest size that meets the target, or null if none does. It first grows from
   * `start` to a sufficient size, and then shrinks from there.
   *
   * @param firstStep  the first distance to move. Later steps grow, so a small one suits a `start`
   * that is close to the answer
   */
  async run(start: number, firstStep: number): Promise<number | null> {
    let high = await this.findEnough(start, firstStep);
    if (high === null) return null;
    const missed = this.curve.filter(({ meets }) => !meets).map(({ nodes }) => nodes);
    const enough = high;
    // `high` meets the target. `low` misses it, or is just below the range.
    let low = Math.max(this.range.least - 1, ...missed.filter((nodes) => nodes < enough));
    for (let step = firstStep; high - low > 1; step *= 2) {
      // The search steps down from `high`, but never past the middle, where it becomes a bisection.
      const nodes: number = Math.max(high - step, Math.ceil((low + high) / 2));
      if (await this.meets(nodes)) high = nodes;
      else low = nodes;
    }
    return high;
  }

  async meets(nodes: number): Promise<boolean> {
    const runs = await this.range.measure(nodes, this.seeds);
    const point = pointOf(nodes, runs, this.target);
    this.points.set(nodes, point);
    return this.accepts(point);
  }

  /**
   * Grows the cluster from `start` until it meets the target, and returns that size. The steps
   * quadruple, but a step at most doubles the cluster.
   * Growth may never meet the target, as when a quota is the limit. So it ends once a doubling
   * gains nothing, or at the largest size. That size is then judged again with its undone jobs
   * tolerated, and the result is null if it still misses the target.
   */
  private async findEnough(start: number, firstStep: number): Promise<number | null> {
    const { least, most, widest, measure } = this.range;
    let before = start;
    let nodes = start;
    for (let step = firstStep; !(await this.meets(nodes)); step *= 4) {
      // Both sizes have been simulated already.
      const oldRuns = await measure(before, this.seeds);
      const now = await measure(nodes, this.seeds);
      const { cause, clusterFullToo } = findMainCause(now) ?? {};
      const mayLackNodes = meanOver(now, undoneOf) > 0 || cause === "clusterFull" || clusterFullToo;
      // A doubling that gains less than 1 ms and finishes no more jobs shows that growth is futile,
      // unless a gang may still be short of nodes. A gang of 64 pods that each need a node gains
      // nothing from 8 nodes becoming 16, and yet would start on 64. This is ruled out once the
      // cluster exceeds the smallest size by a node for each pod of the widest job, or if nothing
      // points to a lack of nodes.
      const gainsNothing =
        nodes === 2 * before &&
        meanOver(now, meanDelayOf) > meanOver(oldRuns, meanDelayOf) - 1 &&
        meanOver(now, undoneOf) === meanOver(oldRuns, undoneOf) &&
        (nodes - least >= widest || !mayLackNodes);
      if (gainsNothing || nodes === most) {
        // More nodes will not finish the undone jobs, which may exceed a quota. Tolerating them
        // requires that some job has started (`wait` is null if none has), or a cluster that runs
        // nothing would meet the target.
        if (now.some(({ wait }) => wait !== null)) this.tolerated = meanOver(now, undoneOf);
        return (await this.meets(nodes)) ? nodes : null;
      }
      before = nodes;
      nodes = Math.min(nodes + step, 2 * nodes, most);
    }
    return nodes;
  }

  /**
   * Whether a size meets the target. Too many undone jobs count as a miss, because dropping jobs
   * shortens the waits of the rest.
   */
  private accepts({ waitMs, undone }: Point): boolean {
    return waitMs <= this.target.limitMs && undone <= this.tolerated;
  }
}

function pointOf(nodes: number, runs: readonly Metrics[], target: Target): Point {
  // The target's statistic, such as p95, for one queue or without `path` for all jobs. If a run has
  // no separate figure for the delay, its wait stands in.
  const statisticOf = (path?: string, figure: "delay" | "wait" = "delay"): Millis =>
    meanOver(runs, (run) => {
      const jobs = path === undefined ? run : run.queues?.find(({ queue }) => queue === path);
      return (jobs?.[figure] ?? jobs?.wait)?.[target.statistic] ?? 0;
    });
  const all = runs.flatMap(({ queues = [] }) => queues);
  const paths = new Set(all.map(({ queue }) => queue));
  const [queue] = target.perQueue ? [...paths].sort((a, b) => statisticOf(b) - statisticOf(a)) : [];
  const interruptedMs = Math.round(statisticOf(queue) - statisticOf(queue, "wait"));
  return {
    nodes,
    seeds: runs.length,
    waitMs: Math.round(statisticOf(queue)),
    ...(interruptedMs > 0 && { interruptedMs }),
    ...(queue !== undefined && { queue }),
    undone: meanOver(runs, undoneOf),
    undoneIn: [...new Set(all.flatMap((each) => (each.done === each.jobs ? [] : each.queue)))],
    mainCause: findMainCause(runs, queue),
  };
}

function meanOver(runs: readonly Metrics[], figure: (run: Metrics) => number): number {
  return sumOf(runs.map(figure)) / runs.length;
}

const meanDelayOf = ({ delay, wait }: Metrics): Millis => (delay ?? wait)?.mean ?? 0;
const undoneOf = ({ rejected, unfinished }: Metrics): number => rejected + unfinished;
