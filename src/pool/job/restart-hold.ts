// A gang restarts only when all its members have ended, and a member on a silent machine ends only
// at that machine's heartbeat timeout. The places of the members that end first must be held until
// then, or waiting jobs would take them.

import { leaseTimesOf } from "../machines/lease-times.js";
import type { JobController } from "./job-controller.js";
import { addApplication, existingAllocation, releaseForRetry } from "./job-requests.js";
import type { Attempt } from "./member.js";
import { isWorthHolding } from "./retries.js";

/**
 * The heartbeat timeout of an agent with default settings. It also stands in for executors without
 * heartbeats.
 */
const defaultHeartbeatTimeoutMs = leaseTimesOf(undefined).timeoutMs;
/** Time for the pool to notice the last end, and for the gang to get a reservation. */
const marginMs = 3 * 60_000;

/**
 * Sets how long the scheduler holds the places of a gang that is about to restart whole.
 *
 * @param doubtful  the members whose machines may be dead
 */
export function holdForRestart(
  { spec, context }: JobController,
  doubtful: readonly Attempt[],
): void {
  const { gang } = addApplication(spec);
  if (gang === undefined) return;
  const longestMs = doubtful.reduce(
    (longest, { machine }) => Math.max(longest, context.heartbeatTimeoutOf(machine)),
    defaultHeartbeatTimeoutMs,
  );
  const gracePeriodMs = Math.ceil(longestMs) + marginMs;
  context.outbox.send([
    { kind: "updateGang", applicationID: spec.id, gang: { ...gang, gracePeriodMs } },
  ]);
}

/**
 * Releases the members that a gang has lost with a machine, and has their places held. Returns
 * false, and sends nothing, if the job keeps no places.
 */
export function holdAfterLoss(job: JobController, lost: readonly Attempt[]): boolean {
  const { spec, context, progress, remaining, attempts } = job;
  const isHeld = progress.ending
    ? progress.ending.keepsCapacity
    : isWorthHolding(spec, 0, remaining);
  if (!isHeld) return false;
  const isSilent = (peer: Attempt): boolean =>
    !lost.includes(peer) && context.unreachableSince(peer.machine) !== undefined;
  if (spec.restart === "all") holdForRestart(job, [...attempts.values()].filter(isSilent));
  context.outbox.send(lost.map(({ key }) => releaseForRetry(spec, key)));
  return true;
}

/** Reports the members as stopping, so that the scheduler does not evict those that take long. */
export function reportStopping({ spec, context, application, attempts }: JobController): void {
  const stopMs = Math.min(context.launcher.gracePeriodMs, defaultHeartbeatTimeoutMs);
  const stopsAt = Math.ceil(context.timers.now() + stopMs);
  for (const member of application?.allocations.rows() ?? [])
    if (attempts.has(member.key) && member.released === null)
      context.outbox.send([{ ...existingAllocation(spec, member), stopsAt }]);
}

/** Frees the places of a job that will not restart on them. */
export function endHold({ spec, context, application }: JobController): void {
  for (const { shape, purpose } of application?.held ?? [])
    if (purpose === "replacement")
      context.outbox.send([{ ...releaseForRetry(spec, shape.key), replacementExpected: false }]);
}
