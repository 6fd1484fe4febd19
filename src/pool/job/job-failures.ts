import type { Millis } from "../../core/base/time.js";
import { prefersFreeMachine } from "../faults/avoid-machines.js";
import { avoidanceOf, sendAsks } from "./job-asks.js";
import type { JobController } from "./job-controller.js";
import type { JobProgress, RecentFailure } from "./job-progress.js";
import { indexOf, nextKey, release, releaseForRetry } from "./job-requests.js";
import type { Attempt } from "./member.js";
import { holdForRestart } from "./restart-hold.js";
import { isWorthHolding, wholeJob } from "./retries.js";

/** A job fails after this many early losses in a row, since it may be what kills its machines. */
const maxEarlyLosses = 5;
/** A longer run starts the count of losses again, as on spot machines, and the backoff too. */
const earlyMs = 10 * 60_000;
/** A peer may notice a lost machine this long before the pool does. */
const noticeMs = 60_000;

/** Releases a failed member, and restarts it or its whole job if a retry is left. */
export function retry(job: JobController, attempt: Attempt, failure: string): void {
  const { key, machine, isRetryable } = attempt;
  const { spec, context } = job;
  const { retries, restart } = spec;
  const failures = job.progress.failures + 1;
  job.update({ failures });
  const what = `member ${indexOf(key)} failed on ${machine}: ${failure}`;
  const isProvisional = isRetryable && mayRestartWhole(job);
  if (failures > retries || !isRetryable) {
    // Until its peers have stopped, one of them may turn out to be lost, which restarts the job.
    const keepsCapacity = isProvisional && isWorthHolding(spec, 0, job.remaining);
    if (keepsCapacity) holdForRestart(job, [...job.attempts.values()]);
    context.outbox.send([keepsCapacity ? releaseForRetry(spec, key) : release(spec, key)]);
    return job.stop({ state: "failed", why: what, isProvisional, keepsCapacity });
  }
  const why = `${what} (retry ${failures} of ${retries})`;
  resetBackoff(job, [attempt]);
  const isEarly = context.timers.now() - attempt.placedAt < earlyMs;
  // A job that fails by its own fault keeps the machines that it has, since it would have to evict
  // whichever job took them during its backoff.
  const mayLeave = failures === 1 || (isEarly && isMachineSuspect(job, attempt));
  const staysPut = !mayLeave && job.progress.hasEvicted === true;
  if (isEarly) job.update({ failedEarlyOn: machine });
  const backoffMs = job.getRetries().recordFailure(key, machine, staysPut);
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
    return job.stop({ state: "waiting", why, backoffMs, keepsCapacity, isProvisional });
  if (spec.gang) {
    const earlier = findRevocable(job, [...job.attempts.values()]);
    job.update({ recentFailures: [...earlier, { at: context.timers.now(), index: indexOf(key) }] });
  }
  if (backoffMs === 0) sendAsks(job, [nextKey(key)]);
  else job.getRetries().backOff(nextKey(key), backoffMs);
  job.publish(job.attempts.size > 0 ? "running" : "waiting", why);
}

/** Whether an early failure is the first in a row, or only repeats that of another member there. */
function isMachineSuspect({ progress, retries }: JobController, attempt: Attempt): boolean {
  const { key, machine } = attempt;
  if (progress.failedEarlyOn === undefined) return true;
  return progress.failedEarlyOn === machine && !retries?.failedMachines(key).includes(machine);
}

/** The backoff is for crash loops, so it starts again if one of these attempts has run for long. */
export function resetBackoff(job: JobController, ended: readonly Attempt[]): void {
  const longRuns = ended.filter(({ placedAt }) => job.context.timers.now() - placedAt >= earlyMs);
  for (const { key } of longRuns) job.retries?.resetBackoff(key);
  if (longRuns.length > 0 && job.progress.failedEarlyOn) job.update({ failedEarlyOn: undefined });
}

/** Revoking a failure restarts the whole job, which must not repeat a success that counts. */
export function mayRestartWhole({ spec, remaining }: JobController): boolean {
  return spec.restart === "all" || (spec.gang && remaining === spec.members);
}

/** A member whose machine is silent. */
export function findUnreachable({ attempts, context }: JobController): Attempt | undefined {
  return [...attempts.values()].find(
    ({ machine }) => context.unreachableSince(machine) !== undefined,
  );
}

/**
 * Accounts for members that were lost with their machine. Their peers notice first and fail, so a
 * failure is revoked if the job is still stopping for it, or if its gang has run on while the machine
 * was silent. A job that keeps losing machines fails.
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
    // After a recovery, `remaining` lacks the members that have already stopped.
    const keepsCapacity = ending.keepsCapacity || isWorthHolding(job.spec, 0, job.remaining);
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

/** The recent failures that the loss of one of these peers would explain. */
function findRevocable(
  { context, progress }: JobController,
  peers: readonly Attempt[],
): RecentFailure[] {
  const now = context.timers.now();
  const earliestDeathOf = ({ machine, placedAt }: Attempt): Millis =>
    Math.max(placedAt, (context.unreachableSince(machine) ?? now) - noticeMs);
  return (progress.recentFailures ?? []).filter(({ at, index }) =>
    peers.some((peer) => indexOf(peer.key) !== index && at >= earliestDeathOf(peer)),
  );
}

/** The counts after these attempts were lost together. A job that restarts whole has one count. */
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
