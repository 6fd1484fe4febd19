import { groupBy } from "../../../core/base/group-by.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import { type Application, findFirst, type Pod } from "../../cache/entries.js";
import { hasRunningMember, isRunning } from "../../cache/pod-state.js";
import type { GangPlan } from "../../cache/submission.js";
import type { PodGroupFacts } from "../../objects/declarations/read-pod-group.js";
import { fieldKeys } from "../../objects/parsing/field-keys.js";
import type { Texts } from "../../objects/parsing/object-meta.js";
import { sizeOf } from "./minimum.js";

/** Sets `growsTogether` once the minimum of a gang's PodGroups was raised during its present run. */
export function withGrowth(
  book: ClusterBook,
  app: Application,
  groups: readonly PodGroupFacts[],
  outcome: GangPlan,
): GangPlan {
  const statedMinimum = groups.flatMap(minimumsOf).reduce((sum, each) => sum + each, 0);
  const plan = { ...outcome, statedMinimum };
  return hasRunningMember(book, app) &&
    mayGrowTogether(app, plan) &&
    wasRaised(book, app, groups, plan)
    ? { ...plan, declaration: { ...plan.declaration, growsTogether: true } }
    : plan;
}

function minimumsOf({ gang, subgroups }: PodGroupFacts): number[] {
  const parts = subgroups ? [subgroups, ...subgroups.listed, ...subgroups.policies] : [];
  const ofParts = parts.map(({ minMember, minSubgroups = 0 }) => minMember + minSubgroups);
  return [gang?.taskGroups[0]?.minMember ?? 0, ...ofParts];
}

/**
 * Only Kubernetes's own PodGroups promise that a raise evicts nothing. A unit in another format
 * restarts at its new size if it cannot grow.
 */
function mayGrowTogether(app: Application, { gang: { style, disruption } }: GangPlan): boolean {
  if (disruption === undefined) return style !== "Soft";
  return disruption === "gang" && !findFirst(app, (pod) => Boolean(pod.podGroupFormat));
}

/** Compares with the previous plan, or under a new leader, with the records of the bindings. */
function wasRaised(
  book: ClusterBook,
  app: Application,
  groups: readonly PodGroupFacts[],
  plan: GangPlan,
): boolean {
  const { statedMinimum = 0, declaration, isTree } = plan;
  const before = app.submission?.plan;
  if (before?.declaration.growsTogether) return true;
  if (before || app.submission?.blocker === null)
    return statedMinimum > (before?.statedMinimum ?? 1);
  if (hasLostMembers(book, app, groups)) return false;
  const members = [...app.members];
  const recorded = members.reduce((most, { facts }) => Math.max(most, facts.boundMinimum ?? 0), 0);
  if (recorded === 0 || statedMinimum <= recorded) return false;
  // A gap that is larger than the raise includes a loss. The sums of a tree are no pod counts.
  const missing = sizeOf(declaration) - members.filter((pod) => isRunning(book, pod)).length;
  return isTree === true || missing <= statedMinimum - recorded;
}

/**
 * Whether a native group is below a minimum that its status records as bound. The bindings cannot
 * show that if a gang has grown from 2 to 3, and has then lost the only pod that recorded 3.
 */
function hasLostMembers(
  book: ClusterBook,
  app: Application,
  groups: readonly PodGroupFacts[],
): boolean {
  const running = [...app.members].filter((pod) => isRunning(book, pod));
  const pods = groupBy([...running, ...book.succeeded.get(app.id)], ({ facts }) => facts.podGroup);
  const children = groupBy(groups, ({ isScheduled, parent }) => isScheduled && parent);
  return groups.some(({ name, format, gang, reachedMinimum = 0 }) => {
    const count = (format === "composite" ? children : pods).get(name)?.length ?? 0;
    return count < Math.min(reachedMinimum, gang?.taskGroups[0]?.minMember ?? 0);
  });
}

/** What a pod's binding records for a later leader. A PodGroup without a plan needs one pod. */
export function recordMinimum({ application, facts }: Pod): Texts | undefined {
  const minimum = application?.submission?.plan?.statedMinimum ?? Number(facts.podGroup !== null);
  return minimum > 0 ? { [fieldKeys.boundMinimum]: `${minimum}` } : undefined;
}
