import type { Millis } from "../../core/base/time.js";
import { findMainCause, type MainCause } from "../../report/comparison/main-cause.js";
import type { Metrics } from "../../report/metrics/metrics.js";
import { sumOf } from "../../report/sums.js";
import type { Target } from "./arguments.js";

/** The sizes to search, and how to try one. */
export interface SizeRange {
  readonly present: number;
  readonly least: number;
  readonly most: number;
  /** The most members of any job. A smaller cluster may be unable to run it. */
  readonly widest: number;
  /** The runs of the seeds from 1 to `seeds`. It is asked for the same run repeatedly. */
  measure(nodes: number, seeds: number): Promise<readonly Metrics[]>;
}

/** One size. Figures are means over the seeds. */
export interface Point {
  readonly nodes: number;
  readonly seeds: number;
  /** The target's statistic of the delays, for all jobs or for the worst queue. */
  readonly waitMs: Millis;
  /** How much of it arises after the first start, as by evictions. Absent: nothing. */
  readonly interruptedMs?: Millis;
  /** The worst queue, if the target applies to each. */
  readonly queue?: string;
  /** Jobs that were rejected or did not finish. */
  readonly undone: number;
  /** The queues of those jobs. */
  readonly undoneIn: readonly string[];
  readonly mainCause: MainCause | undefined;
}

/** The result of a search. */
export interface Sizing {
  /** The smallest size that meets the target; null if none does. */
  readonly nodes: number | null;
  /** Ascending by size, each with all the seeds that it was run with. */
  readonly curve: readonly (Point & { readonly meets: boolean })[];
  /** With seed 1: a size that meets the target, and a larger one that misses it. */
  readonly notMonotonic?: { readonly meets: number; readonly misses: number };
}

/** Bisection never sees a contradiction, so these neighbours of its answer are tried too. */
const neighbours = [-3, -2, -1, 1];

/** Bisects with seed 1, and then repeats the search near that answer with all seeds. */
export async function findSize(range: SizeRange, target: Target, seeds: number): Promise<Sizing> {
  const single = new Search(range, target, 1, 0);
  const first = await single.run(range.present, range.present);
  if (first === null) return { nodes: null, curve: single.curve };
  for (const nodes of neighbours.map((offset) => first + offset))
    if (nodes >= range.least && nodes <= range.most) await single.meets(nodes);
  const meets = single.curve.find((point) => point.meets)?.nodes ?? first;
  const misses = single.curve.find((point) => !point.meets && point.nodes > meets)?.nodes;
  const several = new Search(range, target, seeds, single.tolerated);
  const nodes = await several.run(first, 1);
  const bySize = new Map([...single.curve, ...several.curve].map((point) => [point.nodes, point]));
  return {
    nodes,
    curve: [...bySize.values()].sort((a, b) => a.nodes - b.nodes),
    ...(misses !== undefined && { notMonotonic: { meets, misses } }),
  };
}

/** A search with a fixed number of seeds. */
class Search {
  private readonly points = new Map<number, Point>();

  /** @param tolerated  the jobs that may stay undone, because no size lets them finish */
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

  /** Moves away from `start` in growing steps until the answer is enclosed, and then bisects. */
  async run(start: number, firstStep: number): Promise<number | null> {
    let high = await this.findEnough(start, firstStep);
    if (high === null) return null;
    const missed = this.curve.filter(({ meets }) => !meets).map(({ nodes }) => nodes);
    const enough = high;
    let low = Math.max(this.range.least - 1, ...missed.filter((nodes) => nodes < enough));
    for (let step = firstStep; high - low > 1; step *= 2) {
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

  /** Grows the cluster until it meets the target, or until doubling it gains nothing. */
  private async findEnough(start: number, firstStep: number): Promise<number | null> {
    const { least, most, widest, measure } = this.range;
    let before = start;
    let nodes = start;
    for (let step = firstStep; !(await this.meets(nodes)); step *= 4) {
      const oldRuns = await measure(before, this.seeds);
      const now = await measure(nodes, this.seeds);
      // A waiting gang gains nothing from small nodes until there is one for each member.
      const { cause, clusterFullToo } = findMainCause(now) ?? {};
      const mayLackNodes = meanOver(now, undoneOf) > 0 || cause === "clusterFull" || clusterFullToo;
      const gainsNothing =
        nodes === 2 * before &&
        meanOver(now, meanDelayOf) > meanOver(oldRuns, meanDelayOf) - 1 &&
        meanOver(now, undoneOf) === meanOver(oldRuns, undoneOf) &&
        (nodes - least >= widest || !mayLackNodes);
      if (gainsNothing || nodes === most) {
        if (now.some(({ wait }) => wait !== null)) this.tolerated = meanOver(now, undoneOf);
        return (await this.meets(nodes)) ? nodes : null;
      }
      before = nodes;
      nodes = Math.min(nodes + step, 2 * nodes, most);
    }
    return nodes;
  }

  /** Dropping jobs shortens the waits of the rest, so it does not count as meeting the target. */
  private accepts({ waitMs, undone }: Point): boolean {
    return waitMs <= this.target.limitMs && undone <= this.tolerated;
  }
}

function pointOf(nodes: number, runs: readonly Metrics[], target: Target): Point {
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
