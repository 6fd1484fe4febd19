// The terminal and the HTML report both show a run's summary.
//
// A run measures one resource. Its records count base units, and a summary counts displayed units:
// `run.unit` is 1000 for vcore, so 4,000 becomes 4 cores. Resource hours are an amount times its
// duration, so 8 GPUs for 30 minutes are 4 hours.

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
import { isStillWaiting, jobStates, type ReportedJob, renderJobName } from "./reported-job.js";
import { hoursOf, sumOf } from "./sums.js";
import { type Utilisation, utilisationOf } from "./utilisation.js";
import { type Waiting, waitingOf } from "./waiting.js";

/** The figures of one leaf queue, or of all queues together. */
export interface QueueSummary extends PreemptionCost, WaitCauses {
  /** The path of the leaf queue, or `all` for the total. */
  readonly queue: string;
  /** The path as the log spells it, if that differs. */
  readonly displayName?: string;
  /** The number of jobs, whatever their outcome. */
  readonly applications: number;
  /** How many of the jobs are gangs. */
  readonly gangs: number;
  /** The time from a job's first submission until it started; null without any such wait. */
  readonly wait: Waiting | null;
  /** How many jobs of a recording count in `wait` with their wait so far. Absent: none. */
  readonly stillWaiting?: number;
  /** The recorded and the simulated waits of the same jobs. Present if the log records waits. */
  readonly calibration?: Calibration;
  /** The resource hours of completed work, and of a recording's running work, to two decimals. */
  readonly hours: number;
}

/** The figures of a run. Equal runs give equal summaries, byte for byte. */
export interface Summary {
  /**
   * A warning that the simulated waits are far from the recorded ones. Show it before any figure.
   */
  readonly calibrationWarning?: string;
  /** For a store that has dropped its oldest calls: a warning that says when the report begins. */
  readonly historyWarning?: string;
  /** For a log without recorded waits: a note that says so, and whether quotas were assumed. */
  readonly calibrationNote?: string;
  /** The name of the workload. */
  readonly workload: string;
  /** The profile that the run used. */
  readonly profile: ProfileName;
  /** The condition under which the run admitted a gang. */
  readonly startGate: Choices["startGate"];
  /** The seed of the simulation; null for a recording of a real scheduler. */
  readonly seed: number | null;
  /** The number of nodes. */
  readonly nodes: number;
  /** The resource type in which the run is measured. */
  readonly resource: string;
  /** The total capacity of the nodes, in displayed units of `resource`, such as whole cores. */
  readonly capacity: number;
  /** The figures of each queue that had a job, in ascending order of path. */
  readonly queues: readonly QueueSummary[];
  /** The figures of all jobs together. */
  readonly total: QueueSummary;
  /** The waits of the jobs by class of size, from the smallest to the largest. */
  readonly sizes: readonly SizeClass[];
  /** The number of jobs that finished. */
  readonly done: number;
  /** The number of jobs that the scheduler refused. */
  readonly rejected: number;
  /** The number of jobs that used up their attempts, or had not finished when the run ended. */
  readonly unfinished: number;
  /** For a recording: how many of the unfinished jobs are in each state. Absent: none. */
  readonly states?: Readonly<Partial<Record<NonNullable<ReportedJob["state"]>, number>>>;
  /** The first job of a pool that failed, and why. Absent: none. */
  readonly firstFailed?: string;
  /** The first application that was rejected, and why; null when none was. */
  readonly firstRejected: string | null;
  /** The first rejected application of each requested queue, with the reason. */
  readonly rejections: readonly string[];
  /** The first application that was left unfinished without a state, and why; null when none was. */
  readonly firstUnfinished: string | null;
  /** How much of the cluster's capacity was used. */
  readonly utilisation: Utilisation;
  /** The resource hours on each flavor or GPU model, including interrupted work. */
  readonly flavors?: readonly {
    readonly name: string;
    readonly capacity: number;
    readonly hours: number;
    /** The resource hours of each queue on this flavor, by path. */
    readonly queues: Readonly<Record<string, number>>;
  }[];
  /** Counts of the trouble that gangs had in starting. */
  readonly gangs: {
    /** The number of attempts that reached the placeholder timeout. */
    readonly timedOut: number;
    /** The number of submissions beyond the first of each job. */
    readonly submittedAgain: number;
    /** The number of attempts that had, for a time, only some of their placeholders placed. */
    readonly partlyPlaced: number;
  };
  /** What interruptions cost. */
  readonly lost: {
    /** The number of members that were evicted, suspended, lost with their node, or failed. */
    readonly members: number;
    /** The resource hours of interrupted work, rounded to two decimals. */
    readonly hours: number;
  };
  /** The number of allocations made, including placeholders and the members that replaced them. */
  readonly placements: number;
  /** The number of requests that the scheduler received. */
  readonly requests: number;
  /** The number of calls of the scheduler. One call can carry many requests. */
  readonly calls: number;
}

/** The result of a simulated run, or of a recorded one, whose `seed` may be null. */
export type ReportedRun = Omit<RunRecord, "seed" | "jobs"> &
  Pick<Summary, "seed" | "historyWarning"> & {
    /** The result of each job, in the order of submission. */
    readonly jobs: readonly ReportedJob[];
  };

/** The wall time and speed of a simulation. Not deterministic. */
export interface RunCost {
  readonly wallMs: Millis;
  readonly placementsPerSecond: number;
}

/** Computes the figures of a run, for each queue and in total. `renderSummary` prints them. */
export function summarize(run: ReportedRun): Summary {
  const { workload, profile, startGate, seed, nodes, resource, unit, capacity } = run;
  const { jobs, placements, requests, calls } = run;
  const queues = [...byQueue(jobs)].sort(([a], [b]) => compare(a, b));
  const windowStartAt = calibratedFrom(run);
  const all = summarizeQueue("all", jobs, run, windowStartAt);
  const byLeaf = queues.map(([path, own]) => summarizeQueue(path, own, run, windowStartAt));
  const warning = warnOfGap("The simulation", all.calibration, byLeaf, run.gapCause);
  const states = jobStates
    .map((state) => [state, jobs.filter((job) => job.state === state).length] as const)
    .filter(([, count]) => count > 0);
  // A real shim may also submit a job that is no gang again, for a retry.
  const resubmitted = seed === null ? jobs.filter((job) => job.gang) : jobs;
  return {
    ...optional("calibrationWarning", warning),
    ...optional("historyWarning", run.historyWarning),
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
    ...(states.length > 0 && { states: Object.fromEntries(states) }),
    ...optional("firstFailed", describeFirst(jobs, "failed") ?? undefined),
    firstRejected: describeFirst(jobs, "rejected"),
    rejections: rejectionsOf(jobs),
    firstUnfinished: describeFirst(jobs, "unfinished"),
    utilisation: utilisationOf(run),
    ...optional("flavors", flavorHoursOf(run)),
    gangs: {
      timedOut: sumOf(jobs.map((job) => job.timeouts)),
      submittedAgain: sumOf(resubmitted.map((job) => Math.max(0, job.attempts - 1))),
      partlyPlaced: sumOf(jobs.map((job) => job.partlyPlaced)),
    },
    lost: {
      members: sumOf(jobs.map((job) => job.broken)),
      hours: hoursOf(sumOf(jobs.map((job) => job.lost)), unit),
    },
    placements,
    requests,
    calls,
  };
}

/** Computes the speed of a simulation from its wall time. */
export function costOf(run: RunRecord, wallMs: Millis): RunCost {
  // At least 1 ms, so that the rate is finite.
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
    ...optional("stillWaiting", jobs.filter(isStillWaiting).length || undefined),
    ...totalCausesOf(jobs),
    ...optional("calibration", calibrationOf(jobs, windowStartAt)),
    hours: hoursOf(sumOf(jobs.map((job) => job.worked)), run.unit),
    ...preemptionCostOf(jobs, run, queue),
  };
}

function describeFirst(
  jobs: readonly ReportedJob[],
  outcome: ReportedJob["outcome" | "state"],
): string | null {
  const job = jobs.find((each) => (each.state ?? each.outcome) === outcome);
  return job === undefined ? null : `${renderJobName(job)}: ${job.reason}`;
}

function rejectionsOf(jobs: readonly JobRecord[]): string[] {
  const rejected = jobs.filter((job) => job.outcome === "rejected");
  return [...byQueue(rejected).values()].flatMap((own) => describeFirst(own, "rejected") ?? []);
}

function countJobs(jobs: readonly JobRecord[], outcome: JobRecord["outcome"]): number {
  return jobs.filter((job) => job.outcome === outcome).length;
}
