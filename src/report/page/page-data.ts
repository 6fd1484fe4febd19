// The data that an HTML report embeds: the contract between the code that writes a report and the
// code that draws it in the browser. It has two parts. The head is JSON, with the names and the
// summary. The columns hold the bulk as arrays of integers, which compress well even for millions
// of rows.
//
// Columns with the same prefix form one table, and have one element per row. They refer to names by
// their index in the head's lists. For example, job 7 has the id `head.jobs[7]`, was submitted at
// `jobSubmitted[7]`, and belongs to the queue `head.queues[jobQueue[7]]`.
//
// A run measures one resource, such as GPUs. A member is a pod of a job, and a placeholder is a
// dummy pod that holds capacity for a member. An ask is a pending pod, and an allocation is a
// placed one. A bar shows an allocation on the timeline. A sample is a periodic snapshot of the
// run.

import type { Millis } from "../../core/base/time.js";
import type { Obstacle } from "../../core/model/obstacle.js";
import type { StayEnd } from "../../sim/run/stay.js";
import type { ClusterScale } from "../metrics/size-classes.js";
import type { Summary } from "../summary.js";

/** A queue with its quotas, in the run's resource. */
export interface PageQueue {
  /** The queue's path, as the job log spells it. */
  readonly path: string;
  /** The capacity of the Slurm partitions to which its jobs are confined. */
  readonly partition?: number;
  /** The amount that the queue can count on; null if it has no guarantee. */
  readonly guaranteed: number | null;
  /** The smallest maximum of the queue and its ancestors; null if none has one. */
  readonly max: number | null;
}

/** Where a page comes from. */
export interface Origin {
  /** The name of the input file, if any. */
  readonly input?: string;
  /** A shell command that writes the page again. */
  readonly command: string;
}

/**
 * Why an ask is pending: one of the scheduler's reasons, or one of two more. `cluster-full` is a
 * shortage at the root queue, which is no quota. `held` means that a simulation's policy holds the
 * job back.
 */
export type PageReason = Obstacle["kind"] | "cluster-full" | "held";

/** The JSON part of the page data. Columns refer to its lists by index. */
export interface PageHead {
  readonly summary: Summary;
  readonly origin?: Origin;
  /** The period whose jobs count, if it is not the whole run. */
  readonly period?: { readonly from: Millis; readonly to: Millis };
  /** The warnings about the run's input. */
  readonly warnings?: readonly string[];
  /** Base units per displayed unit, such as 1000 for vcore. */
  readonly unit: number;
  /** The size of the cluster and its nodes, from which the page derives classes of job sizes. */
  readonly scale: ClusterScale;
  /** The timestamp of time 0; null if the run has no calendar dates. */
  readonly beginsAt: Millis | null;
  /** The names of the nodes, in the order of the timeline's rows. */
  readonly nodes: readonly string[];
  /**
   * The topology domains, such as racks. Each has the nodes from its `firstNode` up to that of the
   * next. Empty without a topology.
   */
  readonly domains: readonly { readonly name: string; readonly firstNode: number }[];
  readonly queues: readonly PageQueue[];
  readonly users: readonly string[];
  /** The distinct texts that say why a job is not done. */
  readonly reasons: readonly string[];
  /** The ids of the jobs, in the order of the workload. */
  readonly jobs: readonly string[];
  /** The reasons for which asks were pending in any sample, the most frequent first. */
  readonly obstacles: readonly PageReason[];
  /** The number of allocations that have no bar, because the page had reached its size limit. */
  readonly left: number;
}

/**
 * The numeric part of the page data. Times are in ms since the start of the run, and amounts are in
 * the run's resource. -1 means never or none.
 */
export interface Columns {
  /** The peak capacity of each node. */
  readonly nodeCapacity: Float64Array;
  /** When the cluster's capacity changed, and its value from then on. */
  readonly capacityAt: Float64Array;
  readonly capacity: Float64Array;
  /** The periods in which a node was absent: the node, the start and the duration. */
  readonly awayNode: Float64Array;
  readonly awayFrom: Float64Array;
  readonly awayLasts: Float64Array;
  /**
   * The job of each bar. Bars are in the order of their release. Consecutive allocations of a job
   * on one node share a bar if their times and their ends are equal.
   */
  readonly barJob: Float64Array;
  readonly barNode: Float64Array;
  /** When the bar's pods were placed. */
  readonly barFrom: Float64Array;
  /** How long they were placed before they ran. It equals `barLasts` if they never ran. */
  readonly barIdle: Float64Array;
  /** How long they were placed in all. */
  readonly barLasts: Float64Array;
  /** The number of pods in the bar, whose total size is `barAmount`. */
  readonly barMembers: Float64Array;
  readonly barAmount: Float64Array;
  /** How the bar ended, and whether it is a placeholder, as `kindOf` encodes it. */
  readonly barKind: Float64Array;
  readonly jobQueue: Float64Array;
  readonly jobUser: Float64Array;
  /** The number of the job's members, whose total size is `jobAmount`. */
  readonly jobMembers: Float64Array;
  readonly jobAmount: Float64Array;
  /** An index into `outcomes`. */
  readonly jobOutcome: Float64Array;
  /** An index into `head.reasons`; -1 if the job is done. */
  readonly jobReason: Float64Array;
  readonly jobSubmitted: Float64Array;
  /** The time from the job's first submission until it started. */
  readonly jobWait: Float64Array;
  /** The wait that the job had on the real cluster, if its log records that. */
  readonly jobRecordedWait: Float64Array;
  /** The wait by cause, at `cause * jobs + job`, where `cause` is an index into `waitCauses`. */
  readonly jobWaitSplit: Float64Array;
  /** 1 if the job is in the period that results cover, otherwise 0. */
  readonly jobCounted: Float64Array;
  /** The time from the job's submission to its end, minus its run time. */
  readonly jobDelay: Float64Array;
  /** From submission until all members have ended. */
  readonly jobLasts: Float64Array;
  /** How often the job was submitted. */
  readonly jobAttempts: Float64Array;
  /** How many of its members were evicted, lost with their node, or failed. */
  readonly jobBroken: Float64Array;
  /** The time of each sample. */
  readonly sampleAt: Float64Array;
  /** The capacity that was free on nodes where no pending ask fitted. */
  readonly sampleStranded: Float64Array;
  /** The fair share of each queue in each sample, at `queue * samples + sample`. */
  readonly queueEntitled: Float64Array;
  /** The number of pending asks, at `reason * samples + sample`, for each of `head.obstacles`. */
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

/**
 * The ways in which an allocation can end, in the order of their codes: it succeeded or was
 * replaced, was preempted, lost its node, failed, was removed unfinished, or outlasted the run.
 */
export const stayEnds: readonly StayEnd[] = Object.freeze([
  "ended",
  "evicted",
  "lost",
  "failed",
  "dropped",
  "standing",
]);

/** Encodes a bar's kind: twice the index of its end in `stayEnds`, plus 1 for a placeholder. */
export function kindOf(end: StayEnd, placeholder: boolean): number {
  return 2 * stayEnds.indexOf(end) + (placeholder ? 1 : 0);
}
