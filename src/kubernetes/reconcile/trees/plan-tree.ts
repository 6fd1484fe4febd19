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

/** Plans the submission of a tree of groups. The core chooses the children that start. */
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
    const wait = fixesDomain(root, tree) ? waitForSurplus(book, app) : undefined;
    if (wait !== undefined) return wait;
  }
  const faults = new Set<string>();
  const declared = declareTree(book, gang, root, {
    successes: tree.successes,
    isPresent,
    refuse: (fault) => faults.add(fault),
    warn,
  });
  if (faults.size > 0 && !hasStarted) return { reason: [...faults].join("; "), until: null };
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

interface Context {
  readonly successes: ReadonlySet<PodFacts>;
  readonly isPresent: PodTest;
  readonly refuse: Report;
  readonly warn: Report;
}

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
  // Only a task group is preempted together with everything above its minimum.
  const top = isIndivisible ? parentOf("", [root], 1) : root;
  for (const child of top.children) add(child, undefined);
  const settings = settingsOf(top);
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
    if (pods.some((pod) => pod.podSet?.name !== podSet.name)) {
      if (group.pods.some((pod) => pod.podSet !== undefined))
        warn(`Kueue's topology request is ignored in ${group.subject}: its pod sets differ.`);
      return { ...group, children: group.children.map(visit) };
    }
    if (podSet.topology.required && pods.length < (sizes.get(podSet.name)?.length ?? 0))
      warn(`The pod set ${quote(podSet.name)} gets a topology domain for each of its subgroups.`);
    const outer = group.topology ? parentOf(`${group.name} (pod set)`, [group], 1) : group;
    return { ...outer, topology: podSet.topology };
  };
  return visit(root);
}

/** Whether the start of the minimum fixes a domain that further children will have to join. */
function fixesDomain(root: GroupNode, { groups }: GroupTree): boolean {
  const mayGrow = groups.some(({ subgroups }) => subgroups?.policies.length);
  const isOpen = ({ children, minGroups }: GroupNode): boolean =>
    children.length > minGroups || children.some(isOpen);
  const fixes = (group: GroupNode): boolean =>
    group.children.length > 0 &&
    (group.topology ? mayGrow || isOpen(group) : group.children.some(fixes));
  return fixes(root);
}
