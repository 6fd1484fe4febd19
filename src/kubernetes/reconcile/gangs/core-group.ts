import { isZero } from "../../../core/model/resources/resources.js";
import type { Gang, NestedGroup } from "../../objects/declarations/gang.js";
import { findByName } from "../../objects/parsing/find-by-name.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";

/** Holds the pods outside all declared task groups, such as a driver. */
export const ungrouped = "(ungrouped)";

type Member = Pick<PodFacts, "taskGroupName" | "role" | "subgroup" | "podSet">;

/** The name of a pod's role within its task group. */
export function roleNameOf({ subgroup, role }: Member): string | undefined {
  return subgroup ?? role;
}

/** The core's task group for a pod: the declared one, split by role and by Kueue pod set. */
export function coreGroupOf({ taskGroups }: Gang, pod: Member): NestedGroup {
  const { podSet } = pod;
  const group = findByName(taskGroups, pod.taskGroupName);
  if (group === undefined) return { name: ungrouped };
  const role = group.roles && findByName(group.roles, roleNameOf(pod));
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
