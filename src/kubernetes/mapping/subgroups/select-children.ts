import { groupBy } from "../../../core/base/group-by.js";
import { ascending, inOrder } from "../../../core/base/order.js";
import {
  amountOf,
  noResources,
  plus,
  type Resources,
  resourcesOf,
  typesOf,
} from "../../../core/model/resources/resources.js";
import type { ClusterBook, Pod } from "../cluster-book.js";
import { maxStartAgeMs } from "../gangs/start-deadline.js";
import { isBinding, isRunning, isSchedulable } from "../pod-state.js";
import { type GroupNode, podsWithin } from "./group-tree.js";

/** The children that start together with a group. */
export interface Selection {
  readonly chosen: ReadonlySet<GroupNode>;
  /** Why they are too few. */
  readonly shortfall: string | null;
}

/** The state of the gang for which children are selected. */
export interface GangProgress {
  /** Its pods that run or are being bound. */
  readonly placed: readonly Pod[];
  /** Whether the core would place further members one by one. */
  readonly growsByPod: boolean;
  /** Whether a group was part of it the last time; undefined after a restart. */
  readonly contained: ((node: GroupNode) => boolean) | undefined;
}

/** Selects as few children as the quorums of a group need. The choice is stable while they run. */
export function selectChildren(
  book: ClusterBook,
  node: GroupNode,
  progress: GangProgress,
): Selection {
  const candidates = rank(book, node.children.filter(mayJoin(book, node, progress)), progress);
  return fillQuorums(node, candidates);
}

/** The pods of a group and of its descendants that run or are being bound. */
export function placedWithin(book: ClusterBook, node: GroupNode): readonly Pod[] {
  return podsWithin(node).filter((pod) => isRunning(book, pod) || isBinding(pod));
}

function fillQuorums({ quorums }: GroupNode, candidates: readonly GroupNode[]): Selection {
  const chosen = new Set<GroupNode>();
  let shortfall: string | null = null;
  for (const { subject, unit, minimum, base, countIn } of quorums) {
    let count = [...chosen].reduce((sum, child) => sum + countIn(child), base);
    for (const child of candidates) {
      if (count >= minimum) break;
      if (chosen.has(child) || countIn(child) === 0) continue;
      chosen.add(child);
      count += countIn(child);
    }
    if (count < minimum) shortfall ??= `${subject} has ${count} of ${minimum} ${unit}`;
  }
  return { chosen, shortfall };
}

/** A recreated or optional child must not join a gang in which it could start in part. */
function mayJoin(
  book: ClusterBook,
  node: GroupNode,
  { placed, growsByPod, contained }: GangProgress,
): (child: GroupNode) => boolean {
  if (!growsByPod) return () => true;
  const startedAt = placed.reduce(
    (first, { facts }) => Math.min(first, facts.boundAt ?? first),
    Number.POSITIVE_INFINITY,
  );
  const isUnfinishedStart =
    book.now - startedAt <= maxStartAgeMs &&
    fillQuorums(node, node.children).chosen.size === node.children.length;
  return (child) => {
    const pods = podsWithin(child).filter(({ facts }) => !facts.hasEnded && !facts.isLeaving);
    if (pods.length === 0 || (child.children.length === 0 && child.minMember <= 1)) return true;
    if (pods.every(({ facts }) => facts.createdAt > startedAt)) return false;
    return placedWithin(book, child).length > 0 || (contained?.(child) ?? isUnfinishedStart);
  };
}

/** Those that can start come first, and of these the smallest, which are likeliest to fit. */
function rank(
  book: ClusterBook,
  children: readonly GroupNode[],
  { placed, contained }: GangProgress,
): GroupNode[] {
  const isPlaced = (child: GroupNode): boolean =>
    placed.length > 0 && placedWithin(book, child).length > 0;
  const isFixed = children.some((child) => contained?.(child) && isPlaced(child));
  const total = requestsOf(children.flatMap(podsWithin));
  return children
    .map((child) => {
      const pods = podsWithin(child);
      const requests = requestsOf(pods);
      const hasFinished = pods.length > 0 && pods.every(({ facts }) => facts.hasEnded);
      const states = [
        isFixed && contained?.(child),
        isPlaced(child),
        pods.length > 0 && isComplete(book, child),
        hasFinished,
        true,
      ];
      const shares = typesOf(requests).map(
        (type) => amountOf(requests, type) / amountOf(total, type),
      );
      return { child, state: states.indexOf(true), share: Math.max(0, ...shares) };
    })
    .sort(
      inOrder(
        ascending(({ state }) => state),
        ascending(({ share }) => share),
        ascending(({ child }) => child.id.length),
        ascending(({ child }) => child.id),
      ),
    )
    .map(({ child }) => child);
}

function isComplete(book: ClusterBook, node: GroupNode): boolean {
  const ready = node.pods.filter((pod) => isSchedulable(book, pod));
  const children = node.children.filter((child) => isComplete(book, child));
  return ready.length >= node.minMember && fillQuorums(node, children).shortfall === null;
}

function requestsOf(pods: readonly Pod[]): Resources {
  return [...groupBy(pods, ({ facts }) => facts.resources)]
    .map(([each, { length }]) =>
      resourcesOf(typesOf(each).map((type) => [type, amountOf(each, type) * length])),
    )
    .reduce(plus, noResources);
}
