// Builds one tree of groups from the three ways in which a gang can be nested:
//
// - a CompositePodGroup, whose children are PodGroups or further composites (`buildTree`);
// - a PodGroup of KAI, which lists its subgroups (`listedTreeOf`);
// - a PodGroup of Volcano, whose *policies* divide its pods into subgroups by their labels
//   (`policyNodesOf`), and whose *tasks* have minimums of their own.
//
// For example, a CompositePodGroup that needs 2 of its 3 PodGroups, each with a minimum of 4 pods,
// becomes a root with `minGroups: 2` and three leaves with `minMember: 4`. Nodes that no object
// declares have names in parentheses, such as `(root)`.
//
// The tree is built anew on each call.

import { ascending, inOrder } from "../../../core/base/order.js";
import { type ClusterBook, groupKeyOf } from "../../cache/cluster-book.js";
import type { Application } from "../../cache/entries.js";
import { maxGroupDepth } from "../../objects/declarations/gang.js";
import { groupKey } from "../../objects/declarations/pod-group-spec.js";
import type { PodGroupFacts } from "../../objects/declarations/read-pod-group.js";
import { findPolicy, type Subgroups } from "../../objects/declarations/subgroups.js";
import { quote } from "../../objects/parsing/quote.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";
import { findCollectedSuccesses, successesOfRun } from "../gangs/successes.js";
import { type GroupNode, podsWithin } from "./group-node.js";
import { findRoot, hasChildren } from "./tree-root.js";

/** The groups of one application. */
export interface GroupTree {
  /** The outermost group. */
  readonly root: GroupNode;
  /** The objects that declare it, the outermost first. */
  readonly groups: readonly PodGroupFacts[];
  /** The pods of the present run that have succeeded. They count towards every minimum. */
  readonly successes: ReadonlySet<PodFacts>;
  /** The parts of the declaration that are ignored, in sentences. */
  readonly warnings: readonly string[];
}

/**
 * Builds the tree of an application from its groups and pods. Returns undefined unless its
 * outermost group is a CompositePodGroup or has subgroups.
 */
export function findTree(book: ClusterBook, app: Application): GroupTree | undefined {
  const members = [...app.members].map(({ facts }) => facts);
  const top = members[0] && findRoot(book, members[0]);
  if (top === undefined || !hasChildren(top)) return undefined;
  const succeeded = [...book.succeeded.get(app.id)].map(({ facts }) => facts);
  // A Volcano subgroup exists only through its pods, so lost pods are included to keep it alive.
  const expected = [...(app.expected?.values() ?? [])].map(({ facts }) => facts);
  const pods = [...members, ...succeeded, ...expected];
  const current = members.filter(({ isLeaving }) => !isLeaving);
  const tree = buildTree(book, top, pods);
  const existing = successesOfRun(book, succeeded, current, smallestSizeOf(tree.root));
  // A Job's status may count 3 successes whose pods have been garbage-collected. They must lower
  // the minimums too. So 3 ended copies are made of another pod of that Job (`like`), but never
  // more than the tree could need, and the tree is built again with them.
  const collected = findCollectedSuccesses(book, app, current).flatMap(([like, count]) =>
    Array.from({ length: Math.min(count, largestSizeOf(tree.root)) }, (_, i) => ({
      ...like,
      uid: `${like.controller}/succeeded/${i}`,
      hasEnded: true,
    })),
  );
  const whole = collected.length === 0 ? tree : buildTree(book, top, [...pods, ...collected]);
  return { ...whole, successes: new Set([...existing, ...collected]) };
}

/** How many pods a group needs to give all its descendants their minimums. */
function largestSizeOf({ minMember, children, minTotalMembers }: GroupNode): number {
  const size = children.reduce((sum, child) => sum + largestSizeOf(child), minMember);
  return Math.max(size, minTotalMembers);
}

function buildTree(
  book: ClusterBook,
  top: PodGroupFacts,
  pods: readonly PodFacts[],
): Omit<GroupTree, "successes"> {
  const groups: PodGroupFacts[] = [];
  const warnings: string[] = [];
  const byGroup = Map.groupBy(pods, groupKeyOf);
  const nodeOf = (group: PodGroupFacts, depth: number): GroupNode => {
    const { namespace, name, format, gang, subgroups } = group;
    const key = groupKey(namespace, name, format);
    groups.push(group);
    if (subgroups !== undefined) return subgroupTreeOf(group, subgroups, pods, warnings);
    // A PodGroup with the scheduling policy `basic` declares no gang, and counts for its parent
    // once one member runs. For a composite, the minimum counts child groups instead of pods.
    const minimum = gang?.taskGroups[0]?.minMember ?? 1;
    const settings = { topology: gang?.topology, isWhole: gang?.disruption === "gang" };
    if (format !== "composite") return { ...leafOf(name, byGroup.get(key), minimum), ...settings };
    const children = [...(depth < maxGroupDepth ? book.childGroups.get(key) : [])]
      .flatMap((child) => book.podGroups.get(child) ?? [])
      .map((child) => nodeOf(child, depth + 1));
    const subject = `CompositePodGroup ${quote(name)}`;
    return { ...parentOf(`${name}/*`, children, minimum), ...settings, subject, unit: "groups" };
  };
  return { root: nodeOf(top, 0), groups, warnings };
}

/**
 * The tree of a PodGroup of KAI or Volcano. Its root needs all its children: the listed subgroups
 * together, each policy, and the pods outside any subgroup.
 */
function subgroupTreeOf(
  { name, gang }: PodGroupFacts,
  subgroups: Subgroups,
  pods: readonly PodFacts[],
  warnings: string[],
): GroupNode {
  const bySubgroup = Map.groupBy(pods, ({ subgroup }) => subgroup);
  const own = bySubgroup.get(undefined) ?? [];
  const tasks = gang?.taskGroups[0]?.roles ?? [];
  // A "divided" task has pods in subgroups. It cannot be a node of its own, because a pod is in
  // only one node. If a policy has exactly the task's pods, that policy takes over the task's
  // minimum. Otherwise the minimum is ignored.
  const dividedTasks = new Set(pods.flatMap(({ subgroup, role }) => (subgroup ? [role] : [])));
  let policies = policyNodesOf(subgroups, bySubgroup);
  for (const task of tasks.filter((task) => dividedTasks.has(task.name))) {
    const count = pods.filter(({ role }) => role === task.name).length;
    const isTask = (policy: GroupNode): boolean =>
      podsWithin(policy).length === count &&
      podsWithin(policy).every(({ role }) => role === task.name);
    if (!policies.some(isTask) && task.minMember > 0)
      warnings.push(
        `spec.minTaskMember of ${quote(task.name)} is ignored: ` +
          "no subGroupPolicy selects exactly the pods of that task.",
      );
    policies = policies.map((policy) =>
      isTask(policy) ? { ...policy, minTotalMembers: task.minMember } : policy,
    );
  }
  // With KAI, a pod outside the listed subgroups may have named one that does not exist.
  if (subgroups.listed.length > 0) warnings.push(...warnOfUnknownSubgroups(own));
  const wholeTasks = tasks.filter((task) => !dividedTasks.has(task.name));
  // The key is the name of such a task. For a pod without one, it is `true` if the pod is the
  // workload's leader, which the gang needs, and `false` for any other, which is optional.
  const byTask = Map.groupBy(own, ({ role, isLeader }) =>
    wholeTasks.some((task) => task.name === role) ? role : isLeader === true,
  );
  const children = [
    ...(subgroups.listed.length > 0 ? [listedTreeOf(name, subgroups, bySubgroup)] : []),
    ...policies,
    ...wholeTasks.map((task) =>
      leafOf(`(task) ${task.name}`, byTask.get(task.name), task.minMember, task.name),
    ),
    ...(byTask.has(true) ? [leafOf("(leader)", byTask.get(true), 1)] : []),
    leafOf("(other pods)", byTask.get(false), 0),
  ];
  return {
    ...parentOf("(root)", children, children.length),
    subject: `group ${quote(name)}`,
    minTotalMembers: subgroups.minMember,
    topology: gang?.topology,
  };
}

/** Pods by the name of their subgroup; under undefined, those that are in none. */
type PodsBySubgroup = ReadonlyMap<string | undefined, readonly PodFacts[]>;

/** The subtree of the subgroups that a PodGroup of KAI lists. */
function listedTreeOf(
  groupName: string,
  { listed, minSubgroups }: Subgroups,
  bySubgroup: PodsBySubgroup,
): GroupNode {
  const byParent = Map.groupBy(listed, ({ parent }) => parent);
  const childrenOf = (parent: string | undefined): GroupNode[] =>
    (byParent.get(parent) ?? []).map(({ name, minMember, minSubgroups, topology }) => {
      const children = childrenOf(name);
      const pods = bySubgroup.get(name) ?? [];
      return children.length === 0
        ? { ...leafOf(name, pods, minMember), topology }
        : { ...parentOf(name, children, minSubgroups ?? children.length), pods, topology };
    });
  const children = childrenOf(undefined);
  return {
    ...parentOf("(subgroups)", children, minSubgroups ?? children.length),
    subject: `group ${quote(groupName)}`,
  };
}

/** One node for each policy of a Volcano PodGroup, with a leaf for each subgroup that has pods. */
function policyNodesOf(subgroups: Subgroups, bySubgroup: PodsBySubgroup): GroupNode[] {
  const derived = [...bySubgroup].flatMap(([name, pods]) => (name ? [{ name, pods }] : []));
  const byPolicy = Map.groupBy(derived, ({ pods }) => findPolicy(subgroups, pods[0]?.labels ?? {}));
  return subgroups.policies.map((policy, i) => {
    const { name, minMember, minSubgroups, topology } = policy;
    const children = (byPolicy.get(policy) ?? []).map((subgroup) => ({
      ...leafOf(subgroup.name, subgroup.pods, minMember),
      topology,
    }));
    const subject = `subGroupPolicy ${quote(name)}`;
    return { ...parentOf(`(policy ${i}) ${name}`, children, minSubgroups), subject };
  });
}

/** Warnings on up to three unlisted subgroups that pods name. KAI's pods name theirs in `role`. */
function warnOfUnknownSubgroups(pods: readonly PodFacts[]): readonly string[] {
  return [...new Set(pods.flatMap(({ role }) => role ?? []))]
    .sort()
    .slice(0, 3)
    .map((name) => `a pod names the subgroup ${quote(name)}, which is not in spec.subGroups.`);
}

/**
 * A group without children.
 *
 * @param label  its name in pending reasons
 */
function leafOf(
  name: string,
  pods: readonly PodFacts[] | undefined,
  minMember: number,
  label: string = name,
): GroupNode {
  const subject = `group ${quote(label)}`;
  const noChildren = { children: [], minGroups: 0, minTotalMembers: 0 };
  return { name, subject, unit: "subgroups", pods: pods ?? [], minMember, ...noChildren };
}

/** Orders siblings by name, shorter names first, so that `worker-2` comes before `worker-10`. */
const nameOrder = inOrder<GroupNode>(
  ascending(({ name }) => name.length),
  ascending(({ name }) => name),
);

/** A group without pods of its own, which needs `minGroups` of its children. */
export function parentOf(
  name: string,
  children: readonly GroupNode[],
  minGroups: number,
): GroupNode {
  return { ...leafOf(name, [], 0), children: [...children].sort(nameOrder), minGroups };
}

/** The fewest pods that can make up a group's minimum, which is met by its smallest children. */
function smallestSizeOf({ minMember, children, minGroups, minTotalMembers }: GroupNode): number {
  const sizes = children.map(smallestSizeOf).sort((a, b) => a - b);
  const size = sizes.slice(0, minGroups).reduce((sum, each) => sum + each, minMember);
  return Math.max(size, minTotalMembers);
}
