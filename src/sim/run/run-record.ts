import type { Millis } from "../../core/base/time.js";
import type { Choices, ProfileName } from "../../core/model/profile/profile.js";
import type { Quantity, ResourceType } from "../../core/model/resources/resources.js";

/** The outcome of a job. `unfinished`: it used up its attempts, or could never run. */
export type JobOutcome = "done" | "rejected" | "unfinished";

/** Waiting time by cause, in ms. The parts add up to the wait. */
export interface WaitSplit {
  /** A queue's `max` or `maxapplications` was reached. Includes all of `quotaAndClusterMs`. */
  readonly quota: Millis;
  /** A user or group limit was reached, and the cluster was not full. */
  readonly userLimit: Millis;
  /** The nodes that the job may use had too little free capacity in total. */
  readonly clusterFull: Millis;
  /** They had enough in total, but the members did not fit on nodes or in a topology domain. */
  readonly fragmentation: Millis;
  /** The job would have fitted, but the capacity or headroom was kept for another job. */
  readonly reserved: Millis;
  /**
   * The rest, such as waiting for victims to exit, for placeholder replacement, in backoff or while
   * a policy holds the job.
   */
  readonly other: Millis;
}

/** Why a job waited until its start, or the sum over the jobs that started. */
export interface WaitCauses {
  /** Absent if no job started, and in results of releases before 0.5.0. */
  readonly waitSplit?: WaitSplit;
  /**
   * The part of `waitSplit.quota` in which the cluster was full, and a queue's quota or a user or
   * group limit was reached too. Absent: 0, or not measured.
   */
  readonly quotaAndClusterMs?: Millis;
  /** The part of `quotaAndClusterMs` at a user or group limit. Absent: 0, or not measured. */
  readonly userLimitAndClusterMs?: Millis;
}

/** The result of one job. Amounts are in the run's resource. */
export interface JobRecord extends WaitCauses {
  readonly id: string;
  readonly queue: string;
  readonly user: string;
  readonly gang: boolean;
  readonly members: number;
  /** The sum over its members. */
  readonly amount: Quantity;
  readonly outcome: JobOutcome;
  /** Why it is not done; null when it is. */
  readonly reason: string | null;
  /** The first submission. */
  readonly submittedAt: Millis;
  /** How long the job waited on the real cluster, if its log records that. */
  readonly recordedWaitMs?: Millis;
  /** When all its members, or the minimum of its gang, had first started; null if they never did. */
  readonly startedAt: Millis | null;
  /** When the last of its members ended; null when it never did. */
  readonly endedAt: Millis | null;
  /** How often it was submitted. */
  readonly attempts: number;
  /** Attempts ended by the placeholder timeout. */
  readonly timeouts: number;
  /** Attempts in which only some of the placeholders were placed. */
  readonly partlyPlaced: number;
  /** How many running members were evicted, suspended, lost with their node, or failed. */
  readonly broken: number;
  /** Amount times ms of members that succeeded. */
  readonly worked: number;
  /** Amount times ms of work that was discarded. */
  readonly lost: number;
  /** How often it was preempted. Each task and each surplus member counts, and a gang counts once. */
  readonly evictions?: number;
  /**
   * Completion less submission and run time: all waits and all repeated work. Null if it did not
   * finish.
   */
  readonly delayMs?: Millis | null;
}

/** The time during which a leaf had a pending job that fitted its unused guarantee. */
export interface GuaranteeWait {
  readonly totalMs: Millis;
  /** The longest uninterrupted period. */
  readonly longestMs: Millis;
}

/** The utilisation during the period that a log covers completely. Fractions go from 0 to 1. */
export interface WindowUsage {
  /** In simulated time. */
  readonly from: Millis;
  readonly to: Millis;
  /** The calendar time of simulated time 0, if the log has dates. */
  readonly calendarStartAt?: Millis;
  readonly busy: number;
  /** By Slurm partition, if there are several. One without the run's resource counts cores. */
  readonly partitions: readonly {
    readonly name: string;
    readonly resource: ResourceType;
    readonly busy: number;
  }[];
}

/** The use of a cluster over a period, in amount times ms. */
export interface Usage {
  /** Total capacity. */
  readonly capacity: number;
  /** Used by running members. */
  readonly worked: number;
  /** Allocated but idle: placeholders, and members waiting for the rest of their gang. */
  readonly reserved: number;
}

/** The use of the nodes of one flavor, in the run's resource. */
export interface FlavorUsage {
  readonly name: string;
  /** Without the nodes of an autoscaler. */
  readonly capacity: Quantity;
  /** Amount times ms of running members, including interrupted ones, by queue. */
  readonly used: Readonly<Record<string, number>>;
}

/** The result of a simulation. Equal workloads and settings give equal records. */
export interface RunRecord {
  readonly workload: string;
  readonly profile: ProfileName;
  readonly startGate: Choices["startGate"];
  readonly seed: number;
  readonly nodes: number;
  readonly resource: ResourceType;
  /** Base units per displayed unit: 1000 for `vcore` and shared devices, otherwise 1. */
  readonly unit: number;
  /** The capacity of the workload's nodes in that resource. */
  readonly capacity: Quantity;
  /** From the first submission to the end of the last member. */
  readonly makespan: Millis;
  /** The usage over the makespan. */
  readonly usage: Usage;
  /** The usage from the first submission to the last; null if they coincide. */
  readonly usageWhileSubmitting: Usage | null;
  /** Present with a period, several partitions, or jobs from before a log's export window. */
  readonly window?: WindowUsage;
  /** Present if the queues have flavors, or else if the nodes have several GPU models. */
  readonly flavors?: readonly FlavorUsage[];
  /** The most common capacity among the nodes that have the resource. */
  readonly nodeSize?: Quantity;
  /** With an autoscaler: the capacity to which the cluster can grow. */
  readonly maxCapacity?: Quantity;
  /** By path, for the leaves with a guarantee of their own or of an ancestor. */
  readonly guaranteeWaits?: Readonly<Record<string, GuaranteeWait>>;
  /** If recorded and simulated waits are far apart: the likely cause, where the log shows one. */
  readonly gapCause?: string;
  /** Present for a log without recorded waits: says so, and whether quotas were assumed. */
  readonly calibrationNote?: string;
  /** The workload's period, if it has one, with the results of the jobs in and outside it. */
  readonly period?: {
    readonly from: Millis;
    readonly to: Millis;
    readonly allJobs: readonly JobRecord[];
  };
  /** As in the workload. */
  readonly displayNames?: Readonly<Record<string, string>>;
  /** In the order of the workload; with a period, only those submitted in it. */
  readonly jobs: readonly JobRecord[];
  /** New allocations, including placeholders and their replacements. */
  readonly placements: number;
  /** How many requests the shim sent, and in how many calls. */
  readonly requests: number;
  readonly calls: number;
}
