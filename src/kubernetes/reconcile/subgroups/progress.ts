import type { Millis } from "../../../core/base/time.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Application, Pod } from "../../cache/entries.js";
import { isBinding, isPlaced, isSchedulable } from "../../cache/pod-state.js";
import { fillQuorums, type GroupNode, podsWithin } from "./group-tree.js";
import type { Units } from "./units.js";

/** The state of the gang for which children are selected. */
export interface GangProgress {
  /** Whether a pod of its group, or of any descendant, runs or is being bound. */
  readonly isPlaced: boolean;
  /** Whether such a pod is in its own application. */
  readonly hasPlacedMember: boolean;
  /** The earliest binding among these pods. */
  readonly startedAt: Millis;
  /** Whether its minimum is not completely bound yet. */
  readonly isStarting: boolean;
  /** See `isSettled`. */
  readonly isSettled: boolean;
  /** Whether it is disrupted as a unit. Otherwise the core places further members one by one. */
  readonly isWhole: boolean;
  /** Whether a group was part of it the last time; undefined after a restart. */
  readonly contained: ((node: GroupNode) => boolean) | undefined;
}

/** The progress of the gang whose outermost group is `node`. */
export function progressOf(
  book: ClusterBook,
  node: GroupNode,
  previous: Units,
  isWhole: boolean,
): GangProgress {
  const placed = podsWithin(node).filter((pod) => isPlaced(book, pod));
  const app = book.applications.get(node.id);
  const isKnown = previous.has(node.id);
  return {
    isPlaced: placed.length > 0,
    hasPlacedMember: placed.some(({ application }) => !isKnown || application === app),
    startedAt: placed.reduce(
      (first, { facts }) => Math.min(first, facts.boundAt ?? first),
      Number.POSITIVE_INFINITY,
    ),
    isStarting: app !== undefined && (book.starts.has(app) || app.submission?.hasBound === false),
    isSettled: isSettled(book, app),
    isWhole,
    contained: isKnown ? ({ id }) => previous.get(id)?.unit.applicationID === node.id : undefined,
  };
}

/** Whether no binding or eviction is in progress, so that pods can move in and out. */
export function isSettled(book: ClusterBook, app: Application | null | undefined): boolean {
  if (!app) return true;
  return (
    !book.starts.has(app) &&
    ![...app.members].some((pod) => isBinding(pod) || pod.releaseType !== null)
  );
}

/** A pod of a group or of its descendants that runs or is being bound. */
export function findPlaced(book: ClusterBook, node: GroupNode): Pod | undefined {
  return podsWithin(node).find((pod) => isPlaced(book, pod));
}

/** Whether a group has enough pending pods to start. */
export function isComplete(book: ClusterBook, node: GroupNode): boolean {
  return hasMinimum(node, (pod) => isSchedulable(book, pod));
}

/** Whether the minimum of a group is placed or has succeeded. */
export function isSatisfied(book: ClusterBook, node: GroupNode): boolean {
  return hasMinimum(node, (pod) => pod.facts.hasEnded || isPlaced(book, pod));
}

/** Whether the pods that count make up the minimum of a group. */
export function hasMinimum(node: GroupNode, counts: (pod: Pod) => boolean): boolean {
  return (
    node.pods.filter(counts).length >= node.minMember &&
    fillQuorums(node, node.children, (child) => hasMinimum(child, counts)).shortfall === null
  );
}
