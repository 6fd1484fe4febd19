import type { Millis } from "../../core/base/time.js";
import type { Obstacle } from "../../core/model/obstacle.js";
import type { StayEnd } from "../../sim/run/stay.js";
import type { ClusterScale } from "../metrics/size-classes.js";
import type { Summary } from "../summary.js";

/** A queue's quota in the run's resource; null if not set. */
export interface PageQueue {
  /** As the log spells it. */
  readonly path: string;
  /** The capacity of the Slurm partitions to which its jobs are confined. */
  readonly partition?: number;
  readonly guaranteed: number | null;
  /** The smallest maximum of the queue and its ancestors. */
  readonly max: number | null;
}

/** Where a page comes from. */
export interface Origin {
  /** The name of the input file, if any. */
  readonly input?: string;
  /** A shell command that writes the page again. */
  readonly command: string;
}

/** A pending reason. A shortage at the root queue is a full cluster, and not a quota. */
export type PageReason = Obstacle["kind"] | "cluster-full" | "held";

/** The JSON part of the page data. Columns refer to its lists by index. */
export interface PageHead {
  readonly summary: Summary;
  readonly origin?: Origin;
  /** The period whose jobs count, if it is not the whole run. */
  readonly period?: { readonly from: Millis; readonly to: Millis };
  readonly warnings?: readonly string[];
  /** Base units per displayed unit, such as 1000 for vcore. */
  readonly unit: number;
  readonly scale: ClusterScale;
  /** The timestamp of time 0; null if the run has no calendar dates. */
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
  /** The pending reasons that occurred. */
  readonly obstacles: readonly PageReason[];
  /** The number of allocations omitted because of the size limit. */
  readonly left: number;
}

/**
 * The numeric part of the page data. Times are in ms, amounts are in the run's resource, and -1
 * means never.
 */
export interface Columns {
  /** The peak capacity of each node. */
  readonly nodeCapacity: Float64Array;
  /** When the cluster's capacity changed, and its value from then on. */
  readonly capacityAt: Float64Array;
  readonly capacity: Float64Array;
  /** The periods during which nodes were absent. */
  readonly awayNode: Float64Array;
  readonly awayFrom: Float64Array;
  readonly awayLasts: Float64Array;
  /** Allocations in order of release. Identical ones of a job on one node are merged. */
  readonly barJob: Float64Array;
  readonly barNode: Float64Array;
  readonly barFrom: Float64Array;
  /** How long it was allocated before it ran. */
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
  /** From submission until all members run. */
  readonly jobWait: Float64Array;
  readonly jobRecordedWait: Float64Array;
  /** The parts of the wait, indexed by cause and then by job. */
  readonly jobWaitSplit: Float64Array;
  /** 1 if the job is in the period that results cover, otherwise 0. */
  readonly jobCounted: Float64Array;
  /** Completion less submission and run time. */
  readonly jobDelay: Float64Array;
  /** From submission until all members have ended. */
  readonly jobLasts: Float64Array;
  readonly jobAttempts: Float64Array;
  /** How many of its members were evicted, lost with their node, or failed. */
  readonly jobBroken: Float64Array;
  readonly sampleAt: Float64Array;
  readonly sampleStranded: Float64Array;
  /** Fair shares, indexed by queue and then by sample. */
  readonly queueEntitled: Float64Array;
  /** Pending asks, indexed by reason and then by sample. */
  readonly waiting: Float64Array;
}

/** All data embedded in a report. */
export interface PageData {
  readonly head: PageHead;
  readonly columns: Columns;
}

/** Precedes the embedded data if it is a comparison rather than a run. */
export const comparisonPrefix = "comparison:";

/** Job outcomes, in the order of their codes. */
export const outcomes = Object.freeze(["done", "rejected", "unfinished"] as const);

/** The ways an allocation can end, in the order of their codes. */
export const stayEnds: readonly StayEnd[] = Object.freeze([
  "ended",
  "evicted",
  "lost",
  "failed",
  "dropped",
  "standing",
]);

/** Encodes how an allocation ended. The lowest bit marks a placeholder. */
export function kindOf(end: StayEnd, placeholder: boolean): number {
  return 2 * stayEnds.indexOf(end) + (placeholder ? 1 : 0);
}
