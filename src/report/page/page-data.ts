import type { Millis } from "../../core/base/time.js";
import type { Obstacle } from "../../core/model/obstacle.js";
import type { StayEnd } from "../../sim/run/stay.js";
import type { Summary } from "../summary.js";

/** A queue as the page shows it. Amounts are those of the run's resource; null: none is set. */
export interface PageQueue {
  readonly path: string;
  readonly guaranteed: number | null;
  /** The least max from the queue up to root. */
  readonly max: number | null;
}

/** What a page is told in words. Other things refer to these lists by position. */
export interface PageHead {
  readonly summary: Summary;
  /** How many of the run's resource people call one. */
  readonly unit: number;
  /** The instant of the calendar from which times count; null: they were simulated. */
  readonly beginsAt: Millis | null;
  readonly nodes: readonly string[];
  /** Topology domains; each extends to the first node of the next. Empty without topology. */
  readonly domains: readonly { readonly name: string; readonly firstNode: number }[];
  readonly queues: readonly PageQueue[];
  readonly users: readonly string[];
  /** Why jobs are not done. */
  readonly reasons: readonly string[];
  /** The ids of the jobs, in the order of the workload. */
  readonly jobs: readonly string[];
  /** What was in the way of those that waited. */
  readonly obstacles: readonly Obstacle["kind"][];
  /** How many stays on nodes are not in this file, as there were too many. */
  readonly left: number;
}

/**
 * What a page is told in numbers, a column each. Instants and spans are in ms, amounts those of the
 * run's resource, and -1 stands for what never was.
 */
export interface Columns {
  /** What a node has, by node. */
  readonly nodeCapacity: Float64Array;
  /** When the cluster's capacity changed, and its value from then on. */
  readonly capacityAt: Float64Array;
  readonly capacity: Float64Array;
  /** Times for which a node was not there. It never came back where the last column has -1. */
  readonly awayNode: Float64Array;
  readonly awayFrom: Float64Array;
  readonly awayLasts: Float64Array;
  /** Stays on nodes, in the order in which they ended; pods that came and went together are one. */
  readonly barJob: Float64Array;
  readonly barNode: Float64Array;
  readonly barFrom: Float64Array;
  /** How long it only held its room. */
  readonly barIdle: Float64Array;
  readonly barLasts: Float64Array;
  readonly barMembers: Float64Array;
  readonly barAmount: Float64Array;
  /** See `kindOf`. */
  readonly barKind: Float64Array;
  readonly jobQueue: Float64Array;
  readonly jobUser: Float64Array;
  readonly jobMembers: Float64Array;
  readonly jobAmount: Float64Array;
  /** By position in `outcomes`. */
  readonly jobOutcome: Float64Array;
  readonly jobReason: Float64Array;
  readonly jobSubmitted: Float64Array;
  /** From its submission until all of it ran. */
  readonly jobWait: Float64Array;
  /** From its submission until all of it was over. */
  readonly jobLasts: Float64Array;
  readonly jobAttempts: Float64Array;
  /** How many of its members were evicted, lost with their node, or failed. */
  readonly jobBroken: Float64Array;
  readonly sampleAt: Float64Array;
  readonly sampleStranded: Float64Array;
  /** By queue, and for each by sample; so are the next two. */
  readonly queueEntitled: Float64Array;
  /** Asks that waited, by obstacle, and for each by sample. */
  readonly waiting: Float64Array;
}

/** All that a page knows. */
export interface PageData {
  readonly head: PageHead;
  readonly columns: Columns;
}

/** How it may go with a job, in the order in which columns count them. */
export const outcomes = Object.freeze(["done", "rejected", "unfinished"] as const);

/** How a pod may leave its node, in the order in which columns count them. */
export const stayEnds: readonly StayEnd[] = Object.freeze([
  "ended",
  "evicted",
  "lost",
  "failed",
  "dropped",
  "standing",
]);

/** One number for how a stay ended and whether a placeholder stayed, which makes it odd. */
export function kindOf(end: StayEnd, placeholder: boolean): number {
  return 2 * stayEnds.indexOf(end) + (placeholder ? 1 : 0);
}
