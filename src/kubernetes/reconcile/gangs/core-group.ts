import { isZero } from "../../../core/model/resources/resources.js";
import type { Gang, NestedGroup } from "../../objects/declarations/gang.js";
import { findByName } from "../../objects/parsing/find-by-name.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";

/** The task group of the pods outside all declared task groups, such as a driver. */
export const ungrouped = "(ungrouped)";

type Member = Pick<PodFacts, "taskGroupName" | "role" | "podSet" | "isLeader" | "rank">;

/**
 * The core's task group for a pod: the declared one, split by role and by Kueue pod set. A leader
 * gets one of its own, so that no other pod can take its part in the minimum. That is not needed
 * for rank 0, which the core selects first.
 */
export function coreGroupOf(gang: Gang, pod: Member): NestedGroup {
  const shared = sharedGroupOf(gang, pod);
  if (!pod.isLeader || pod.rank === 0 || !hasAnonymousMembers(gang, pod)) return shared;
  return { name: `${shared.name}/(leader)`, parent: shared.topology ? shared : shared.parent };
}

/** Whether the minimum that covers a pod is only a count, which any of the gang's pods can meet. */
export function hasAnonymousMembers({ taskGroups }: Gang, pod: Member): boolean {
  const group = findByName(taskGroups, pod.taskGroupName);
  return (
    group !== undefined && isZero(group.minResource) && !findByName(group.roles ?? [], pod.role)
  );
}

function sharedGroupOf({ taskGroups }: Gang, pod: Member): NestedGroup {
  const { podSet } = pod;
  const group = findByName(taskGroups, pod.taskGroupName);
  if (group === undefined) return { name: ungrouped };
  const role = group.roles && findByName(group.roles, pod.role);
  const { topology, parent } = role ?? group;
  const declared = { name: role ? `${group.name}/${role.name}` : group.name, topology, parent };
  if (podSet === undefined) return declared;
  // The members of a YuniKorn task group come from one template, and share their placeholders.
  if (!isZero(group.minResource)) return { ...declared, topology: podSet.topology };
  const name = `${declared.name}/${podSet.name}`;
  if (topology || !role)
    return { name, topology: podSet.topology, parent: topology ? declared : parent };
  // A pod set may span several roles.
  return {
    name,
    parent: { ...podSet, name: `${parent?.name ?? group.name}/${podSet.name}`, parent },
  };
}
