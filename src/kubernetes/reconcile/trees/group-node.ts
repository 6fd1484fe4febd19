import { ascending } from "../../../core/base/order.js";
import type { TopologyRequest } from "../../objects/declarations/gang.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";

/** A CompositePodGroup, a PodGroup or a subgroup with its pods. It becomes a core task group. */
export interface GroupNode {
  /** Unique in its tree. */
  readonly name: string;
  /** How a pending reason names this group. */
  readonly subject: string;
  /** How a pending reason names its children. */
  readonly unit: "groups" | "subgroups";
  /** Its own pods, including succeeded ones, and their minimum. */
  readonly pods: readonly PodFacts[];
  readonly minMember: number;
  /** Its child groups, of which `minGroups` must have their own minimum. */
  readonly children: readonly GroupNode[];
  readonly minGroups: number;
  /** The fewest pods in this group and its descendants together; 0: no such minimum. */
  readonly minTotalMembers: number;
  readonly topology?: TopologyRequest | undefined;
  /** It is preempted and repaired as a unit, even if its gang is not. */
  readonly isWhole?: boolean | undefined;
}

/** A condition on the pods of a tree, such as being bound. */
export type PodTest = (pod: PodFacts) => boolean;

/** The pods of a group and of its descendants. */
export function podsWithin({ pods, children }: GroupNode): readonly PodFacts[] {
  return children.length === 0 ? pods : [...pods, ...children.flatMap(podsWithin)];
}

/**
 * The pods of as few children as the minimum of a group needs, or else what is missing. This only
 * counts pods; the core decides which children fit.
 *
 * @param counts  the pods that are present
 * @param isPreferred  children with such a pod are taken first, then those with the fewest pods
 */
export function findMinimum(
  group: GroupNode,
  counts: PodTest,
  isPreferred: PodTest = () => false,
): readonly PodFacts[] | string {
  const { subject, unit, minMember, children, minGroups, minTotalMembers } = group;
  const pods = group.pods.filter(counts);
  if (pods.length < minMember) return `${subject} has ${pods.length} of ${minMember} members`;
  if (children.length < minGroups)
    return `${subject} has ${children.length} of ${minGroups} ${unit}`;
  const outcomes = children.map((child) => findMinimum(child, counts, isPreferred));
  const complete = outcomes
    .filter((outcome) => typeof outcome !== "string")
    .sort(ascending(({ length }) => length))
    .sort(ascending((outcome) => Number(!outcome.some(isPreferred))));
  if (complete.length < minGroups) return outcomes.find((each) => typeof each === "string") ?? "";
  const selected = new Set([...pods, ...complete.slice(0, minGroups).flat()]);
  if (selected.size >= minTotalMembers) return [...selected];
  for (const unit of completeUnits(group, counts, isPreferred)) {
    for (const pod of unit) selected.add(pod);
    if (selected.size >= minTotalMembers) return [...selected];
  }
  return `${subject} has ${selected.size} of ${minTotalMembers} members`;
}

/** The minimum of each descendant that has one, and whose ancestors have theirs. */
function completeUnits(
  { children }: GroupNode,
  counts: PodTest,
  isPreferred: PodTest,
): readonly (readonly PodFacts[])[] {
  return children
    .flatMap((child) => {
      const minimum = findMinimum(child, counts, isPreferred);
      return typeof minimum === "string"
        ? []
        : [minimum, ...completeUnits(child, counts, isPreferred)];
    })
    .sort(ascending((pods) => Number(!pods.some(isPreferred))));
}
