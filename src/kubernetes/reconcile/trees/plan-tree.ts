// Turns a tree of groups (a CompositePodGroup, or a PodGroup with subgroups) into a *plan* for the
// scheduling core. Each group becomes a *task group* that names its parent, and the list of these
// is the gang's *declaration*. The shim only checks that enough pods exist; the core decides which
// groups fit and start. Unlike a plain gang, a tree gets no placeholders for missing members.
//
// For example, a tree needs 2 of its 3 groups of 4 pods. It waits until two groups have all their
// pods. It is then declared with `minGroups: 2` and three task groups with `minMember: 4`. Once a
// pod has succeeded, the minimum of its group is 3.
//
// A *domain* is a set of nodes, such as a rack, that a topology request keeps a group within. A
// *pod set* is Kueue's name for the pods of one template, which may have a request of their own.
// The book is the shim's cache of the cluster, and an application is one job in it.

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
 * waits only for an unsupported group.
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
    // A string says which members are missing.
    const minimum = findMinimum(root, isPresent);
    if (typeof minimum === "string") return { reason: minimum, until: null, lacksMembers: true };
    // The core should see the pods that are still being created before it chooses a domain for
    // them.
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
  // Add the PodGroup's `minResources` and, after a failover, the capacity to hold for later
  // members.
  const { minResources, ...remainder } = planRemainder(book, app, gang, {
    total: noResources,
    hasStarted,
    hasSuccesses: tree.successes.size > 0,
  });
  return {
    gang,
    declaration: { ...declared.declaration, ...(minResources && { minResources }) },
    groupOf: ({ uid }) => declared.groupNames.get(uid) ?? null,
    isTree: true,
    slots: [],
    total: noResources,
    tiedSurplus: 0,
    startSize: countTreeStart(book, app, tree),
    ...remainder,
  };
}

/** What `declareTree` needs besides the tree. */
interface Context {
  /** The pods of the present run that have succeeded. */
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
      ...(group.minGroups + group.children.length > 0 && { minGroups: group.minGroups }),
      ...(minTotalMembers > 0 && { minTotalMembers }),
    };
  };
  const add = (group: GroupNode, parent: string | undefined): void => {
    const { name, pods, children, isWhole } = group;
    // A group that has not started takes its full minimum if the pods are there.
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
  // The root usually becomes the gang itself. But only a task group is preempted together with
  // everything above its minimum, so the root of an indivisible gang becomes the gang's only child.
  const top = isIndivisible ? parentOf("", [root], 1) : root;
  for (const child of top.children) add(child, undefined);
  const settings = settingsOf(top);
  // A segment is a fixed number of pods in one domain. Successes can leave any number behind.
  const hasSegments = [settings, ...taskGroups].some(({ topology }) => topology?.segment);
  const declaration = {
    taskGroups,
    disruption: isIndivisible ? "member" : disruption,
    ...(gracePeriodMs && { gracePeriodMs }),
    ...(hasSegments && { allowPartialSegments: true }),
    ...settings,
  } as const;
  return { declaration, groupNames };
}

/**
 * Gives the topology request of each Kueue pod set to the widest groups that have only its pods.
 */
function withPodSets(root: GroupNode, warn: Report): GroupNode {
  const sizes = Map.groupBy(podsWithin(root), ({ podSet }) => podSet?.name);
  const visit = (group: GroupNode): GroupNode => {
    const pods = podsWithin(group);
    const podSet = pods.find((pod) => pod.podSet !== undefined)?.podSet;
    if (podSet === undefined) return group;
    // This group mixes pod sets, so only its descendants can get their requests.
    if (pods.some((pod) => pod.podSet?.name !== podSet.name)) {
      if (group.pods.some((pod) => pod.podSet !== undefined))
        warn(`Kueue's topology request is ignored in ${group.subject}: its pod sets differ.`);
      return { ...group, children: group.children.map(visit) };
    }
    if (podSet.topology.required && pods.length < (sizes.get(podSet.name)?.length ?? 0))
      warn(`The pod set ${quote(podSet.name)} gets a topology domain for each of its subgroups.`);
    // A group has only one request. If it has its own, a new parent carries that of the pod set.
    const outer = group.topology ? parentOf(`${group.name} (pod set)`, [group], 1) : group;
    return { ...outer, topology: podSet.topology };
  };
  return visit(root);
}

/**
 * Whether the start of the minimum fixes a domain that further children will have to join. That is
 * so if a parent with a topology request has optional descendants, or if more subgroups may appear.
 */
function fixesDomain(root: GroupNode, { groups }: GroupTree): boolean {
  // Volcano's policies derive subgroups from the labels of pods, so new pods can add subgroups.
  const mayGrow = groups.some(({ subgroups }) => subgroups?.policies.length);
  const isOpen = ({ children, minGroups }: GroupNode): boolean =>
    children.length > minGroups || children.some(isOpen);
  const fixes = (group: GroupNode): boolean =>
    group.children.length > 0 &&
    (group.topology ? mayGrow || isOpen(group) : group.children.some(fixes));
  return fixes(root);
}
