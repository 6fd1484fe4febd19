// A node that cannot start pods is always free, so it would get the whole backlog. But a wrong
// command fails just like a broken runtime. So a failure first closes the node to the pod's own
// application, and to more of its namespace only as the evidence against the node grows.

import { amountOf, isSame } from "../../core/model/resources/resources.js";
import { type ClusterBook, warnNode } from "../cache/cluster-book.js";
import type { Pod } from "../cache/entries.js";
import type { NodeRefusal } from "../cache/node-refusals.js";
import { deviceTypesOf, scopesOf } from "../filters/refused-nodes.js";
import type { PodFacts } from "../objects/pods/read-pod.js";
import type { StartFailure } from "../objects/pods/start-failure.js";
import type { NodeFacts } from "../objects/read-node.js";
import { isSameJson } from "./same-json.js";

/**
 * The first period is shorter than a held place, so a lost race with another scheduler costs a gang
 * nothing. The others grow steeply, because each end costs a Job one of its six retries.
 */
const [backoffMinutes, longestMinutes] = [[1, 15, 240], 720];

/** So many applications, programs or sizes may fail on a node before it is blamed. */
const maxSuspicions = 2;

/** A node that keeps changing must not get new pods to fail each time. */
const maxEarlyEnds = 2;

/**
 * Closes the node of a pod that has failed to start, and tells the administrator.
 *
 * @param hasTimedOut  such an attempt idles a gang for long, so the backoff skips its short periods
 */
export function refuseNodeOf(
  book: ClusterBook,
  { facts, application }: Pick<Pod, "facts" | "application">,
  { kind, reason }: StartFailure,
  hasTimedOut = false,
): void {
  const { refusals } = book.internal;
  const { namespace, nodeName, program } = facts;
  if (nodeName === null || facts.requiredNode !== null) return;
  const scopes = scopesOf(book, facts);
  const runsElsewhere = ({ facts: other }: Pod): boolean =>
    other.hasStarted === true && other.program === program && other.nodeName !== nodeName;
  let isNewEvidence = refusals.of(scopes.application).size === 0;
  const isOutlier = hasTimedOut && [...(application?.members ?? [])].some(runsElsewhere);
  const firstStep = Number(hasTimedOut) + Number(isOutlier);
  const entryOf = (scope: string) => refusals.entry(namespace, scope, nodeName, book.now);
  const lackedTypes = kind === "size" ? lackedTypesOf(facts, reason) : undefined;
  const begun: NodeRefusal[] = [];
  const begin = (refusal: NodeRefusal): void => {
    // Pods that were bound together are one attempt.
    if (refusals.isActive(refusal)) return;
    const step = Math.max(refusal.step, firstStep);
    const text = `a pod failed to start there (${reason})`;
    begun.push(Object.assign(refusal, { reason, text, lackedTypes, step: step + 1 }));
    refusals.enforce(refusal, book.now + 60_000 * (backoffMinutes[step] ?? longestMinutes));
  };
  begin(entryOf(scopes.application));
  // What fails on most nodes says nothing about this one.
  const half = countCapableNodes(book, facts) / 2;
  if (refusals.of(scopes.application).size > Math.max(1, half)) return;
  let isCertain = kind === "node" || kind === "size" || (isOutlier && isNewEvidence);
  const similar = kind === "node" ? [] : [kind === "size" ? scopes.size : scopes.program];
  for (const scope of [...similar, scopes.devices]) {
    const isFirst = refusals.of(scope).size === 0;
    const refusal = entryOf(scope);
    const isSuspect = isNewEvidence && ++refusal.suspicions > maxSuspicions;
    const isRelapse = refusal.reason === reason;
    if (isCertain || ((isSuspect || isRelapse) && refusals.of(scope).size <= half)) begin(refusal);
    [isCertain, isNewEvidence] = [false, isFirst];
  }
  const widest = begun.at(-1);
  if (widest === undefined) return;
  const pods =
    widest.scope === scopes.application
      ? "The pods of its application"
      : "Similar pods of its namespace";
  const outcome = `${pods} stay off this node until ${new Date(widest.until).toISOString()}.`;
  warnOfFailedStart(book, facts, reason, outcome);
}

function lackedTypesOf({ resources }: PodFacts, reason: string): readonly string[] {
  const devices = deviceTypesOf(resources);
  return devices.length > 0 && /^Topology|\//.test(reason) ? devices : ["pods"];
}

function countCapableNodes({ nodes }: ClusterBook, { resources }: PodFacts): number {
  const types = deviceTypesOf(resources);
  return [...nodes.values()].filter(
    ({ facts }) => facts && types.every((type) => amountOf(facts.allocatable, type) > 0),
  ).length;
}

/** Queues the event `FailedStart` on a pod's node, and a line for the log. */
export function warnOfFailedStart(
  book: ClusterBook,
  pod: PodFacts,
  reason: string,
  outcome: string,
): void {
  const message = `Pod ${pod.namespace}/${pod.name} failed to start (${reason}). ${outcome}`;
  warnNode(book, pod.nodeName ?? "", message, "FailedStart");
}

/** A pod that starts resets the backoff, unless one that was bound with it has failed. */
export function noteStarted(book: ClusterBook, pod: PodFacts): void {
  const { refusals } = book.internal;
  if (refusals.byNode.get(pod.nodeName ?? "").size === 0) return;
  for (const scope of Object.values(scopesOf(book, pod))) {
    const refusal = refusals.of(scope).get(pod.nodeName ?? "");
    if (refusal && !refusals.isActive(refusal)) refusals.forget(refusal);
  }
}

/** What did not fit a node, or one of its NUMA zones, may fit once a running pod has left. */
export function noteLeft(
  { internal: { refusals }, now }: ClusterBook,
  pod: PodFacts | undefined,
): void {
  if (!pod?.hasStarted) return;
  for (const refusal of refusals.byNode.get(pod.nodeName ?? "")) {
    const isRelieved = refusal.lackedTypes?.some((type) => amountOf(pod.resources, type) > 0);
    if (isRelieved && refusals.isActive(refusal)) refusals.enforce(refusal, now);
  }
}

/** An uncordon says that a node is repaired. Other taints or resources suggest it, as after a reboot. */
export function noteNodeChange(book: ClusterBook, old: NodeFacts, node: NodeFacts | null): void {
  const { refusals } = book.internal;
  for (const refusal of refusals.byNode.get(old.name)) {
    if (node === null || (node.isSchedulable && !old.isSchedulable)) refusals.forget(refusal);
    else if (
      refusals.isActive(refusal) &&
      !isAlike(old, node) &&
      refusal.earlyEnds++ < maxEarlyEnds
    )
      refusals.enforce(refusal, book.now);
  }
}

function isAlike(old: NodeFacts, node: NodeFacts): boolean {
  const allocatable = old.allocatableWithoutDevices ?? old.allocatable;
  return isSameJson(old.taints, node.taints) && isSame(allocatable, node.allocatable);
}
