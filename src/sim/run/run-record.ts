// The types of a simulation's result: one `RunRecord`, with a `JobRecord` for each job. They are
// plain data, from which summaries, comparisons and reports are computed.
//
// A run measures one resource, such as GPUs. An amount is a quantity of that resource in base
// units, and work is an amount multiplied by milliseconds. For example, 2 members of 8 GPUs are an
// amount of 16, and in one second they do 16,000 of work. Times are in ms since the start of the
// simulation.

import type { Millis } from "../../core/base/time.js";
import type { Choices, ProfileName } from "../../core/model/profile/profile.js";
import type { Quantity, ResourceType } from "../../core/model/resources/resources.js";

/**
 * How a job ended. `done`: all its members succeeded. `rejected`: the scheduler refused it.
 * `unfinished`: it used up its attempts, or had not finished when the run ended.
 */
export type JobOutcome = "done" | "rejected" | "unfinished";

/** Waiting time by cause, in ms. The parts add up to the wait. */
export interface WaitSplit {
  /**
   * The time in which a queue's `max` or `maxapplications` was reached. It includes all of
   * `quotaAndClusterMs`.
   */
  readonly quota: Millis;
  /** The time in which a user or group limit was reached, and the cluster was not full. */
  readonly userLimit: Millis;
  /** The time in which the nodes that the job may use had too little free capacity in total. */
  readonly clusterFull: Millis;
  /**
   * The time in which those nodes had enough free capacity in total, but the members did not fit on
   * single nodes or in a topology domain.
   */
  readonly fragmentation: Millis;
  /**
   * The time in which the job would have fitted, but capacity or quota was kept for another job.
   */
  readonly reserved: Millis;
  /**
   * All other waiting time: for preempted pods to exit, for members to replace their placeholders,
   * in a backoff, or while a policy holds the job.
   */
  readonly other: Millis;
}

/** Why a job waited until its start, or the sum over the jobs that started. */
export interface WaitCauses {
  /** The wait by cause. Absent if no job started, and in results of releases before 0.5.0. */
  readonly waitSplit?: WaitSplit;
  /**
   * The part of `waitSplit.quota`, in ms, in which two causes applied at once: the cluster was
   * full, and a queue's quota or a user or group limit was reached. Absent: 0, or not measured.
   */
  readonly quotaAndClusterMs?: Millis;
  /**
   * The part of `quotaAndClusterMs` in which the limit was that of a user or group. Absent: 0, or
   * not measured.
   */
  readonly userLimitAndClusterMs?: Millis;
}

/** The result of one job. Amounts are in the run's resource. */
export interface JobRecord extends WaitCauses {
  /** The job's id in the workload. */
  readonly id: string;
  /** The path of the job's leaf queue, or the requested queue if the job was never accepted. */
  readonly queue: string;
  /** The user that submitted the job. */
  readonly user: string;
  /** Whether the job's members had to start together. */
  readonly gang: boolean;
  /** The number of members of the job. */
  readonly members: number;
  /** The total size of the job's members, in base units of the run's resource. */
  readonly amount: Quantity;
  /** Whether the job is done, was rejected or remained unfinished. */
  readonly outcome: JobOutcome;
  /** Why the job is not done, as text for people; null if it is done. */
  readonly reason: string | null;
  /** When the job was first submitted, in ms since the start of the run. */
  readonly submittedAt: Millis;
  /** How long the job waited on the real cluster, in ms, if its log records that. */
  readonly recordedWaitMs?: Millis;
  /** When all the job's members, or its gang's minimum, had first started; null if never. */
  readonly startedAt: Millis | null;
  /** When the last of the job's members ended; null if the job did not finish. */
  readonly endedAt: Millis | null;
  /** How often the job was submitted. */
  readonly attempts: number;
  /** How many of the job's attempts reached the placeholder timeout. */
  readonly timeouts: number;
  /** In how many attempts the job had, for a time, only some of its placeholders placed. */
  readonly partlyPlaced: number;
  /** How many placed members were evicted, suspended, lost with their node, or failed. */
  readonly broken: number;
  /** The work of the members that succeeded, as amount times ms. */
  readonly worked: number;
  /** The work that was interrupted and discarded, as amount times ms. */
  readonly lost: number;
  /**
   * How often the job was preempted. Each member of a job that is no gang counts, and so does each
   * surplus member. A gang that loses several members of its minimum at once counts once.
   */
  readonly evictions?: number;
  /**
   * The time from the job's submission to its end, minus its run time, in ms. Unlike the first
   * wait, it includes later waits and repeated work. Null if the job did not finish.
   */
  readonly delayMs?: Millis | null;
}

/** The time during which a leaf queue had a pending job that fitted its unused guarantee. */
export interface GuaranteeWait {
  /** The sum of all such periods, in ms. */
  readonly totalMs: Millis;
  /** The longest uninterrupted such period, in ms. */
  readonly longestMs: Millis;
}

/** The utilisation during the period that a log covers completely. Fractions go from 0 to 1. */
export interface WindowUsage {
  /** The start of the measured period, in ms of simulated time. */
  readonly from: Millis;
  /** The end of the measured period, in ms of simulated time. */
  readonly to: Millis;
  /** The calendar time of simulated time 0, if the log has dates. */
  readonly calendarStartAt?: Millis;
  /** The fraction of the cluster's capacity that ran jobs. */
  readonly busy: number;
  /**
   * The utilisation of each Slurm partition; empty unless there are several. A partition that lacks
   * the run's resource is measured in cores.
   */
  readonly partitions: readonly {
    readonly name: string;
    readonly resource: ResourceType;
    readonly busy: number;
  }[];
}

/** The use of a cluster over a period. Each figure is an amount of the resource times ms. */
export interface Usage {
  /** The capacity that the cluster had, as amount times ms. */
  readonly capacity: number;
  /** The part of `capacity` that running members used, including work that was later lost. */
  readonly worked: number;
  /**
   * The part of `capacity` that was allocated but idle: to placeholders, and to members that waited
   * for the rest of their gang.
   */
  readonly reserved: number;
}

/** The use of the nodes of one flavor. */
export interface FlavorUsage {
  /** The name of the flavor or GPU model. */
  readonly name: string;
  /** The capacity of its nodes in the run's resource, without the nodes that an autoscaler adds. */
  readonly capacity: Quantity;
  /** Amount times ms of running members, including interrupted ones, by queue. */
  readonly used: Readonly<Record<string, number>>;
}

/** The result of a simulation. Equal workloads and settings give equal records. */
export interface RunRecord {
  /** The name of the workload. */
  readonly workload: string;
  /** The named set of scheduling options that the run used. */
  readonly profile: ProfileName;
  /** The condition under which the run admitted a gang. */
  readonly startGate: Choices["startGate"];
  /** The seed of the run's random numbers. */
  readonly seed: number;
  /** The number of nodes in the workload, without those that an autoscaler adds. */
  readonly nodes: number;
  /** The resource type in which all amounts of the run are measured. */
  readonly resource: ResourceType;
  /** Base units per displayed unit: 1000 for `vcore` and shared devices, otherwise 1. */
  readonly unit: number;
  /** The total capacity of the workload's nodes, in base units of `resource`. */
  readonly capacity: Quantity;
  /** The time from the first submission to the end of the last finished job, in ms. */
  readonly makespan: Millis;
  /** The usage over the makespan. */
  readonly usage: Usage;
  /** The usage from the first submission to the last; null if they coincide. */
  readonly usageWhileSubmitting: Usage | null;
  /**
   * The utilisation in the part of a log that is complete. Present if the workload has a period,
   * several Slurm partitions, or jobs from before its export window, and the cluster's size is
   * fixed.
   */
  readonly window?: WindowUsage;
  /** The use of each flavor of the queues, or else of each GPU model if the nodes have several. */
  readonly flavors?: readonly FlavorUsage[];
  /** The most common capacity among the nodes that have the resource. */
  readonly nodeSize?: Quantity;
  /** With an autoscaler: the capacity to which the cluster can grow. */
  readonly maxCapacity?: Quantity;
  /**
   * How long each leaf queue waited within its guarantee, by path. It has only the leaves with a
   * guarantee of their own or of an ancestor.
   */
  readonly guaranteeWaits?: Readonly<Record<string, GuaranteeWait>>;
  /** If recorded and simulated waits are far apart: the likely cause, where the log shows one. */
  readonly gapCause?: string;
  /** For a log without recorded waits: a note that says so, and whether quotas were assumed. */
  readonly calibrationNote?: string;
  /**
   * The period to which the results are limited, if the workload has one. The jobs outside it are
   * simulated too, and `allJobs` has the results of both.
   */
  readonly period?: {
    readonly from: Millis;
    readonly to: Millis;
    readonly allJobs: readonly JobRecord[];
  };
  /**
   * The log's own spelling of each queue and user name that had to be changed for the scheduler.
   */
  readonly displayNames?: Readonly<Record<string, string>>;
  /** The results of the jobs, in workload order. With a period, only those submitted in it. */
  readonly jobs: readonly JobRecord[];
  /** The number of allocations made, including placeholders and the members that replaced them. */
  readonly placements: number;
  /** The number of requests that the simulator sent to the scheduler. */
  readonly requests: number;
  /** The number of calls of the scheduler. One call can carry many requests. */
  readonly calls: number;
}
