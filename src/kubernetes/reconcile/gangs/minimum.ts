import { groupBy } from "../../../core/base/group-by.js";
import { ascending, inOrder } from "../../../core/base/order.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Application, Pod } from "../../cache/entries.js";
import { isRunning, isSchedulable } from "../../cache/pod-state.js";
import type { Gang, Role, TaskGroup } from "../../objects/declarations/gang.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";
import { coreGroupOf, roleNameOf, ungrouped } from "./core-group.js";
import { successesOfRun } from "./successes.js";

/** The pods that make up the minimum of a gang, and the members that are missing from it. */
export interface Minimum {
  readonly pods: readonly PodFacts[];
  readonly shortfalls: readonly Shortfall[];
  readonly hasStarted: boolean;
}

/** A task group or role with fewer schedulable pods than its `minMember`. */
export interface Shortfall {
  readonly group: TaskGroup;
  readonly role: Role | undefined;
  readonly present: number;
  /** Not counting members that have succeeded, so it can be 0. */
  readonly missing: number;
}

const runningThenOldest = inOrder<PodFacts>(
  ascending(({ nodeName }) => (nodeName === null ? 1 : 0)),
  ascending(({ createdAt }) => createdAt),
  ascending(({ name }) => name),
);

/** Fills each role, then the rest of each task group. A driver is part of the minimum. */
export function selectMinimum(book: ClusterBook, app: Application, gang: Gang): Minimum {
  const candidates = factsOf(
    [...app.members].filter((pod) => isRunning(book, pod) || isSchedulable(book, pod)),
  ).sort(runningThenOldest);
  const hasStarted = candidates.some(({ nodeName }) => nodeName !== null);
  const succeeded = successesOfRun(
    book,
    factsOf([...book.succeeded.get(app.id)]),
    candidates,
    sizeOf(gang),
  );
  const driver = candidates.find(
    (pod) => (pod.isOriginator || pod.gang !== null) && coreGroupOf(gang, pod).name === ungrouped,
  );
  const selected = new Set(driver && [driver]);
  const shortfalls: Shortfall[] = [];
  const [candidatesIn, succeededIn] = [indexByRole(candidates), indexByRole(succeeded)];
  for (const group of gang.taskGroups) {
    // The absent members of a role, whether missing or succeeded, are not made up by other roles.
    let [missingInRoles, absentInRoles] = [0, 0];
    for (const role of [...(group.roles ?? []), undefined]) {
      const { minMember } = role ?? group;
      const pods = candidatesIn(group, role);
      const done = succeededIn(group, role).length;
      // A gang that has not started takes its full minimum if the pods are there.
      const wanted = minMember - (hasStarted ? done : 0);
      const unselected = pods.filter((pod) => !selected.has(pod));
      const open = wanted - (pods.length - unselected.length) - (role ? 0 : absentInRoles);
      for (const pod of unselected.slice(0, Math.max(0, open))) selected.add(pod);
      if (pods.length >= wanted) continue;
      const missing = Math.max(0, minMember - done - pods.length - (role ? 0 : missingInRoles));
      shortfalls.push({ group, role, present: pods.length, missing });
      missingInRoles += missing;
      absentInRoles += wanted - pods.length;
    }
  }
  if (gang.isIndivisible)
    for (const pod of candidates) if (pod.nodeName !== null) selected.add(pod);
  return { pods: [...selected], shortfalls, hasStarted };
}

/** How many running pods raise the minimum, because the core would preempt them one by one. */
export function countTiedSurplus(book: ClusterBook, { members }: Application, gang: Gang): number {
  if (!gang.isIndivisible) return 0;
  const running = [...members].filter((pod) => isRunning(book, pod));
  return Math.max(0, running.length - sizeOf(gang));
}

function sizeOf({ taskGroups }: Gang): number {
  return taskGroups.reduce((sum, { minMember }) => sum + minMember, 0);
}

function indexByRole(
  pods: readonly PodFacts[],
): (group: TaskGroup, role: Role | undefined) => readonly PodFacts[] {
  const byGroup = groupBy(pods, ({ taskGroupName }) => taskGroupName);
  const byRole = groupBy(pods, roleNameOf);
  return ({ name }, role) =>
    (role
      ? byRole.get(role.name)?.filter((pod) => pod.taskGroupName === name)
      : byGroup.get(name)) ?? [];
}

function factsOf(pods: readonly Pod[]): PodFacts[] {
  return pods.map(({ facts }) => facts);
}
