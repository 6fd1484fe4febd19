import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Pod } from "../../cache/entries.js";
import type { GangPlan } from "../../cache/submission.js";
import type { Gang } from "../../objects/declarations/gang.js";
import type { Texts } from "../../objects/parsing/object-meta.js";
import { declinesProtection, protection } from "../../objects/pods/protection.js";

/** The annotations against scale-down that the binding of a pod adds. */
export function protectionOf({ settings }: ClusterBook, pod: Pod): Texts | undefined {
  const { facts, application } = pod;
  if (settings.autoscaling === undefined || facts.declinesProtection) return undefined;
  const plan = application?.submission?.plan;
  const isNeeded = facts.isLeader || facts.isOriginator || (plan && isIndispensable(plan, pod));
  return isNeeded ? protection : undefined;
}

/** A copy of a gang whose placeholder pods get the annotations against scale-down. */
export function withProtectedPlaceholders({ settings }: ClusterBook, gang: Gang): Gang {
  if (settings.autoscaling === undefined) return gang;
  const taskGroups = gang.taskGroups.map((group) =>
    declinesProtection(group.annotations)
      ? group
      : { ...group, annotations: { ...group.annotations, ...protection } },
  );
  return { ...gang, taskGroups };
}

/**
 * Whether a pod's gang cannot do without it. A gang that states no disruption mode can lose a
 * member only if it has more than its minimum.
 */
function isIndispensable(plan: GangPlan, { facts, application }: Pod): boolean {
  const { gang, declaration, groupOf, isTree } = plan;
  const name = groupOf(facts);
  if (name === null) return false;
  if (declaration.taskGroups.some(({ disruption }) => disruption === "gang")) return true;
  if (gang.disruption !== undefined) return gang.disruption === "gang";
  const groups = declaration.taskGroups.filter((group) => !isTree || group.name === name);
  let left = groups.reduce((sum, { minMember = 0 }) => sum + minMember, 0);
  if (application === null || application.members.size <= left) return true;
  for (const { facts: peer } of application.members)
    if (!peer.isLeaving && (!isTree || groupOf(peer) === name) && --left < 0) return false;
  return true;
}
