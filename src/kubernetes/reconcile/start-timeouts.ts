// A bound pod need not run: its image or its volume may never arrive. Its gang would then hold all
// its nodes without doing any work.

import type { Millis } from "../../core/base/time.js";
import { namesOtherScheduler } from "../cache/adoption.js";
import { type ClusterBook, markDirty } from "../cache/cluster-book.js";
import type { Application, Pod } from "../cache/entries.js";
import { isInGang, isPlaced, isRunning } from "../cache/pod-state.js";
import type { PodFacts } from "../objects/pods/read-pod.js";
import type { StartFailure } from "../objects/pods/start-failure.js";
import { noteStarted, refuseNodeOf, warnOfFailedStart } from "./failed-starts.js";
import { evictMembers } from "./gangs/start-deadline.js";
import { startTimeOf } from "./pod-requests.js";
import { hasRunningMinimum } from "./trees/tree-start.js";

const defaultTimeoutMs = 30 * 60_000;

/**
 * A sandbox gets this many timeouts, as older kubelets also report none during a slow pull. That is
 * the likely cause if the pod has nothing to mount.
 */
const sandboxFactors = { withMounts: 2, without: 12 };

/** A gang gets this many to find another node. Evicting it costs its Job a retry for each pod. */
const gangFactor = 4;

function timeoutOf({ settings, isOffline }: ClusterBook): Millis {
  return (!isOffline && (settings.podStartTimeoutMs ?? defaultTimeoutMs)) || Infinity;
}

/** Reacts to what the kubelet says in the new version of a known pod. */
export function observeStart(book: ClusterBook, known: Pod, latest: PodFacts): void {
  const { startFailure: failure, hasStarted, nodeName } = latest;
  const isNew = hasStarted
    ? !known.facts.hasStarted
    : isFinal(failure) && !isFinal(known.facts.startFailure);
  if (!isNew) return;
  // Only the known version has the counts of its devices.
  const facts = { ...known.facts, nodeName };
  if (failure === undefined) return noteStarted(book, facts);
  refuseNodeOf(book, { facts, application: known.application }, failure);
  setGangDeadline(book, known);
}

function isFinal(failure: StartFailure | undefined): boolean {
  return failure !== undefined && failure.kind !== "waiting" && failure.kind !== "sandbox";
}

/** When a pod's start times out. It follows from the pod alone, so a new leader agrees. */
export function startTimeoutOf(book: ClusterBook, pod: PodFacts): Millis {
  if (pod.startFailure === undefined) return Infinity;
  const { kind, since = 0, hasMounts } = pod.startFailure;
  const sandboxFactor = hasMounts ? sandboxFactors.withMounts : sandboxFactors.without;
  const waitMs = timeoutOf(book) * (kind === "sandbox" ? sandboxFactor : 1);
  return Math.max(since, startTimeOf(book, pod)) + waitMs;
}

/** Evicts a gang member that has not started in time. Any other pod holds only its own capacity. */
export function timeOutStart(book: ClusterBook, pod: Pod): void {
  const { application: app, facts } = pod;
  const failure = facts.startFailure;
  if (!app || !failure || facts.isPlaceholder || !isRunning(book, pod)) return;
  if (!app.isGang || !isInGang(pod) || isMoved(book, facts))
    return warnOfFailedStart(book, facts, failure.reason, "It stays bound.");
  refuseNodeOf(book, pod, failure, true);
  setGangDeadline(book, pod);
  evictMembers(
    book,
    app,
    [pod],
    `a member did not start on ${facts.nodeName} in time (${failure.reason})`,
  );
  markDirty(book, pod);
}

/** Whether another scheduler has bound a pod, perhaps under a name that ganger has taken over. */
function isMoved(book: ClusterBook, pod: PodFacts): boolean {
  return (
    namesOtherScheduler(book, pod) || !(pod.hasBindingRecord || pod.schedulerName === "ganger")
  );
}

/** Only for a gang's first pods, and not if it states that it works without some members. */
function setGangDeadline(book: ClusterBook, { application: app, facts: failed }: Pod): void {
  const deadline = book.now + gangFactor * timeoutOf(book);
  if (app?.submission?.plan?.gang.style !== "Hard" || !Number.isFinite(deadline)) return;
  if (app.submission.plan.gang.disruption === "member") return;
  if (app.submission.runDeadline !== undefined || failed.hasStarted || failed.isPlaceholder) return;
  for (const { facts } of app.members) {
    if (facts.nodeName === null) continue;
    // A driver works with the executors that it gets.
    if (facts.isOriginator && facts.uid !== failed.uid) return;
    if (isMoved(book, facts) || startTimeOf(book, facts) < failed.createdAt) return;
  }
  app.submission.runDeadline = deadline;
  book.timers.add(app, deadline);
}

/** Evicts a gang that lost a member at its start, and has not had its minimum since. */
export function enforceRunDeadline(book: ClusterBook, app: Application): void {
  const { submission } = app;
  if (submission?.runDeadline === undefined || !submission.plan) return;
  const bound = [...app.members].filter((pod) => isPlaced(book, pod));
  const { taskGroups, minTotalMembers = 0 } = submission.plan.declaration;
  const minimum = Math.max(
    minTotalMembers,
    taskGroups.reduce((sum, { minMember }) => sum + minMember, 0),
  );
  const isWhole = submission.plan.isTree ? hasRunningMinimum(book, app) : bound.length >= minimum;
  const started = bound.filter(({ facts }) => facts.hasStarted).length;
  const needed = submission.plan.isTree ? bound.length : minimum;
  const isWorking = book.succeeded.get(app.id).size > 0 || (isWhole && started >= needed);
  if (!isWorking && bound.length > 0 && submission.runDeadline > book.now) return;
  submission.runDeadline = undefined;
  if (!isWorking && !isWhole && bound.length > 0)
    evictMembers(
      book,
      app,
      bound,
      "a member of its gang failed to start and was not replaced in time",
    );
}
