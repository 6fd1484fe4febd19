// The data that an HTML report embeds: the contract between the code that writes a report and the
// code that draws it in the browser. It has two parts. The head is JSON, with the names and the
// summary. The columns hold the bulk as arrays of integers, which compress well even for millions
// of rows.
//
// Columns with the same prefix form one table, and have one element per row. They refer to names by
// their index in the head's lists. For example, job 7 has the id `head.jobs[7]`, was submitted at
// `jobSubmitted[7]`, and belongs to the queue `head.queues[jobQueue[7]]`.

import type { Millis } from "../../core/base/time.js";
import type { Obstacle } from "../../core/model/obstacle.js";
import type { StayEnd } from "../../sim/run/stay.js";
import type { ClusterScale } from "../metrics/size-classes.js";
import { jobStates } from "../reported-job.js";
import type { Summary } from "../summary.js";

/** A queue with its quotas, in the run's resource. */
export interface PageQueue {
  /** The queue's path, as the job log spells it. */
  readonly path: string;
  /** The capacity of the Slurm partitions to which its jobs are confined. */
  readonly partition?: number;
  /** Null if the queue has no guarantee. */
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

/** The top of a page, which a run and a comparison share. */
export interface Heading {
  readonly workload: string;
  readonly origin?: Origin | undefined;
  readonly facts: readonly string[];
  /** Reasons to distrust the whole page. */
  readonly caveats: readonly string[];
  /** What the figures assume, which is no fault. */
  readonly note?: string | undefined;
  readonly warnings: readonly string[];
}

/**
 * Why an ask is pending: one of the scheduler's reasons, or one of two more. `cluster-full` is a
 * shortage at the root queue, which is no quota. `held` means that a simulation's policy holds the
 * job back.
 */
export type PageReason = Obstacle["kind"] | "cluster-full" | "held";

/** The JSON part of the page data. */
export interface PageHead {
  readonly summary: Summary;
  readonly origin?: Origin;
  /** The period whose jobs count, if it is not the whole run. */
  readonly period?: { readonly from: Millis; readonly to: Millis };
  /** The warnings about the run's input. */
  readonly warnings?: readonly string[];
  /** Base units per displayed unit, such as 1000 for vcore and for shared GPUs. */
  readonly unit: number;
  /** The size of the cluster and its nodes, from which the page derives classes of job sizes. */
  readonly scale: ClusterScale;
  /** The timestamp of time 0; null if the run has no calendar dates. */
  readonly beginsAt: Millis | null;
  /** The names of the nodes, in the order of the timeline's rows. */
  readonly nodes: readonly string[];
  /**
   * Each topology domain has the nodes from its `firstNode` up to that of the next. The list is
   * empty without a topology.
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
 * The names of the columns, in their serialized order. Times are in ms since the start of the run,
 * and amounts are in the run's resource. -1 means never or none.
 */
export const columnNames = Object.freeze([
  // The peak capacity of each node.
  "nodeCapacity",
  // The periods in which a node was absent: the node, the start and the duration.
  "awayNode",
  "awayFrom",
  "awayLasts",
  // A bar shows an allocation on the timeline. Bars are in the order of their release. Consecutive
  // allocations of a job on one node share a bar if their times and their ends are equal.
  "barJob",
  "barNode",
  // When the bar's pods were placed.
  "barFrom",
  // How long they were placed before they ran. It equals `barLasts` if they never ran.
  "barIdle",
  // How long they were placed in all.
  "barLasts",
  // The number of pods in the bar, whose total size is `barAmount`.
  "barMembers",
  "barAmount",
  // The result of `kindOf`.
  "barKind",
  "jobQueue",
  "jobUser",
  // The number of the job's members, whose total size is `jobAmount`.
  "jobMembers",
  "jobAmount",
  // An index into `outcomes`.
  "jobOutcome",
  // An index into `head.reasons`; -1 if there is none, as for a job that is done.
  "jobReason",
  "jobSubmitted",
  // The job's wait, as `waitOf` defines it.
  "jobWait",
  // 1 if the job has started, otherwise 0. A recorded job has a wait in either case.
  "jobStarted",
  // The wait that the job had on the real cluster, if its log records that.
  "jobRecordedWait",
  // The wait by cause, at `cause * jobs + job`, where `cause` is an index into `waitCauses`.
  "jobWaitSplit",
  // 1 if the job is in the period that results cover, otherwise 0.
  "jobCounted",
  "jobDelay",
  // From submission until all members have ended.
  "jobLasts",
  // How often the job was submitted.
  "jobAttempts",
  // How many of its members were evicted, lost with their node, or failed.
  "jobBroken",
  "sampleAt",
  // When the cluster's capacity changed, and its value from then on.
  "capacityAt",
  "capacity",
  // The capacity that was free on nodes where no pending ask fitted.
  "sampleStranded",
  // The fair share of each queue in each sample, at `queue * samples + sample`.
  "queueEntitled",
  // The number of pending asks, at `reason * samples + sample`, for each of `head.obstacles`.
  "waiting",
] as const);

/** The numeric part of the page data. */
export type Columns = Readonly<Record<(typeof columnNames)[number], Float64Array>>;

/** All data embedded in a report. */
export interface PageData {
  readonly head: PageHead;
  readonly columns: Columns;
}

/** Precedes the embedded data if it is a comparison rather than a run. */
export const comparisonPrefix = "comparison:";

/** Job outcomes, and the states of a recording's unfinished jobs, in the order of their codes. */
export const outcomes = Object.freeze(["done", "rejected", "unfinished", ...jobStates] as const);

/** The ways in which an allocation can end, in the order of their codes. */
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
