// Each group of a tree (a CompositePodGroup, or a PodGroup with subgroups) becomes a task group
// that names its parent. The shim only checks that enough pods exist; the core decides which groups
// fit and start. Unlike a plain gang, a tree gets no placeholders for missing members.
//
// For example, a tree needs 2 of its 3 groups of 4 pods. It waits until two groups have all their
// pods. It is then declared with `minGroups: 2` and three task groups with `minMember: 4`. Once a
// pod has succeeded, the minimum of its group is 3.

import type { GangSpec, GangTaskGroup } from "../../../core/model/application/gang.js";
import { noResources } from "../../../core/model/resources/resources.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Application } from "../../cache/entries.js";
import { hasBoundMember, isBound, isSchedulable } from "../../cache/pod-state.js";
import type { GangPlan } from "../../cache/submission.js";
import type { Gang } from "../../objects/declarations/gang.js";
import { quote } from "../../objects/parsing/quote.js";
import type { Report } from "../../objects/parsing/read-amounts.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";
import { withSliceSize } from "../gangs/declaration.js";
import { planRemainder } from "../gangs/min-resources.js";
import { resolveTopology } from "../gangs/topology.js";
import { type Wait, waitForSurplus } from "../gangs/wait.js";
import { findMinimum, type GroupNode, type PodTest, podsWithin } from "./group-node.js";
import { type GroupTree, parentOf } from "./group-tree.js";
import { countTreeStart, testOf } from "./tree-start.js";

/**
 * Plans the submission of a tree of groups, or says why it must wait. A tree with a bound member
 * waits only if one of its PodGroups is invalid.
 */
export function planTree(
  book: ClusterBook,
  app: Application,
  gang: Gang,
  tree: GroupTree,
  warn: Report,
): GangPlan | Wait {
  const unsupported = tree.groups.find((group) => group.unsupported !== null)?.unsupported;
  if (unsupported) return { reason: unsupported, until: null };
  const hasStarted = hasBoundMember(book, app);
  const isPresent = testOf(book, tree, (pod) => isBound(book, pod) || isSchedulable(book, pod));
  const topology = tree.root.topology ?? gang.topology;
  const root = withPodSets({ ...tree.root, topology }, warn);
  if (!hasStarted) {
    const minimum = findMinimum(root, isPresent);
    if (typeof minimum === "string") return { reason: minimum, until: null, lacksMembers: true };
    // Suppose that 2 of 3 groups exist, and all must share a rack. The core could choose a rack
    // that has no room for the third. So the tree waits briefly for further pods.
    const wait = fixesDomain(root, tree) ? waitForSurplus(book, app) : undefined;
    if (wait !== undefined) return wait;
  }
  // A fault is a topology request that cannot be met.
  const faults = new Set<string>();
  const declared = declareTree(book, gang, root, {
    successes: tree.successes,
    isPresent,
    refuse: (fault) => faults.add(fault),
    warn,
  });
  if (faults.size > 0 && !hasStarted) return { reason: [...faults].join("; "), until: null };
  const { minResources, ...remainder } = planRemainder(book, app, gang, {
    // `minResources` is passed on only if it exceeds `total`. With zero, any stated amount does.
    total: noResources,
    hasStarted,
    hasSuccesses: tree.successes.size > 0,
  });
  return {
    gang,
    declaration: { ...declared.declaration, ...(minResources && { minResources }) },
    groupOf: ({ uid }) => declared.groupNames.get(uid) ?? null,
    isTree: true,
    // The next three fields serve only plain gangs.
    slots: [],
    total: noResources,
    tiedSurplus: 0,
    startSize: countTreeStart(book, app, tree),
    ...remainder,
  };
}

interface Context {
  readonly successes: ReadonlySet<PodFacts>;
  /** Whether a pod has succeeded, is bound or can be scheduled. */
  readonly isPresent: PodTest;
  /** Receives each reason why the tree cannot be submitted. */
  readonly refuse: Report;
  readonly warn: Report;
}

/**
 * Flattens a tree into task groups, parents first, with minimums that are lowered by the pods that
 * have succeeded. `groupNames` gives the task group of each pod by its UID.
 */
function declareTree(
  book: ClusterBook,
  { disruption = "member", gracePeriodMs, isIndivisible }: Gang,
  root: GroupNode,
  { successes, isPresent, refuse, warn }: Context,
): { readonly declaration: GangSpec; readonly groupNames: ReadonlyMap<string, string> } {
  const taskGroups: GangTaskGroup[] = [];
  const groupNames = new Map<string, string>();
  const countDone = (pods: readonly PodFacts[]): number =>
    successes.size === 0 ? 0 : pods.filter((pod) => successes.has(pod)).length;
  // These are the fields that a task group and the gang as a whole have in common.
  const settingsOf = (group: GroupNode) => {
    const request = group.topology && withSliceSize(group.topology, podsWithin(group));
    const topology = resolveTopology(book, request, refuse, warn);
    const minTotalMembers =
      group.minTotalMembers && group.minTotalMembers - countDone(podsWithin(group));
    return {
      ...(topology && { topology }),
      // The sum means "or": `minGroups` is stated if the group needs children, or has any.
      ...(group.minGroups + group.children.length > 0 && { minGroups: group.minGroups }),
      ...(minTotalMembers > 0 && { minTotalMembers }),
    };
  };
  const add = (group: GroupNode, parent: string | undefined): void => {
    const { name, pods, children, isWhole } = group;
    // Successes normally lower the minimum, because those pods do not return. But suppose that a
    // group needs 4, one pod has succeeded, and 4 others are pending while none is bound. The group
    // then has its full number for a start (`isFull`), and keeps the minimum of 4. With 3, the core
    // could start it without the fourth.
    const present = pods.filter((pod) => isPresent(pod) && !pod.hasEnded);
    const isFull = present.length >= group.minMember && present.every((pod) => !pod.nodeName);
    taskGroups.push({
      name,
      minMember: Math.max(0, group.minMember - (isFull ? 0 : countDone(pods))),
      ...(parent && { parent }),
      ...settingsOf(group),
      ...(isWhole && { disruption: "gang" as const }),
    });
    for (const { uid } of pods) groupNames.set(uid, name);
    for (const child of children) add(child, name);
  };
  // The root usually becomes the gang itself. The exception is an indivisible gang, all of whose
  // pods must be preempted together, even those above the minimum. The core does that only for a
  // task group. So the root becomes the only child of a nameless parent, which needs that 1 child
  // and becomes the gang.
  const top = isIndivisible ? parentOf("", [root], 1) : root;
  for (const child of top.children) add(child, undefined);
  const settings = settingsOf(top);
  // After a success, the minimum may no longer be a multiple of the segment size.
  const hasSegments = [settings, ...taskGroups].some(({ topology }) => topology?.segment);
  const declaration = {
    taskGroups,
    // The core heeds a task group's own `disruption` only in a gang with `member`. So an
    // indivisible gang states `member`, and leaves it to its only child to keep the pods together.
    disruption: isIndivisible ? "member" : disruption,
    ...(gracePeriodMs && { gracePeriodMs }),
    ...(hasSegments && { allowPartialSegments: true }),
    ...settings,
  } as const;
  return { declaration, groupNames };
}

/**
 * Returns the tree with Kueue's topology requests added. A *pod set* is Kueue's name for the pods
 * of one template, which may have such a request. It goes to the highest groups whose pods are all
 * of that pod set.
 */
function withPodSets(root: GroupNode, warn: Report): GroupNode {
  // Despite its name, this has the pods of each pod set, in the whole tree.
  const sizes = Map.groupBy(podsWithin(root), ({ podSet }) => podSet?.name);
  const visit = (group: GroupNode): GroupNode => {
    const pods = podsWithin(group);
    const podSet = pods.find((pod) => pod.podSet !== undefined)?.podSet;
    if (podSet === undefined) return group;
    if (pods.some((pod) => pod.podSet?.name !== podSet.name)) {
      if (group.pods.some((pod) => pod.podSet !== undefined))
        warn(`Kueue's topology request is ignored in ${group.subject}: its pod sets differ.`);
      return { ...group, children: group.children.map(visit) };
    }
    // The pod set also has pods outside this group, which may end up in another domain.
    if (podSet.topology.required && pods.length < (sizes.get(podSet.name)?.length ?? 0))
      warn(`The pod set ${quote(podSet.name)} gets a topology domain for each of its subgroups.`);
    // A group has only one request. If it has its own, a new parent carries that of the pod set.
    const outer = group.topology ? parentOf(`${group.name} (pod set)`, [group], 1) : group;
    return { ...outer, topology: podSet.topology };
  };
  return visit(root);
}

/** Whether the start of the minimum fixes a domain that further children will have to join. */
function fixesDomain(root: GroupNode, { groups }: GroupTree): boolean {
  // Volcano's policies derive subgroups from the labels of pods, so new pods can add subgroups.
  const mayGrow = groups.some(({ subgroups }) => subgroups?.policies.length);
  // Whether a group, or one below it, has more children than it needs, so that some are optional.
  const isOpen = ({ children, minGroups }: GroupNode): boolean =>
    children.length > minGroups || children.some(isOpen);
  // Only a parent can fix a domain for children. One without a request passes the question down.
  const fixes = (group: GroupNode): boolean =>
    group.children.length > 0 &&
    (group.topology ? mayGrow || isOpen(group) : group.children.some(fixes));
  return fixes(root);
}
