import type { Request } from "../../core/contract/input.js";
import { type ClusterBook, warnPod } from "../cache/cluster-book.js";
import { type Application, firstOf, nothing, type Pod } from "../cache/entries.js";
import { isBinding, isRunning } from "../cache/pod-state.js";
import type { Submission } from "../cache/submission.js";
import { countTiedSurplus } from "./gangs/minimum.js";
import { beginStart, enforceStartDeadline } from "./gangs/start-deadline.js";
import { awaitMovedPods } from "./moves.js";
import { placeholderAsk } from "./pod-requests.js";
import { type PlannedSubmission, planSubmission } from "./submission.js";

/**
 * Submits an application once it can be scheduled, and removes it with its last pod. A gang without
 * placed members is withdrawn when it becomes incomplete, and resubmitted when its minimum changes.
 */
export function reconcileApplication(book: ClusterBook, app: Application): readonly Request[] {
  book.dirty.applications.delete(app);
  const isMoving = awaitMovedPods(book, app);
  if (app.members.size === 0) return isMoving ? [] : dissolve(book, app);
  const current = app.submission;
  if (current !== null && !app.isGang && !app.isStale) return [];
  enforceStartDeadline(book, app);
  const members = [...app.members];
  app.hasStarted = members.some(({ facts }) => facts.nodeName !== null);
  const plan = current?.plan;
  if (plan && plan.tiedSurplus !== countTiedSurplus(book, app, plan.gang)) app.isStale = true;
  if (current !== null && !mayResubmit(book, app, current, members)) return [];
  if (isMoving) return [];
  app.isStale = false;
  const warnings: string[] = [];
  const next = planSubmission(book, app, (warning) => warnings.push(warning));
  if ("until" in next) {
    if (next.until !== null) book.timers.add(app, next.until);
    return withdraw(book, app);
  }
  if (
    current?.blocker === next.blocker &&
    JSON.stringify(current.request) === JSON.stringify(next.request)
  )
    return [];
  if (!app.hasStarted) warnPod(book, firstOf(app), [...new Set(warnings)]);
  app.isResubmitted = current !== null;
  return [...withdraw(book, app), ...submit(book, app, next)];
}

/** A resubmission would lose the bindings and evictions that are in progress. */
function mayResubmit(
  book: ClusterBook,
  app: Application,
  current: Submission,
  members: readonly Pod[],
): boolean {
  const hasVictims = members.some(
    ({ releaseType, held }) => releaseType !== null && held.as === "allocation",
  );
  const hasBindings = members.some(isBinding);
  const isDraining =
    app.isGang && hasVictims && !hasBindings && !members.some((pod) => isRunning(book, pod));
  if (isDraining !== current.isDraining) for (const pod of members) book.dirty.pods.add(pod);
  current.isDraining = isDraining;
  if (hasVictims || hasBindings) return false;
  return !app.hasStarted || (app.isStale && !book.starts.has(app) && !current.placeholders?.size);
}

function submit(
  book: ClusterBook,
  app: Application,
  submission: PlannedSubmission,
): readonly Request[] {
  app.state = "open";
  app.submission = app.hasStarted ? { ...submission, request: null } : submission;
  if (app.hasStarted) beginStart(book, app);
  for (const pod of [...app.members, ...app.placeholders.values()]) book.dirty.pods.add(pod);
  // Existing placeholder pods are reconciled like any other pod.
  const slots = [...(submission.placeholders?.values() ?? [])].filter(
    ({ name }) => !app.placeholders.has(name),
  );
  const owner = firstOf(app);
  return [submission.request, ...slots.map((slot) => placeholderAsk(book, owner, slot))];
}

function withdraw(book: ClusterBook, app: Application): readonly Request[] {
  const wasOpen = app.state === "open";
  app.state = "new";
  if (!wasOpen) return [];
  forgetSubmission(book, app);
  return [{ kind: "removeApplication", applicationID: app.id }];
}

/** The entry stays until its placeholder pods are deleted. */
function dissolve(book: ClusterBook, app: Application): readonly Request[] {
  app.hasStarted = false;
  app.hasTimedOut = false;
  book.timers.deleteAll(app);
  for (const pod of app.placeholders.values()) book.dirty.pods.add(pod);
  if (app.placeholders.size === 0 && book.applications.get(app.id) === app)
    book.applications.delete(app.id);
  return withdraw(book, app);
}

/** Records that the core no longer has an application or any of its pods. */
export function forgetSubmission(book: ClusterBook, app: Application): void {
  app.state = "new";
  app.submission = null;
  book.starts.delete(app);
  for (const pod of [...app.members, ...app.placeholders.values()]) {
    book.bindings.delete(pod);
    if (pod.held.as !== "foreign") pod.held = nothing;
    book.dirty.pods.add(pod);
  }
}
