// This file decides what a failed member or a lost machine costs a job.
//
// `retry` handles a failure. It uses one of the job's retries, chooses the backoff, and decides
// whether the scheduler holds the member's place meanwhile.
//
// `recordLoss` handles a lost machine, which uses no retry. The difficulty is that the other
// members notice the loss first. For example, the machine of rank 1 dies, and rank 0 fails 10
// seconds later with a broken connection. The pool removes the machine only minutes later. So the
// `ending` that rank 0 has caused is *provisional*. If a machine is lost before all members have
// stopped, the failure is *revoked*: the job gets its retry back, and restarts. A gang that
// restarts single members has no ending, and keeps `recentFailures` for the same purpose.

import type { Millis } from "../../core/base/time.js";
import { prefersFreeMachine } from "../faults/avoid-machines.js";
import { avoidanceOf, sendAsks } from "./job-asks.js";
import type { JobController } from "./job-controller.js";
import type { JobProgress, RecentFailure } from "./job-progress.js";
import { indexOf, nextKey, release, releaseForRetry } from "./job-requests.js";
import type { Attempt } from "./member.js";
import { reasonOf } from "./public-error.js";
import { holdForRestart } from "./restart-hold.js";
import { isWorthHolding, wholeJob } from "./retries.js";

/** A job fails after this many early losses in a row, since it may be what kills its machines. */
const maxEarlyLosses = 5;
/**
 * A failure or a loss is *early* within this time of the attempt's start. A longer run resets the
 * backoff, and the count of losses, so that a job on spot machines can go on.
 */
const earlyMs = 10 * 60_000;
/** A peer may notice a lost machine this long before the pool does. */
const noticeMs = 60_000;

/**
 * Releases a failed member, and restarts it or its whole job. Fails the job if no retry is left, or
 * if the member has thrown a `NonRetryableError`.
 */
export function retry(job: JobController, attempt: Attempt, failure: string): void {
  const { key, machine, isRetryable } = attempt;
  const { spec, context } = job;
  const { retries, restart } = spec;
  const failures = job.progress.failures + 1;
  job.update({ failures });
  const what = (error: string): string => `member ${indexOf(key)} failed on ${machine}: ${error}`;
  const isProvisional = isRetryable && mayRestartWhole(job);
  if (failures > retries || !isRetryable) {
    // Until its peers have stopped, one of them may turn out to be lost, which restarts the job. So
    // hold its places if a restart with a backoff of 0 would.
    const keepsCapacity = isProvisional && isWorthHolding(spec, 0, job.remaining);
    if (keepsCapacity) holdForRestart(job, [...job.attempts.values()]);
    context.outbox.send([keepsCapacity ? releaseForRetry(spec, key) : release(spec, key)]);
    const reason = reasonOf(attempt, failure, what);
    return job.stop({ state: "failed", ...reason, isProvisional, keepsCapacity });
  }
  const reason = reasonOf(
    attempt,
    failure,
    (it) => `${what(it)} (retry ${failures} of ${retries})`,
  );
  resetBackoff(job, [attempt]);
  const isEarly = context.timers.now() - attempt.placedAt < earlyMs;
  // A job has evicted other jobs to get its machines, and then keeps crashing. If it gave the
  // machines up for each backoff, it would evict again for each retry. So it *stays put*: it keeps
  // them. It may leave after its first failure, and when the machine may be to blame for an early
  // one.
  const mayLeave = failures === 1 || (isEarly && isMachineSuspect(job, attempt));
  const staysPut = !mayLeave && job.progress.hasEvicted === true;
  if (isEarly) job.update({ failedEarlyOn: machine });
  const backoffMs = job.getRetries().recordFailure(key, machine, staysPut);
  // The retry would return to a held place, so none is held if it should go elsewhere: a process
  // outside the pool uses its device, jobs like this one keep failing on some hardware (`barring`),
  // or a machine that it prefers is free.
  const keepsCapacity =
    isWorthHolding(spec, backoffMs, job.remaining, staysPut) &&
    !context.withheld.isOccupied(attempt) &&
    context.quarantine.barring(spec).length === 0 &&
    !prefersFreeMachine(
      avoidanceOf(job, key),
      spec,
      job.application?.held ?? [],
      context.partition(),
    );
  if (keepsCapacity && restart === "all") holdForRestart(job, [...job.attempts.values()]);
  context.outbox.send([keepsCapacity ? releaseForRetry(spec, key) : release(spec, key)]);
  if (restart === "all")
    return job.stop({ state: "waiting", ...reason, backoffMs, keepsCapacity, isProvisional });
  // The gang runs on. Remember this failure, and the earlier ones that a loss could still revoke.
  if (spec.gang) {
    const earlier = findRevocable(job, [...job.attempts.values()]);
    job.update({ recentFailures: [...earlier, { at: context.timers.now(), index: indexOf(key) }] });
  }
  if (backoffMs === 0) sendAsks(job, [nextKey(key)]);
  else job.getRetries().backOff(nextKey(key), backoffMs);
  job.publish(job.attempts.size > 0 ? "running" : "waiting", reason);
}

/**
 * Whether the machine, rather than the job, may have caused an early failure. The machine is
 * suspect in two cases:
 *
 * - This is the first early failure in a row.
 * - The previous one was on the same machine, but this member has not failed there before. One
 *   broken machine explains both.
 */
function isMachineSuspect({ progress, retries }: JobController, attempt: Attempt): boolean {
  const { key, machine } = attempt;
  if (progress.failedEarlyOn === undefined) return true;
  return progress.failedEarlyOn === machine && !retries?.failedMachines(key).includes(machine);
}

/**
 * Resets the backoff of those ended attempts that have run for long. The backoff is meant for crash
 * loops, and a long run shows that there is none.
 */
export function resetBackoff(job: JobController, ended: readonly Attempt[]): void {
  const longRuns = ended.filter(({ placedAt }) => job.context.timers.now() - placedAt >= earlyMs);
  for (const { key } of longRuns) job.retries?.resetBackoff(key);
  if (longRuns.length > 0 && job.progress.failedEarlyOn) job.update({ failedEarlyOn: undefined });
}

/**
 * Whether the whole job may restart, as it does when a failure is revoked. A job that restarts
 * single members must not repeat a success, so it qualifies only as a gang that has had none.
 */
export function mayRestartWhole({ spec, remaining }: JobController): boolean {
  return spec.restart === "all" || (spec.gang && remaining === spec.members);
}

/**
 * Whether a job is stopping for a worker's failure, although the command of its launcher had exited
 * with 0. Such an exit is reported only when the processes that the command has left are gone, which
 * can take longer than a worker's failure is deferred.
 */
export function isLateLauncherSuccess(
  { spec, progress }: JobController,
  attempt: Attempt,
): boolean {
  const { ending } = progress;
  if (!spec.launcher || indexOf(attempt.key) > 0 || attempt.exit?.exitCode !== 0) return false;
  return ending !== null && ending.kind === undefined && ending.state !== "cancelled";
}

/** Finds a running attempt whose machine has stopped sending heartbeats. */
export function findUnreachable({ attempts, context }: JobController): Attempt | undefined {
  return [...attempts.values()].find(
    ({ machine }) => context.unreachableSince(machine) !== undefined,
  );
}

/**
 * Accounts for members that were lost with their machine. It revokes a failure if the job is still
 * stopping for it, or if its gang has run on while the machine was silent. A job that keeps losing
 * machines fails.
 */
export function recordLoss(
  job: JobController,
  lost: readonly Attempt[],
  why: string,
  isPlanned: boolean,
): void {
  const { ending, failures } = job.progress;
  if (ending !== null) {
    if (!ending.isProvisional) return;
    job.retries?.clear();
    // Keep the places if the revoked ending did, or if a restart with a backoff of 0 would. The
    // second test alone is not enough: after a restart of the pool, `remaining` lacks the members
    // that have already stopped, as if they had succeeded.
    const keepsCapacity = ending.keepsCapacity || isWorthHolding(job.spec, 0, job.remaining);
    // A timeout has used no retry.
    job.update({
      failures: ending.kind === "timeout" ? failures : failures - 1,
      ending: ending.next ?? { state: "waiting", kind: "machine", why, keepsCapacity },
    });
  }
  revokeRecentFailures(job, lost);
  if (isPlanned) return;
  const losses = countLosses(job.progress.losses, lost, job.context.timers.now());
  job.update({ losses });
  if (!Object.values(losses).includes(maxEarlyLosses)) return;
  const count = `${maxEarlyLosses} machines in a row were lost soon after it started on them`;
  job.stop({ state: "failed", kind: "machine", why: `${why}; ${count}` });
}

function revokeRecentFailures(job: JobController, lost: readonly Attempt[]): void {
  const revoked = new Set(findRevocable(job, lost));
  if (revoked.size === 0) return;
  const { failures, recentFailures = [] } = job.progress;
  job.update({
    failures: failures - revoked.size,
    recentFailures: recentFailures.filter((failure) => !revoked.has(failure)),
  });
  job.retries?.revoke(revoked.size);
}

/**
 * Lists the recent failures that the loss of one of these peers would explain: those of another
 * member, at a time when the peer's machine may already have been dead.
 */
function findRevocable(
  { context, progress }: JobController,
  peers: readonly Attempt[],
): RecentFailure[] {
  const now = context.timers.now();
  // A peer's machine may have died `noticeMs` before it was found silent, or before now if it has
  // not been, but not before the peer was placed on it.
  const earliestDeathOf = ({ machine, placedAt }: Attempt): Millis =>
    Math.max(placedAt, (context.unreachableSince(machine) ?? now) - noticeMs);
  return (progress.recentFailures ?? []).filter(({ at, index }) =>
    peers.some((peer) => indexOf(peer.key) !== index && at >= earliestDeathOf(peer)),
  );
}

/** Returns the counts of early losses in a row, after these attempts were lost together. */
function countLosses(
  before: JobProgress["losses"],
  lost: readonly Attempt[],
  now: Millis,
): Record<string, number> {
  const counts = { ...before };
  for (const { spec, key, placedAt } of lost) {
    const scope = spec.restart === "all" ? wholeJob : indexOf(key);
    if (now - placedAt < earlyMs) counts[scope] = (before?.[scope] ?? 0) + 1;
    else delete counts[scope];
  }
  return counts;
}
