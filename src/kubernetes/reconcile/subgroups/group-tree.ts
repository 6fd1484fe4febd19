import { groupBy } from "../../../core/base/group-by.js";
import { type ClusterBook, jobKeyOf } from "../../cache/cluster-book.js";
import { findFirst, type Pod } from "../../cache/entries.js";
import { maxGroupDepth, type TopologyRequest } from "../../objects/declarations/gang.js";
import { groupApplicationID, groupKey } from "../../objects/declarations/pod-group-spec.js";
import type { PodGroupFacts } from "../../objects/declarations/read-pod-group.js";
import {
  findPolicy,
  findSubgroup,
  type ListedSubgroup,
  type Subgroups,
} from "../../objects/declarations/subgroups.js";
import { quote } from "../../objects/parsing/quote.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";
import { successesOfRun } from "../gangs/successes.js";

/** A CompositePodGroup, a PodGroup or a subgroup, with its pods and its children. */
export interface GroupNode {
  /** Its application, if it starts on its own. */
  readonly id: string;
  /** The object that declares it. */
  readonly group: PodGroupFacts;
  /** Undefined: it is that object itself. */
  readonly subgroup?: string;
  readonly topology: TopologyRequest | undefined;
  /** Its own pods, including succeeded ones, and their minimum. */
  readonly pods: readonly Pod[];
  readonly minMember: number;
  readonly children: readonly GroupNode[];
  /** What the children that start with it must add up to. */
  readonly quorums: readonly Quorum[];
}

/** A minimum number of child groups, or of pods in them. */
export interface Quorum {
  readonly subject: string;
  readonly unit: "groups" | "subgroups" | "members";
  readonly minimum: number;
  /** How much is there without any child. */
  readonly base: number;
  readonly countIn: (child: GroupNode) => number;
}

/** The children that start together with a group. */
export interface Selection {
  readonly chosen: ReadonlySet<GroupNode>;
  /** Why they are too few. */
  readonly shortfall: string | null;
}

/** The tree whose root has this `groupKey`. */
export function findTree(book: ClusterBook, key: string): GroupNode | undefined {
  const group = book.podGroups.get(key);
  if (group?.subgroups)
    return subgroupTreeOf(book, group, group.subgroups, [...book.podsByGroup.get(key)]);
  return group?.format === "composite" && !group.parent ? nativeTreeOf(book, group, 0) : undefined;
}

/** Takes the candidates that the quorums of a group need, in order. */
export function fillQuorums(
  { quorums }: GroupNode,
  candidates: readonly GroupNode[],
  accepts: (child: GroupNode) => boolean = () => true,
): Selection {
  const chosen = new Set<GroupNode>();
  let shortfall: string | null = null;
  for (const { subject, unit, minimum, base, countIn } of quorums) {
    let count = [...chosen].reduce((sum, child) => sum + countIn(child), base);
    for (const child of candidates) {
      if (count >= minimum) break;
      if (chosen.has(child) || countIn(child) === 0 || !accepts(child)) continue;
      chosen.add(child);
      count += countIn(child);
    }
    if (count < minimum) shortfall ??= `${subject} has ${count} of ${minimum} ${unit}`;
  }
  return { chosen, shortfall };
}

function nativeTreeOf(book: ClusterBook, group: PodGroupFacts, depth: number): GroupNode {
  const { namespace, name, format, gang } = group;
  const key = groupKey(namespace, name, format);
  const node = emptyNodeOf(group);
  // A group with the basic policy counts for its parent once one member runs.
  const minimum = gang?.taskGroups[0]?.minMember ?? Math.min(1, depth);
  if (format !== "composite")
    return { ...node, minMember: minimum, pods: [...book.podsByGroup.get(key)] };
  const children = depth < maxGroupDepth ? [...book.childGroups.get(key)] : [];
  return {
    ...node,
    children: children
      .flatMap((each) => book.podGroups.get(each) ?? [])
      .map((child) => nativeTreeOf(book, child, depth + 1)),
    quorums: [ofChildren(`CompositePodGroup ${quote(name)}`, "groups", minimum)],
  };
}

/** The tree of a PodGroup of KAI or Volcano. */
function subgroupTreeOf(
  book: ClusterBook,
  group: PodGroupFacts,
  subgroups: Subgroups,
  pods: readonly Pod[],
): GroupNode {
  const bySubgroup = groupBy(pods, ({ facts }) => findSubgroup(subgroups, facts));
  const byParent = groupBy(subgroups.listed, ({ parent }) => parent);
  const root = {
    ...emptyNodeOf(group),
    topology: group.gang?.topology ?? topologyOfPods(book, pods),
    pods: bySubgroup.get(undefined) ?? [],
  };
  const leafOf = (
    subgroup: string,
    { minMember, topology }: Pick<ListedSubgroup, "minMember" | "topology">,
  ): GroupNode => {
    const pods = bySubgroup.get(subgroup) ?? [];
    return { ...root, id: `${root.id}/${subgroup}`, subgroup, minMember, topology, pods };
  };
  const withListed = (node: GroupNode, minimum: number | undefined): GroupNode => {
    const children = byParent
      .get(node.subgroup)
      ?.map((each) => withListed(leafOf(each.name, each), each.minSubgroups));
    if (children === undefined) return node;
    const subject = `group ${quote(node.subgroup ?? group.name)}`;
    return {
      ...node,
      minMember: 0,
      children,
      quorums: [ofChildren(subject, "subgroups", minimum ?? children.length)],
    };
  };
  const policyOf = ([pod]: readonly Pod[]) => pod && findPolicy(subgroups, pod.facts.labels);
  const derived = [...bySubgroup].flatMap(([name, members]) => {
    const policy = policyOf(members);
    return name !== undefined && policy !== undefined ? leafOf(name, policy) : [];
  });
  const ofPolicies = subgroups.policies.map(
    (policy): Quorum => ({
      ...ofChildren(`subGroupPolicy ${quote(policy.name)}`, "subgroups", policy.minSubgroups),
      countIn: (child) => Number(policyOf(child.pods) === policy),
    }),
  );
  const { children, quorums } = withListed(root, subgroups.minSubgroups);
  return {
    ...root,
    children: [...children, ...derived],
    quorums: [
      ...quorums,
      ...ofPolicies,
      ...ofMembers(root, subgroups, membersOfRun(book, pods, subgroups)),
    ],
  };
}

/** A request on the pods or their Job, which must also hold for subgroups that start later. */
function topologyOfPods(
  { jobs }: ClusterBook,
  members: readonly Pod[],
): TopologyRequest | undefined {
  const requestOf = (pod: PodFacts) =>
    pod.gangDefaults?.topology ?? jobs.get(jobKeyOf(pod))?.topology;
  const first = findFirst({ members }, (pod) => !pod.hasEnded && requestOf(pod) !== undefined);
  if (first) return requestOf(first);
  const { name, topology: { required } = {} } = members[0]?.facts.podSet ?? {};
  return required && members.every(({ facts }) => facts.podSet?.name === name)
    ? { required }
    : undefined;
}

/** The pods of a group and of its descendants. */
export function podsWithin({ pods, children }: GroupNode): readonly Pod[] {
  return children.length === 0 ? pods : [...pods, ...children.flatMap(podsWithin)];
}

function emptyNodeOf(group: PodGroupFacts): GroupNode {
  const id = groupApplicationID(group.namespace, group.name, group.format);
  return {
    id,
    group,
    topology: group.gang?.topology,
    pods: [],
    minMember: 0,
    children: [],
    quorums: [],
  };
}

function ofChildren(subject: string, unit: Quorum["unit"], minimum: number): Quorum {
  return { subject, unit, minimum, base: 0, countIn: () => 1 };
}

/** Leaves out terminating pods, and those that succeeded in an earlier run. */
function membersOfRun(
  book: ClusterBook,
  pods: readonly Pod[],
  { minMember }: Subgroups,
): ReadonlySet<PodFacts> {
  const all = pods.map(({ facts }) => facts).filter(({ isLeaving }) => !isLeaving);
  const current = all.filter(({ hasEnded }) => !hasEnded);
  const succeeded = all.filter(({ hasEnded }) => hasEnded);
  return new Set([...current, ...successesOfRun(book, succeeded, current, minMember)]);
}

/** `minTaskMember` and `minMember` may need more subgroups than the subgroups' own minimums. */
function ofMembers(
  { group, pods, topology }: GroupNode,
  { minMember }: Subgroups,
  ofRun: ReadonlySet<PodFacts>,
): Quorum[] {
  // Some member must fix the domain before further subgroups can join it.
  const total = { name: group.name, minMember: Math.max(minMember, topology ? 1 : 0) };
  return [...(group.gang?.taskGroups[0]?.roles ?? []), total].map((role) => {
    const count = (members: readonly Pod[]): number =>
      members.filter(
        ({ facts }) => ofRun.has(facts) && (role === total || facts.role === role.name),
      ).length;
    return {
      subject: `group ${quote(role.name)}`,
      unit: "members",
      minimum: role.minMember,
      base: count(pods),
      countIn: (child) => count(podsWithin(child)),
    };
  });
}
