// This file implements the calls of a `Job` on its `JobController`. There are two kinds:
//
// - Changes (`cancel`, `setPriority`, `setRunTimeLimit`) go through the outbox, and resolve once
//   they are persisted.
// - Explanations (`renderWhy`, `explain`) add to the scheduler's pending reason what only the pool
//   knows: dependencies, the backoff before a retry, machines that are out of service, and doubts.
//
// The user must hear of a `Doubt`, because a bug in the script looks the same as broken hardware.

import type { Millis } from "../../core/base/time.js";
import type { UpdateApplication } from "../../core/contract/input.js";
import { checkOption, decodeDuration } from "../../host/option-checks.js";
import { renderForecast } from "../../query/forecast/render-forecast.js";
import { quote, renderDuration, renderSome } from "../../query/render-amount.js";
import { noteReported } from "../registry/job-sets.js";
import { specValue } from "../store/stored-values.js";
import { needsClosedCapacity } from "./job-asks.js";
import type { JobController } from "./job-controller.js";
import { findUnreachable } from "./job-failures.js";
import type { Doubt, HandleMethods } from "./job-handle.js";
import { indexOf } from "./job-requests.js";
import type { Attempt } from "./member.js";
import { publicWhyOf, type Reason } from "./public-error.js";
import { taskGroupsOf } from "./task-groups.js";

/**
 * The reason of a job that fits only with drained machines or withheld devices. It replaces that of
 * the scheduler, which would say that the job cannot start, and advise more nodes.
 */
const needsClosedText = "needs capacity that is out of service";

/** Creates the functions through which a job's handle reaches its controller. */
export function methodsOf(job: JobController): HandleMethods {
  const { spec, records } = job;
  return {
    spec,
    records,
    progress: () => job.progress,
    queue: () => job.application?.submission.queue ?? job.progress.queue ?? spec.queue,
    why: () => renderWhy(job),
    explain: () => explain(job),
    forecast: () => (job.job.state === "waiting" ? job.context.startOf(spec.id) : undefined),
    doubt: () => findDoubt(job),
    cancel: () => cancel(job),
    setPriority: (priority) => setPriority(job, priority),
    setRunTimeLimit: (limit) => setRunTimeLimit(job, limit),
  };
}

/**
 * Cancels a job. Resolves to true once that is persisted, or if the job has ended already, and to
 * false if the pool is closed.
 */
async function cancel(job: JobController): Promise<boolean> {
  if (job.job.isOver) return true;
  const { outbox, warn } = job.context;
  let isApplied = false;
  outbox.whenIdle(() => {
    isApplied = !job.isClosed;
    // The user knows that this job will not succeed. A later job of the same name then counts as
    // its correction, for commands that wait for that name.
    if (isApplied) noteReported(job);
    job.stop({ state: "cancelled", why: "it was cancelled" });
  });
  const isPersisted = await outbox.settled().then(
    () => isApplied,
    () => false,
  );
  if (!isPersisted) warn(`job "${job.spec.id}" was not cancelled, because its pool is closed`);
  return isPersisted;
}

async function setPriority(job: JobController, priority: number): Promise<void> {
  // `| 0` leaves only a 32-bit integer unchanged.
  const isValid = typeof priority === "number" && (priority | 0) === priority;
  checkOption(isValid, "priority", "a 32-bit integer", priority);
  await applyChange(job, "setPriority", { priority }, () => job.update({ priority }));
}

async function setRunTimeLimit(job: JobController, limit: string | Millis): Promise<void> {
  const { spec, attempts, context, progress } = job;
  const runTimeLimitMs = decodeDuration("the time limit", limit);
  // A job that stops only in order to restart (`waiting`) can still use the new limit.
  if (progress.ending && progress.ending.state !== "waiting")
    throw new Error(`job ${quote(spec.id)} has ended or is stopping: ${progress.ending.why}`);
  expectTimeLeft(job, runTimeLimitMs);
  await applyChange(job, "setRunTimeLimit", { runTimeLimitMs }, () => {
    spec.runTimeLimitMs = runTimeLimitMs;
    context.outbox.persist(specValue(spec));
    for (const attempt of attempts.values()) context.launcher.followLimit(attempt);
  });
}

/**
 * Throws if a time limit would end a running member at once. The limit counts from the member's
 * start, and its user probably means "two more hours".
 */
export function expectTimeLeft({ spec, attempts, context }: JobController, limitMs: Millis): void {
  for (const { placedAt, stopReason } of attempts.values()) {
    if (stopReason !== undefined || placedAt + limitMs > context.timers.now()) continue;
    const problem = `job ${quote(spec.id)} has already run for ${renderDuration(limitMs)} or more`;
    throw new RangeError(`${problem}, and a time limit counts from each member's start`);
  }
}

/**
 * Changes a job in the pool and in the scheduler, and resolves once that is persisted. Does nothing
 * if the job has ended, and rejects if the pool is closed.
 *
 * @param name  the user's call, for the error message
 * @param fields  the change in the scheduler
 * @param apply  makes the change in the pool
 */
async function applyChange(
  job: JobController,
  name: string,
  fields: Partial<UpdateApplication>,
  apply: () => void,
): Promise<void> {
  const { outbox, canUpdate } = job.context;
  if (!canUpdate) throw new Error(`${name} needs the batch profile`);
  if (job.job.isOver) return;
  let isClosed = false;
  outbox.whenIdle(() => {
    isClosed = job.isClosed;
    if (isClosed || job.outcome !== undefined) return;
    apply();
    outbox.send([{ kind: "updateApplication", applicationID: job.spec.id, ...fields }]);
  });
  await outbox.settled();
  if (isClosed) throw new Error("this pool was closed");
}

/**
 * Tells the scheduler up to which time a job's work is saved, so that it can judge what a
 * preemption would lose. One member reports for a whole gang. Of independent members, the oldest
 * checkpoint counts, and a member without one counts from its start.
 */
export function reportCheckpoint(
  { spec, context, attempts }: JobController,
  attempt: Attempt,
): void {
  if (!context.canUpdate || attempts.get(attempt.key) !== attempt) return;
  attempt.checkpointAt = context.timers.now();
  let checkpointAt = Infinity;
  for (const each of spec.gang ? [attempt] : attempts.values())
    checkpointAt = Math.min(checkpointAt, Math.floor(each.checkpointAt ?? each.placedAt));
  context.outbox.send([{ kind: "updateApplication", applicationID: spec.id, checkpointAt }]);
}

function findDoubt(job: JobController, isPublic = false): Doubt | undefined {
  const { spec, context, application } = job;
  // Quarantined hardware is known to be broken, and so is no doubt.
  const places = context.quarantine
    .barring(spec)
    .flatMap((sweep) => [...sweep.places.keys()].map((it) => ({ ...it, sweep })))
    .filter(
      ({ isQuarantined, device }) =>
        !isQuarantined && (!device || taskGroupsOf(spec).some(({ each }) => each[device.resource])),
    );
  if (!places[0] || !application?.asks.size) return undefined;
  const { device, sweep, machine } = places[0];
  const names = renderSome([...new Set(places.map(({ name }) => name))], 2);
  const why = `waiting for another ${device?.resource ?? "machine"}, because jobs like it keep failing on ${names}`;
  return { why, error: isPublic ? sweep.publicError : sweep.error, machine };
}

/**
 * Says why a job is in its state, for its handle, the command line and the status page.
 *
 * @param isPublic  leaves out the output of its members
 */
export function renderWhy(job: JobController, isPublic = false): string {
  const { spec, progress, attempts, retries } = job;
  const { change, publicWhy } = job.statuses.latest;
  const textOf = (reason: Reason): string => (isPublic ? publicWhyOf(reason, spec.id) : reason.why);
  const why = textOf({ why: change.why, publicWhy });
  const { crashGuard, timers, pendingReason } = job.context;
  const awaited = job.context.dependencies.awaitedBy(job).map(quote);
  if (awaited.length > 0) return `waiting for ${renderSome(awaited, 5)} to succeed`;
  if (progress.isBlocked && spec.concurrency && job.outcome === undefined)
    return `waiting for its turn, with a concurrency limit of ${spec.concurrency.limit}`;
  if (isWaiting(job)) {
    const doubt = findDoubt(job, isPublic);
    if (doubt) return `${doubt.why}; cancel it if this is a bug: ${doubt.error}`;
    const backoffMs = Math.max(0, (retries?.nextDueAt ?? Infinity) - timers.now());
    const backoff = backoffMs < Infinity && `next retry in ${renderDuration(backoffMs)}`;
    const closed = job.context.outOfService();
    const needsClosed = closed.length > 0 && needsClosedCapacity(job);
    const reasons = [
      why,
      job.refusal && `the queues no longer take it: ${job.refusal}`,
      backoff,
      needsClosed ? `it ${needsClosedText}` : pendingReason(spec.id),
      ...closed.map(({ clause }) => clause),
    ];
    return reasons.filter(Boolean).join("; ") || "waiting to be scheduled";
  }
  const stopping = [...attempts.values()].find(({ stopReason }) => stopReason !== undefined);
  if (stopping?.stopReason !== undefined) {
    const cause = textOf(progress.ending ?? stopping.stopReason);
    const { key, machine } = stopping;
    const where =
      job.context.unreachableSince(machine) !== undefined
        ? ` on the unreachable ${quote(machine)}`
        : "";
    return `${cause}; waiting for member ${indexOf(key)} to stop${where}`;
  }
  const silent = findUnreachable(job);
  if (silent !== undefined)
    return `member ${indexOf(silent.key)} is on the unreachable ${quote(silent.machine)}, and restarts if that machine is removed`;
  if (!crashGuard.isHolding(spec.id)) return why;
  return "the host crashed repeatedly, so recovered jobs are restarted in turn";
}

/** Whether a job waits for capacity or for a retry, as a running gang that lacks a member does. */
export function isWaiting({ job, spec, progress, attempts, remaining }: JobController): boolean {
  if (job.state !== "running") return job.state === "waiting";
  return spec.gang && progress.ending === null && attempts.size < remaining;
}

/** The remedy for a job that fits only with capacity that is out of service; otherwise undefined. */
export function findClosedAdvice(job: JobController): string | undefined {
  const remedies = job.context.outOfService().map(({ remedy }) => remedy);
  if (remedies.length === 0 || !needsClosedCapacity(job)) return undefined;
  return `To unblock it, ${remedies.join(", or ")}.`;
}

function explain(job: JobController): string | undefined {
  const { spec, statuses, context, application } = job;
  const { state, why } = statuses.latest.change;
  if (state === "waiting") {
    const clauses = context.outOfService().map(({ clause }) => clause);
    const [closed, advice] = [clauses.join("; "), findClosedAdvice(job)];
    if (advice) return `It ${needsClosedText} (${closed}). ${advice}`;
    // With a doubt, `renderWhy` returns the text of that doubt.
    const doubt = findDoubt(job) && `It is ${renderWhy(job)}`;
    const reason = context.explain(spec.id);
    const start = context.startOf(spec.id);
    const forecast = start && renderForecast(start, context.timers.now());
    return (
      reason &&
      [reason, closed && `Some capacity is out of service (${closed}).`, forecast, doubt]
        .filter(Boolean)
        .join(" ")
    );
  }
  const pending = application?.asks.size && context.explain(spec.id);
  return state === "running" && pending ? `${why}. ${pending}` : undefined;
}
