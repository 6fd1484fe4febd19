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
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Pod } from "../../cache/entries.js";
import { isSchedulable } from "../../cache/pod-state.js";
import { maxStartAgeMs } from "../gangs/start-deadline.js";
import { fillQuorums, type GroupNode, podsWithin, type Selection } from "./group-tree.js";
import {
  findPlaced,
  type GangProgress,
  hasMinimum,
  isComplete,
  isSatisfied,
  isSettled,
} from "./progress.js";

type Criterion = (child: GroupNode) => boolean;

/**
 * Selects the children that are one gang with a group: as few as its quorums need and, if it is
 * disrupted as a unit, all others that run.
 *
 * @param fitting  the groups to prefer for a start
 */
export function selectChildren(
  book: ClusterBook,
  node: GroupNode,
  progress: GangProgress,
  fitting: ReadonlySet<GroupNode> | undefined,
): Selection {
  const { contained = () => false } = progress;
  const isPlaced: Criterion = (child) => findPlaced(book, child) !== undefined;
  const canStart: Criterion = (child) => podsWithin(child).length > 0 && isComplete(book, child);
  const isMet: Criterion = (child) => isSatisfied(book, child);
  if (!progress.isPlaced) {
    const fits: Criterion = (child) => fitting?.has(child) === true;
    const canResume: Criterion = (child) =>
      hasMinimum(child, (pod) => pod.facts.hasEnded || isSchedulable(book, pod));
    return fillQuorums(node, rank(node.children, [fits, canStart, canResume]));
  }
  if (progress.isWhole && !progress.isSettled && progress.contained)
    return { chosen: new Set(node.children.filter(contained)), shortfall: null };
  const movable = node.children.filter((child) => {
    const pod = contained(child) ? undefined : findPlaced(book, child);
    return pod === undefined || (progress.isSettled && isSettled(book, pod.application));
  });
  if (progress.isWhole) {
    const { chosen } = fillQuorums(node, rank(movable, [isMet, isPlaced, canStart]));
    const running = movable.filter((child) => isPlaced(child) && isMet(child));
    return { chosen: new Set([...chosen, ...running]), shortfall: null };
  }
  const candidates = movable.filter(mayJoin(book, node, progress));
  return fillQuorums(node, rank(candidates, [contained, isPlaced, canStart, isMet]));
}

/** Orders groups by the largest share of any resource that their minimums need. */
export function smallestFirst(children: readonly GroupNode[]): GroupNode[] {
  const sized = children.map((child) => ({ child, requests: requestsOf(minimumOf(child)) }));
  const total = sized.map(({ requests }) => requests).reduce(plus, noResources);
  return sized
    .map(({ child, requests }) => ({
      child,
      share: Math.max(
        0,
        ...typesOf(requests).map((type) => amountOf(requests, type) / (amountOf(total, type) || 1)),
      ),
    }))
    .sort(
      inOrder(
        ascending(({ share }) => share),
        ascending(({ child }) => child.id.length),
        ascending(({ child }) => child.id),
      ),
    )
    .map(({ child }) => child);
}

/** Which children may be in a started gang whose members are placed and evicted one by one. */
function mayJoin(
  book: ClusterBook,
  node: GroupNode,
  { hasPlacedMember, startedAt, isStarting, contained }: GangProgress,
): Criterion {
  const mayBeInterrupted =
    contained === undefined &&
    book.now - startedAt <= maxStartAgeMs &&
    fillQuorums(node, node.children).chosen.size === node.children.length;
  const isOriginal = ({ facts }: Pod): boolean => !facts.isLeaving && facts.createdAt <= startedAt;
  return (child) => {
    const isPartOfStart = mayBeInterrupted || (isStarting && hasPlacedMember && contained?.(child));
    if (isPartOfStart && hasMinimum(child, isOriginal)) return true;
    // Its eviction must not take its siblings with it.
    if (child.group.gang?.disruption === "gang") return false;
    if (findPlaced(book, child)) return contained?.(child) || podsWithin(child).some(isOriginal);
    // A recreated or optional child could start in part.
    const isSingle = child.children.length === 0 && child.minMember <= 1;
    return (
      hasPlacedMember &&
      (isSingle || podsWithin(child).every(({ facts }) => facts.hasEnded || facts.isLeaving))
    );
  };
}

/** Those that meet the first criterion come first, and so on; then the smallest. */
function rank(children: readonly GroupNode[], criteria: readonly Criterion[]): GroupNode[] {
  return smallestFirst(children)
    .map((child) => ({ child, misses: criteria.map((holds) => Number(!holds(child))).join() }))
    .sort(ascending(({ misses }) => misses))
    .map(({ child }) => child);
}

function minimumOf(node: GroupNode): readonly Pod[] {
  if (node.children.length === 0) return node.pods.slice(0, node.minMember);
  const minimums = new Map(node.children.map((child) => [child, minimumOf(child)]));
  const order = [...node.children].sort(ascending((child) => minimums.get(child)?.length ?? 0));
  return [...fillQuorums(node, order).chosen].flatMap((child) => minimums.get(child) ?? []);
}

function requestsOf(pods: readonly Pod[]): Resources {
  return [...groupBy(pods, ({ facts }) => facts.resources)]
    .map(([each, { length }]) =>
      resourcesOf(typesOf(each).map((type) => [type, amountOf(each, type) * length])),
    )
    .reduce(plus, noResources);
}
