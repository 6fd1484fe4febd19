import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Application, Pod } from "../../cache/entries.js";
import { isBound, isPlaced, isSchedulable } from "../../cache/pod-state.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";
import { maxStartAgeMs } from "../gangs/wait.js";
import { findMinimum, type PodTest } from "./group-node.js";
import { findTree, type GroupTree } from "./group-tree.js";

// The core places the minimum of a tree and its optional groups together, but the API server binds
// their pods one by one, and may deny some. The start is complete once any minimum is bound.

/** Whether the bound and succeeded pods of a tree make up its minimum. */
export function hasBoundMinimum(book: ClusterBook, app: Application): boolean {
  const tree = findTree(book, app);
  return tree === undefined || hasMinimum(book, tree, (pod) => isBound(book, pod));
}

/** Whether the bound, succeeded and pending pods of a tree together make up its minimum. */
export function hasPossibleMinimum(book: ClusterBook, app: Application): boolean {
  const tree = findTree(book, app);
  const counts = (pod: Pod): boolean => isBound(book, pod) || isSchedulable(book, pod);
  return tree === undefined || hasMinimum(book, tree, counts);
}

/**
 * The `startSize` of a tree: infinite if it has yet to start, because no count of bindings tells
 * when it has. That includes a start that the previous leader left unfinished: no pod of the
 * minimum is younger than the first binding, so none is a replacement.
 */
export function countTreeStart(book: ClusterBook, app: Application, tree: GroupTree): number {
  const bound = [...app.members].filter((pod) => isBound(book, pod));
  if (bound.length === 0) return Number.POSITIVE_INFINITY;
  const startedAt = bound.reduce((at, { facts }) => Math.min(at, facts.boundAt ?? -1), book.now);
  const isInterrupted =
    app.submission === null &&
    startedAt >= Math.max(0, book.now - maxStartAgeMs) &&
    !tree.groups[0]?.isScheduled &&
    !hasMinimum(book, tree, (pod) => isBound(book, pod)) &&
    hasMinimum(
      book,
      tree,
      (pod) => pod.facts.createdAt <= startedAt && (isBound(book, pod) || isSchedulable(book, pod)),
    );
  return isInterrupted ? Number.POSITIVE_INFINITY : 0;
}

/**
 * Which placed pods of a starting tree may be bound now: those of one minimum. An optional group
 * that was bound first would be left running alone if the minimum were denied.
 *
 * @returns undefined: all of them; null: none, since the placed pods no longer make up a minimum
 */
export function selectFirstBindings(
  book: ClusterBook,
  app: Application,
): ReadonlySet<PodFacts> | null | undefined {
  const { submission } = app;
  if (!submission?.plan?.isTree || book.isOffline) return undefined;
  const tree = submission.hasBound && !book.starts.has(app) ? undefined : findTree(book, app);
  if (tree === undefined || hasMinimum(book, tree, (pod) => isBound(book, pod))) return undefined;
  const minimum = findMinimum(
    tree.root,
    testOf(book, tree, (pod) => isPlaced(book, pod)),
    testOf(book, tree, (pod) => !book.bindings.has(pod)),
  );
  if (typeof minimum !== "string") return new Set(minimum);
  return submission.hasBound ? undefined : null;
}

function hasMinimum(book: ClusterBook, tree: GroupTree, counts: (pod: Pod) => boolean): boolean {
  return typeof findMinimum(tree.root, testOf(book, tree, counts)) !== "string";
}

/** Selects the pods of a tree that have succeeded or pass a test. */
export function testOf(
  { pods }: ClusterBook,
  { successes }: GroupTree,
  holds: (pod: Pod) => boolean,
): PodTest {
  return (facts) => {
    const pod = pods.get(facts.uid);
    return successes.has(facts) || (pod !== undefined && holds(pod));
  };
}
