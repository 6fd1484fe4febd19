import type { AllocationAsk } from "../../core/contract/input.js";
import type { Ask } from "../../core/model/application/ask.js";
import {
  avoidTag,
  encodeAvoidance,
  fitsElsewhere,
  type RetryDemand,
} from "../faults/avoid-machines.js";
import { sweepTag } from "../faults/sweeps.js";
import type { JobController } from "./job-controller.js";
import { ask, withdraw } from "./job-requests.js";
import type { JobSpec } from "./job-spec.js";

/**
 * Asks the scheduler for the attempts with these keys. They must share their failure history,
 * because the first key decides which machines all of them avoid.
 */
export function sendAsks(job: JobController, keys: readonly string[]): void {
  const avoidance = avoidanceOf(job, keys[0] ?? "") ?? job.context.quarantine.preference;
  job.context.outbox.send(keys.map((key) => askOf(job, key, avoidance)));
}

/**
 * Sends a job's pending asks again with their `sweepTag`, once its sweep is barred from some
 * hardware.
 */
export function tagWithSweep(job: JobController): void {
  if (job.progress.ending !== null) return;
  for (const { key, shape } of job.application?.asks.rows() ?? []) {
    if (shape.placeholder || shape.tags[sweepTag] === job.context.quarantine.tagOf(job.spec, key))
      continue;
    job.context.outbox.send([withdraw(job.spec, key), askOf(job, key, shape.tags[avoidTag])]);
  }
}

function askOf(job: JobController, key: string, avoidance: string | undefined): AllocationAsk {
  const { quarantine, launcher } = job.context;
  let tags: AllocationAsk["tags"] = avoidance === undefined ? undefined : { [avoidTag]: avoidance };
  const sweep = quarantine.tagOf(job.spec, key);
  if (sweep !== undefined) tags = { ...tags, [sweepTag]: sweep };
  return ask(currentSpecOf(job), key, tags, launcher.gracePeriodMs);
}

function currentSpecOf({ spec, progress: { priority } }: JobController): JobSpec {
  return priority === undefined ? spec : { ...spec, priority };
}

/** The value of `avoidTag` for a retry; undefined if the member has failed nowhere. */
export function avoidanceOf(job: JobController, key: string): string | undefined {
  const machines = job.retries?.failedMachines(key) ?? [];
  if (machines.length === 0) return undefined;
  const demand = demandOf(job, job.retries?.mayWait(key) ?? false);
  return encodeAvoidance(machines, demand, job.context.partition());
}

/** Whether a job of equal members fits the pool only with machines or devices that take no work. */
export function needsClosedCapacity(job: JobController): boolean {
  const partition = job.context.partition();
  if (!partition || job.spec.taskGroups || !job.application?.asks.size) return false;
  const fits = (isAllOpen: boolean): boolean =>
    fitsElsewhere(new Set(), demandOf(job, false), partition, isAllOpen);
  return !fits(false) && fits(true);
}

function demandOf({ spec, attempts, remaining }: JobController, mayWait: boolean): RetryDemand {
  const runningOn = spec.gang ? [...attempts.values()].map(({ machine }) => machine) : [];
  return { spec, members: spec.gang ? remaining : 1, runningOn, mayWait };
}

/** Decides again whether pending retries should wait for machines they have not failed on. */
export function reviewAvoidance(job: JobController, asks?: Iterable<Ask>): void {
  if (job.retries === undefined || job.progress.ending !== null) return;
  const { spec, context } = job;
  let avoidance: string | undefined;
  for (const { key, shape } of asks ?? job.application?.asks.rows() ?? []) {
    // The members of a gang share one failure history, so the first answer serves them all.
    if (avoidance === undefined || !spec.gang) avoidance = avoidanceOf(job, key);
    if (avoidance === undefined || avoidance === shape.tags[avoidTag]) continue;
    context.outbox.send([withdraw(spec, key), askOf(job, key, avoidance)]);
  }
}
