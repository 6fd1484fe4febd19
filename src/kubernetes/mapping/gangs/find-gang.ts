import { isZero } from "../../../core/model/resources/resources.js";
import {
  type Application,
  type ClusterBook,
  findFirst,
  groupKeyOf,
  jobKeyOf,
} from "../cluster-book.js";
import type { Gang, TopologyRequest } from "../gang.js";
import { quote } from "../quote.js";
import type { PodFacts } from "../read-pod.js";

/** The gang of an application; null if it has none; a string says why it cannot be scheduled. */
export function findGang(book: ClusterBook, app: Application): Gang | null | string {
  const pod =
    app.isGang &&
    findFirst(app, ({ gang, podGroup, isLeaving }) => !isLeaving && (gang ?? podGroup) !== null);
  if (!pod) return null;
  const gang = pod.gang ?? findInPodGroup(book, pod);
  if (gang === null || typeof gang === "string") return gang;
  const topology = book.jobs.get(jobKeyOf(pod))?.topology;
  const defaults = findFirst(app, ({ gangDefaults }) => gangDefaults !== undefined)?.gangDefaults;
  return { ...(topology && { topology }), ...defaults, ...gang };
}

function findInPodGroup(book: ClusterBook, pod: PodFacts): Gang | null | string {
  const group = book.podGroups.get(groupKeyOf(pod));
  if (group === undefined) return `there is no PodGroup ${pod.podGroup} that ganger can read`;
  if (group.parent === undefined) return group.unsupported ?? group.gang;
  const unit = book.compositeUnits.get(groupKeyOf(pod));
  if (unit === undefined)
    return `CompositePodGroup ${quote(group.parent)} or its parent was not found`;
  return unit.blocker ?? unit.gang;
}

/** A task group of the core. */
export interface CoreGroup {
  readonly name: string;
  readonly topology?: TopologyRequest | undefined;
}

/** Holds the pods outside all declared task groups, such as a driver. */
export const ungrouped = "(ungrouped)";

/** The core's task group for a pod: the declared one, split by role and by topology request. */
export function coreGroupOf(
  { taskGroups }: Gang,
  pod: Pick<PodFacts, "taskGroupName" | "role" | "podSet">,
): CoreGroup {
  const group = taskGroups.find(({ name }) => name === pod.taskGroupName);
  if (group === undefined) return { name: ungrouped };
  const role = group.roles?.find(({ name }) => name === pod.role);
  const topology = role?.topology ?? group.topology;
  // The members of a YuniKorn task group come from one template, and share their placeholders.
  const isSplit = topology === undefined && isZero(group.minResource);
  const name = [group.name, role?.name, isSplit && pod.podSet?.name].filter(Boolean).join("/");
  return { name, topology: topology ?? pod.podSet?.topology };
}
