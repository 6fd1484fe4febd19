import type { Application } from "../application/application.js";
import type { Partition } from "../partition/partition.js";
import { rootPath } from "../queue/tree.js";
import { isZero } from "../resources/resources.js";
import { type Timer, type TimerKind, timerKey } from "../timer/timer.js";
import { hasMinimum, holdersIn } from "./gangs.js";
import type { Checked, Rule } from "./rule.js";

function* timersHaveSubjects(partition: Partition): Iterable<string> {
  for (const [key, timer] of partition.timers.entries()) {
    const name = `A-03 timer ${timer.kind} of ${timer.subject}`;
    if (key !== timerKey(timer.kind, timer.subject)) yield `${name} is filed as ${key}`;
    if (!hasSubject(partition, timer)) yield `${name} has no subject`;
  }
}

/** Checks that every transient state and every record has a timer. */
function* timersAreThere(partition: Checked): Iterable<string> {
  for (const app of partition.all) {
    if (app.held !== undefined) yield* unlessTimer(partition, "hold", app.id);
    if (needsStateTimer(app)) yield* unlessTimer(partition, "state", app.id);
  }
  for (const { applicationID } of holdersIn(partition))
    yield* unlessTimer(partition, "claim", applicationID);
  for (const { key } of partition.finished.rows()) yield* unlessTimer(partition, "expiry", key);
  for (const { key } of partition.rejected.rows()) yield* unlessTimer(partition, "rejection", key);
}

/** Checks that a cleanup is scheduled whenever a queue can be deleted. */
function* emptyQueuesAreCleanedUp(partition: Checked): Iterable<string> {
  const cleanup = timerKey("cleanup", "");
  const occupied = new Set<string>([rootPath]);
  for (const { submission } of partition.all) occupied.add(submission.queue);
  for (const { settings } of partition.queues.rows()) occupied.add(settings.parent ?? rootPath);
  for (const { path, settings, state } of partition.queues.rows()) {
    const isDeletedIfEmpty = !settings.managed || state === "Draining";
    if (isDeletedIfEmpty && !occupied.has(path) && !partition.timers.has(cleanup)) {
      yield `Q-103 ${path} has nobody to clean it up`;
    }
  }
}

/** The rules about timers. */
export const timers: readonly Rule[] = [
  timersHaveSubjects,
  timersAreThere,
  emptyQueuesAreCleanedUp,
];

function hasSubject(partition: Partition, timer: Timer): boolean {
  if (timer.kind === "cleanup" || timer.kind === "search") return timer.subject === "";
  if (timer.kind === "expiry") return partition.finished.has(timer.subject);
  if (timer.kind === "rejection") return partition.rejected.has(timer.subject);
  if (timer.kind === "window") return partition.nodes.has(timer.subject);
  if (timer.kind === "quota") return partition.queues.has(timer.subject);
  const app = partition.applications.get(timer.subject);
  if (app === undefined || app.submission.sequence !== timer.sequence) return false;
  if (timer.kind === "start") return !app.started;
  if (timer.kind === "patience")
    return (!app.started || hasMinimum(app)) && app.impatientSince === null;
  if (timer.kind === "claim")
    return holdersIn(partition).some(({ applicationID }) => applicationID === app.id);
  return timer.kind !== "state" || isInTimedState(app);
}

function isInTimedState({ state }: Application): boolean {
  return state === "Starting" || state === "Waiting" || state === "Completing";
}

/**
 * Whether an application must have a state timer. An idle one with placeholders need not: once its
 * delay is over, it waits for their release instead.
 */
function needsStateTimer(app: Application): boolean {
  if (app.state === "Starting") return true;
  return isInTimedState(app) && app.announced === null && isZero(app.allocatedPlaceholder);
}

function* unlessTimer(
  partition: Partition,
  kind: TimerKind,
  subject: Timer["subject"],
): Iterable<string> {
  if (!partition.timers.has(timerKey(kind, subject))) yield `A-03 ${subject} has no ${kind} timer`;
}
