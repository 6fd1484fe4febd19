import { ascending } from "../../../core/base/order.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import { findFirst } from "../../cache/entries.js";
import { isPlaced } from "../../cache/pod-state.js";
import {
  type Gang,
  type NestedGroup,
  type Role,
  type TaskGroup,
  unsizedGroup,
} from "../../objects/declarations/gang.js";
import { quote } from "../../objects/parsing/quote.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";
import { findDomainsForAll, findFittingGroups, hasAlternatives } from "./fit-estimate.js";
import { type GroupNode, podsWithin } from "./group-tree.js";
import { findPlaced, type GangProgress, isSatisfied, progressOf } from "./progress.js";
import { selectChildren } from "./select-children.js";
import { anyDomain, type SharedDomain, sharedDomainOf } from "./shared-domain.js";

/**
 * Groups that start as one gang. The children that a group needs for its minimum are one unit with
 * it; each further child is a unit of its own, which waits for the first to start.
 */
export interface Unit {
  readonly applicationID: string;
  readonly gang: Gang;
  /** Why it cannot start yet. */
  readonly blocker: string | null;
  /** The pod that decides its queue and user. Default: its own oldest. */
  readonly owner: PodFacts | undefined;
  /** Whether it is pending, and its choice of children depends on the free capacity. */
  readonly hasAlternatives: boolean;
  /** Whether its start will fix a domain that further children must join. */
  readonly fixesDomain: boolean;
  /** For one attempt, it is confined to domains that seem to hold those children too. */
  readonly isTentative: boolean;
  readonly warnings: readonly string[];
  /** Another unit of its tree occupies the application slot. */
  sharesSlot: boolean;
}

/** Where the pods of one group are scheduled. */
export interface Assignment {
  readonly unit: Unit;
  readonly domain: SharedDomain;
}

/** By the ID of each `GroupNode`. */
export type Units = ReadonlyMap<string, Assignment>;

/** A group with the groups above it, outermost first. */
interface Branch {
  readonly node: GroupNode;
  readonly ancestors: readonly GroupNode[];
  readonly domain: SharedDomain;
}

/** Divides a tree of groups into units. */
export function planUnits(book: ClusterBook, root: GroupNode, previous: Units): Units {
  const units = new Map<string, Assignment>();
  const add = (top: Branch, inherited: string | null, outerOwner: PodFacts | undefined): void => {
    const { node, ancestors } = top;
    const progress = progressOf(book, node, previous, isDisruptedWhole(top));
    const isOpen =
      !progress.isPlaced &&
      inherited === null &&
      !startsWithAnyChild(node, progress) &&
      hasAlternatives(node);
    const fitting = isOpen ? findFittingGroups(book, node, top.domain) : undefined;
    const { parts, optional, shortfall } = divide(book, top, progress, fitting);
    // The children of a basic CompositePodGroup may be in different queues.
    const members = outerOwner || node.group.gang === null ? [] : podsWithin(node);
    const owner = outerOwner ?? findFirst({ members }, (pod) => !pod.hasEnded && !pod.isLeaving);
    const groups = [
      ...new Set([...ancestors, ...parts.map((part) => part.node)].map(({ group }) => group)),
    ];
    const unsupported = groups.find((group) => group.unsupported !== null)?.unsupported;
    const blocker = unsupported ?? (progress.isPlaced ? null : (inherited ?? shortfall));
    const fixesDomain =
      !progress.isPlaced &&
      blocker === null &&
      (optional.length > 0 || Boolean(node.group.subgroups?.policies.length)) &&
      parts.some((part) => part.node.children.length > 0 && part.node.topology);
    const suggested =
      fixesDomain && optional.length > 0 && !previous.get(node.id)?.unit.isTentative
        ? findDomainsForAll(book, node, top.domain)
        : undefined;
    const unit = {
      applicationID: node.id,
      gang: gangOf(top, parts),
      blocker,
      owner,
      hasAlternatives: isOpen,
      sharesSlot: false,
      fixesDomain,
      isTentative: suggested !== undefined,
      warnings: warningsOf(top, groups),
    };
    for (const part of parts)
      units.set(part.node.id, { unit, domain: suggested?.get(part.node) ?? part.domain });
    const unstarted = unstartedOf(book, node, parts, progress);
    for (const branch of optional) {
      const awaited = branch.ancestors.find((each) => unstarted.has(each));
      const wait = awaited && `the minimum of group ${quote(nameOf(awaited))} has not started yet`;
      add(branch, blocker ?? wait ?? null, owner);
    }
  };
  add(
    { node: root, ancestors: [], domain: sharedDomainOf(book, root, anyDomain) },
    null,
    undefined,
  );
  if (root.group.gang !== null) shareSlot(book, root, units, previous);
  return units;
}

/** A tree counts once towards `maxapplications`, through a unit that is placed. */
function shareSlot(book: ClusterBook, root: GroupNode, units: Units, previous: Units): void {
  const placedIn = ({ id, pods, children }: GroupNode): Unit[] => {
    const own = pods.some((pod) => isPlaced(book, pod)) && units.get(id)?.unit;
    return [...(own ? [own] : []), ...children.flatMap(placedIn)];
  };
  const placed = placedIn(root);
  const holder =
    placed.find(({ applicationID }) => previous.get(applicationID)?.unit.sharesSlot === false) ??
    placed[0];
  if (holder === undefined) return;
  for (const { unit } of units.values()) unit.sharesSlot = unit !== holder;
}

function warningsOf(top: Branch, groups: readonly GroupNode["group"][]): readonly string[] {
  return [
    ...groups.flatMap(({ warnings }) => warnings),
    ...warnOfUnknownSubgroups(top.node),
    ...warnOfSplitPodSet(top),
  ];
}

function warnOfUnknownSubgroups({ group, subgroup, pods }: GroupNode): readonly string[] {
  if (subgroup !== undefined || !group.subgroups?.listed.length) return [];
  const names = new Set(pods.flatMap(({ facts }) => facts.role ?? []));
  return [...names]
    .sort()
    .slice(0, 3)
    .map((name) => `a pod names the subgroup ${quote(name)}, which is not in spec.subGroups.`);
}

function warnOfSplitPodSet({ node, ancestors }: Branch): readonly string[] {
  const isSplit =
    node.subgroup !== undefined &&
    podsWithin(node).some(({ facts }) => {
      const level = facts.podSet?.topology.required;
      return level && !ancestors.some(({ topology }) => topology?.required === level);
    });
  return isSplit
    ? [`subgroup ${quote(node.subgroup)} starts on its own, possibly outside its pod set's domain.`]
    : [];
}

/** Even a started gang can have such a part, which it took in place of a lost one. */
function unstartedOf(
  book: ClusterBook,
  top: GroupNode,
  parts: readonly Branch[],
  progress: GangProgress,
): ReadonlySet<GroupNode> {
  const isUnstarted = (node: GroupNode): boolean =>
    node === top
      ? isPending(book, parts, progress)
      : !findPlaced(book, node) && !isSatisfied(book, node);
  return new Set(parts.map(({ node }) => node).filter(isUnstarted));
}

/** Until a unit is bound, a volume or the API server may still refuse it. */
function isPending(book: ClusterBook, parts: readonly Branch[], progress: GangProgress): boolean {
  if (progress.isPlaced) return progress.isStarting && progress.hasPlacedMember && !book.isOffline;
  return parts.some(
    ({ node: { pods, minMember } }) =>
      pods.some(({ facts }) => !facts.hasEnded) || minMember > pods.length,
  );
}

/** The groups that start with `top`, and the branches that start after it. */
function divide(
  book: ClusterBook,
  top: Branch,
  progress: GangProgress,
  fitting: ReadonlySet<GroupNode> | undefined,
) {
  const parts = [top];
  const optional: Branch[] = [];
  let shortfall: string | null = null;
  for (const { node, ancestors, domain } of parts) {
    if (node.quorums.length === 0) continue;
    const selection =
      node === top.node && startsWithAnyChild(node, progress)
        ? undefined
        : selectChildren(book, node, progress, fitting);
    shortfall ??= selection?.shortfall ?? null;
    for (const child of node.children) {
      (selection?.chosen.has(child) ? parts : optional).push({
        node: child,
        ancestors: [...ancestors, node],
        domain: sharedDomainOf(book, child, domain),
      });
    }
  }
  return { parts: parts.sort(ascending(({ node }) => node.id)), optional, shortfall };
}

/** Then the children are independent, and one that does not fit holds back no other. */
function startsWithAnyChild(
  { quorums, topology, pods, children }: GroupNode,
  { isWhole }: GangProgress,
): boolean {
  return (
    !isWhole &&
    topology === undefined &&
    pods.length === 0 &&
    children.length > 1 &&
    quorums.every(({ minimum, countIn }) => children.every((child) => countIn(child) >= minimum))
  );
}

function isDisruptedWhole({ node, ancestors }: Branch): boolean {
  return (
    [...ancestors, node].some(({ group }) => group.gang?.disruption === "gang") ||
    podsWithin(node).some(({ facts }) => facts.gangDefaults?.disruption === "gang")
  );
}

/** Native child groups become task groups, and subgroups become roles of their PodGroup's. */
function gangOf(top: Branch, parts: readonly Branch[]): Gang {
  const [{ topology, group } = top.node] = top.ancestors;
  const { topology: _, ...settings } = top.node.group.gang ?? {};
  const taskGroups =
    group.format === "composite"
      ? parts
          .filter(({ node }) => node.group.format !== "composite")
          .map(roleOf)
          .map((role) => ({ ...unsizedGroup(role.name, 0), ...role }))
      : [
          withSubgroups(
            top.node,
            parts.filter(({ node }) => node.subgroup !== undefined).map(roleOf),
          ),
        ];
  return {
    style: "Hard",
    timeoutMs: 0,
    ...settings,
    taskGroups,
    ...(topology && { topology }),
    ...(parts.some(isDisruptedWhole) && { disruption: "gang" }),
  };
}

function withSubgroups(
  { group, subgroup, children }: GroupNode,
  subgroups: readonly Role[],
): TaskGroup {
  const isWhole = subgroup === undefined;
  // The quorums have already covered the tasks that are divided into subgroups.
  const divided = new Set(children.flatMap(podsWithin).map(({ facts }) => facts.role));
  const tasks = (isWhole && group.gang?.taskGroups[0]?.roles) || [];
  const roles = [...subgroups, ...tasks.filter(({ name }) => !divided.has(name))];
  const inRoles = roles.reduce((sum, { minMember }) => sum + minMember, 0);
  const declared = (isWhole && group.subgroups?.minMember) || 1;
  return { ...unsizedGroup(group.name, Math.max(inRoles, declared)), roles };
}

/** The request of the outermost group is that of the gang, so it is left out here. */
function roleOf({ node, ancestors }: Branch): Role {
  const isParent = node.children.length > 0;
  let parent: NestedGroup | undefined;
  for (const each of [...ancestors.slice(1), ...(isParent ? [node] : [])]) {
    if (each.topology) parent = { name: `${nameOf(each)}/*`, topology: each.topology, parent };
  }
  return {
    name: nameOf(node),
    minMember: node.minMember,
    topology: isParent ? undefined : node.topology,
    parent,
  };
}

function nameOf({ subgroup, group }: GroupNode): string {
  return subgroup ?? group.name;
}
