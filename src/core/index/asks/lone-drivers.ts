// A gang's surplus comes last in its leaf, which would idle a driver without executors. So such a
// driver keeps its position for one executor. Drivers that ask again and again would then starve a
// later gang, so each executor that overtakes waiting jobs moves its driver behind the first of
// them. If jobs A, B and C wait, one executor goes before A, the next before B, and a third before
// C.

import type { Position } from "../../model/application/application.js";
import { dueDelayOf } from "../../policy/application-order.js";
import type { ApplicationEntry } from "../entries.js";
import { hasRunningDriver } from "./eligibility.js";

const byPosition = (a: Position, b: Position): number => a.at - b.at || a.sequence - b.sequence;

/** The position of an application in its leaf, among those of its priority. */
export function positionOf({ submission, life, queue }: ApplicationEntry): Position {
  const delayMs = queue.settings.applicationSortPolicy === "due" ? dueDelayOf(submission) : 0;
  return { at: (submission.sortKey ?? life.submittedAt) + delayMs, sequence: submission.sequence };
}

/**
 * The position of a driver that runs alone: its own, or just behind the job that it has overtaken.
 */
export function driverPositionOf(app: ApplicationEntry): Position {
  const [own, { overtaken }] = [positionOf(app), app.life];
  if (overtaken === undefined || byPosition(overtaken, own) < 0) return own;
  return { at: overtaken.at, sequence: overtaken.sequence + 0.5 };
}

/**
 * Whether an application's only allocation is its driver. False under `preemption.withinqueue`,
 * where the overtaken jobs would evict its executor.
 */
export function isLoneDriver(app: ApplicationEntry): boolean {
  const { realCount, placeholderCount, queue, partition } = app;
  if (realCount + placeholderCount !== 1 || queue.settings.preemptsWithinQueue) return false;
  return partition.reservations.originators.has(app) && hasRunningDriver(app);
}

/**
 * Moves a driver that runs alone behind the next job that waits. Call this before a member is
 * placed. Jobs that it has overtaken and that still wait may be unable to start, so it moves behind
 * as many more. A gang behind 300 blocked jobs is then overtaken about ten times, and not 300.
 */
export function recordOvertaking(app: ApplicationEntry): void {
  if (!app.gangState?.wantsOnlySurplus || !isLoneDriver(app)) return;
  const [own, current] = [positionOf(app), driverPositionOf(app)];
  const later = [...app.queue.applications]
    .filter(({ pendingCount, gangState }) => pendingCount > 0 && !gangState?.wantsOnlySurplus)
    .map(positionOf)
    .filter((position) => byPosition(own, position) < 0)
    .sort(byPosition);
  const passed = later.filter((position) => byPosition(position, current) < 0).length;
  const next = later[Math.max(0, 2 * passed - 1)] ?? later.at(-1);
  if (next && passed < later.length) app.life.overtaken = Object.freeze(next);
}
