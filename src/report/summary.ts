import { optional } from "../core/base/optional.js";
import { compare } from "../core/base/order.js";
import type { Millis } from "../core/base/time.js";
import type { Choices, ProfileName } from "../core/model/profile/profile.js";
import { findDisplayName } from "../sim/display-names.js";
import type { JobRecord, RunRecord, WaitCauses } from "../sim/run/run-record.js";
import { calibratedFrom } from "../sim/wait-gap.js";
import { type Calibration, calibrationOf, warnOfGap } from "./metrics/calibration.js";
import { type PreemptionCost, preemptionCostOf } from "./metrics/preemption-cost.js";
import { byQueue, type SizeClass, sizeClassesOf, waitsOf } from "./metrics/size-classes.js";
import { totalCausesOf } from "./metrics/wait-split.js";
import { hoursOf, sumOf } from "./sums.js";
import { type Utilisation, utilisationOf } from "./utilisation.js";
import { type Waiting, waitingOf } from "./waiting.js";

/** The figures of one queue, or of all of them. */
export interface QueueSummary extends PreemptionCost, WaitCauses {
  /** The path of a leaf. */
  readonly queue: string;
  /** The path as the log spells it, if that differs. */
  readonly displayName?: string;
  readonly applications: number;
  readonly gangs: number;
  /** From the first submission until all members run; null if no job started. */
  readonly wait: Waiting | null;
  /** Present if the log records waits. */
  readonly calibration?: Calibration;
  /** The resource hours of completed work, rounded to two decimals. */
  readonly hours: number;
}

/** The figures of a run. Equal runs give equal summaries, byte for byte. */
export interface Summary {
  /** Present if the simulated waits are far from the recorded ones. Show it before any figure. */
  readonly calibrationWarning?: string;
  /** Present for a log without recorded waits: says so, and whether quotas were assumed. */
  readonly calibrationNote?: string;
  readonly workload: string;
  readonly profile: ProfileName;
  readonly startGate: Choices["startGate"];
  /** Null for a recording of a real scheduler. */
  readonly seed: number | null;
  readonly nodes: number;
  readonly resource: string;
  readonly capacity: number;
  /** Ascending by path. */
  readonly queues: readonly QueueSummary[];
  readonly total: QueueSummary;
  /** Ascending by size. */
  readonly sizes: readonly SizeClass[];
  readonly done: number;
  readonly rejected: number;
  readonly unfinished: number;
  /** The first application that was rejected, and why; null when none was. */
  readonly firstRejected: string | null;
  /** The first rejected application of each requested queue, with the reason. */
  readonly rejections: readonly string[];
  /** The first application that was left unfinished, and why; null when none was. */
  readonly firstUnfinished: string | null;
  readonly utilisation: Utilisation;
  /** The resource hours on each flavor or GPU model, including interrupted work. */
  readonly flavors?: readonly {
    readonly name: string;
    readonly capacity: number;
    readonly hours: number;
    /** By path. */
    readonly queues: Readonly<Record<string, number>>;
  }[];
  readonly gangs: {
    /** Attempts that ended by placeholder timeout. */
    readonly timedOut: number;
    /** Submissions beyond the first of a job. */
    readonly submittedAgain: number;
    /** Attempts in which only some of the placeholders were placed. */
    readonly partlyPlaced: number;
  };
  readonly lost: {
    /** Members that were evicted, suspended, lost with their node, or failed. */
    readonly members: number;
    /** The resource hours of interrupted work, rounded to two decimals. */
    readonly hours: number;
  };
  readonly placements: number;
  readonly requests: number;
  readonly calls: number;
}

/** A simulated or recorded run. */
export type ReportedRun = Omit<RunRecord, "seed"> & Pick<Summary, "seed">;

/** The wall time and speed of a simulation. Not deterministic. */
export interface RunCost {
  readonly wallMs: Millis;
  readonly placementsPerSecond: number;
}

/** Computes the summary of a run. */
export function summarize(run: ReportedRun): Summary {
  const { workload, profile, startGate, seed, nodes, resource, unit, capacity } = run;
  const { jobs, placements, requests, calls } = run;
  const queues = [...byQueue(jobs)].sort(([a], [b]) => compare(a, b));
  const windowStartAt = calibratedFrom(run);
  const all = summarizeQueue("all", jobs, run, windowStartAt);
  const byLeaf = queues.map(([path, own]) => summarizeQueue(path, own, run, windowStartAt));
  const warning = warnOfGap("The simulation", all.calibration, byLeaf, run.gapCause);
  return {
    ...optional("calibrationWarning", warning),
    ...optional("calibrationNote", run.calibrationNote),
    workload,
    profile,
    startGate,
    seed,
    nodes,
    resource,
    capacity: capacity / unit,
    queues: byLeaf,
    total: all,
    sizes: sizeClassesOf(run),
    done: countJobs(jobs, "done"),
    rejected: countJobs(jobs, "rejected"),
    unfinished: countJobs(jobs, "unfinished"),
    firstRejected: describeFirst(jobs, "rejected"),
    rejections: rejectionsOf(jobs),
    firstUnfinished: describeFirst(jobs, "unfinished"),
    utilisation: utilisationOf(run),
    ...optional("flavors", flavorHoursOf(run)),
    gangs: {
      timedOut: sumOver(jobs, (job) => job.timeouts),
      submittedAgain: sumOver(jobs, (job) => Math.max(0, job.attempts - 1)),
      partlyPlaced: sumOver(jobs, (job) => job.partlyPlaced),
    },
    lost: {
      members: sumOver(jobs, (job) => job.broken),
      hours: hoursOf(
        sumOver(jobs, (job) => job.lost),
        unit,
      ),
    },
    placements,
    requests,
    calls,
  };
}

/** Computes the speed of a simulation from its wall time. */
export function costOf(run: RunRecord, wallMs: Millis): RunCost {
  const seconds = Math.max(1, wallMs) / 1000;
  return { wallMs, placementsPerSecond: Math.round(run.placements / seconds) };
}

function flavorHoursOf({ flavors, unit }: ReportedRun): Summary["flavors"] {
  return flavors?.map(({ name, capacity, used }) => ({
    name,
    capacity: capacity / unit,
    hours: hoursOf(sumOf(Object.values(used)), unit),
    queues: Object.fromEntries(
      Object.entries(used).map(([path, work]) => [path, hoursOf(work, unit)]),
    ),
  }));
}

function summarizeQueue(
  queue: string,
  jobs: readonly JobRecord[],
  run: ReportedRun,
  windowStartAt: Millis,
): QueueSummary {
  return {
    queue,
    ...optional("displayName", findDisplayName(run, queue)),
    applications: jobs.length,
    gangs: jobs.filter((job) => job.gang).length,
    wait: waitingOf(waitsOf(jobs)),
    ...totalCausesOf(jobs),
    ...optional("calibration", calibrationOf(jobs, windowStartAt)),
    hours: hoursOf(
      sumOver(jobs, (job) => job.worked),
      run.unit,
    ),
    ...preemptionCostOf(jobs, run, queue),
  };
}

function describeFirst(jobs: readonly JobRecord[], outcome: JobRecord["outcome"]): string | null {
  const job = jobs.find((each) => each.outcome === outcome);
  return job === undefined ? null : `${job.id}: ${job.reason}`;
}

function rejectionsOf(jobs: readonly JobRecord[]): string[] {
  const rejected = jobs.filter((job) => job.outcome === "rejected");
  return [...byQueue(rejected).values()].flatMap((own) => describeFirst(own, "rejected") ?? []);
}

function countJobs(jobs: readonly JobRecord[], outcome: JobRecord["outcome"]): number {
  return jobs.filter((job) => job.outcome === outcome).length;
}

function sumOver(jobs: readonly JobRecord[], figure: (job: JobRecord) => number): number {
  return jobs.reduce((sum, job) => sum + figure(job), 0);
}
