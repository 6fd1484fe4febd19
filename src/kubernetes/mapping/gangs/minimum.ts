import { ascending, inOrder } from "../../../core/base/order.js";
import type { Application, ClusterBook, Pod } from "../cluster-book.js";
import type { Gang, Role, TaskGroup } from "../gang.js";
import { isRunning, isSchedulable } from "../pod-state.js";
import type { PodFacts } from "../read-pod.js";
import { coreGroupOf, ungrouped } from "./find-gang.js";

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
  const succeeded = withoutEarlierAttempts(factsOf([...book.succeeded.get(app.id)]), candidates);
  const driver = candidates.find(
    (pod) => (pod.isOriginator || pod.gang !== null) && coreGroupOf(gang, pod).name === ungrouped,
  );
  const selected = new Set(driver && [driver]);
  const shortfalls: Shortfall[] = [];
  for (const group of gang.taskGroups) {
    let missingInRoles = 0;
    for (const role of [...(group.roles ?? []), undefined]) {
      const { minMember } = role ?? group;
      const matches = (pod: PodFacts) =>
        pod.taskGroupName === group.name && (!role || pod.role === role.name);
      const pods = candidates.filter(matches);
      const done = countSuccesses(succeeded.filter(matches), candidates, minMember);
      // A gang that has not started takes its full minimum if the pods are there.
      const wanted = minMember - (hasStarted ? done : 0);
      const unselected = pods.filter((pod) => !selected.has(pod));
      const open = wanted - (pods.length - unselected.length) - (role ? 0 : missingInRoles);
      for (const pod of unselected.slice(0, Math.max(0, open))) selected.add(pod);
      if (pods.length >= wanted) continue;
      const missing = Math.max(0, minMember - done - pods.length - (role ? 0 : missingInRoles));
      shortfalls.push({ group, role, present: pods.length, missing });
      missingInRoles += missing;
    }
  }
  return { pods: [...selected], shortfalls, hasStarted };
}

/** Drops the pods of a controller that has since been recreated, or of a JobSet since restarted. */
function withoutEarlierAttempts(
  succeeded: readonly PodFacts[],
  current: readonly PodFacts[],
): readonly PodFacts[] {
  if (succeeded.length === 0) return succeeded;
  const attempts = new Map(current.flatMap(attemptsOf));
  return succeeded.filter((pod) =>
    attemptsOf(pod).every(([owner, attempt]) => (attempts.get(owner) ?? attempt) === attempt),
  );
}

function attemptsOf({
  controller = "",
  labels,
}: PodFacts): [owner: string, attempt: string | undefined][] {
  const [kind, name, uid] = controller.split("/");
  return [
    [`${kind}/${name}`, uid],
    [
      `JobSet/${labels["jobset.sigs.k8s.io/jobset-name"]}`,
      labels["jobset.sigs.k8s.io/restart-attempt"],
    ],
  ];
}

/**
 * Counts the successes of the current run. A pod is part of it if it has the controller of a
 * current pod, or is no older than a running one. Of the rest, each full minimum is an earlier run.
 */
function countSuccesses(
  succeeded: readonly PodFacts[],
  current: readonly PodFacts[],
  minMember: number,
): number {
  if (succeeded.length === 0 || minMember === 0) return 0;
  const controllers = new Set(current.flatMap(({ controller }) => controller ?? []));
  const since =
    current.find(({ nodeName }) => nodeName !== null)?.createdAt ?? Number.POSITIVE_INFINITY;
  const own = succeeded.filter(
    ({ controller = "", createdAt }) => controllers.has(controller) || createdAt >= since,
  );
  return own.length + ((succeeded.length - own.length) % minMember);
}

function factsOf(pods: readonly Pod[]): PodFacts[] {
  return pods.map(({ facts }) => facts);
}
