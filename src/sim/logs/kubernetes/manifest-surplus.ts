import { excessOf, isZero } from "../../../core/model/resources/resources.js";
import type { ClusterBook } from "../../../kubernetes/cache/cluster-book.js";
import type { Application } from "../../../kubernetes/cache/entries.js";
import type { Report } from "../../../kubernetes/objects/parsing/read-amounts.js";
import type { PodFacts } from "../../../kubernetes/objects/pods/read-pod.js";
import { selectAmong } from "../../../kubernetes/reconcile/gangs/minimum.js";
import { type GroupNode, podsWithin } from "../../../kubernetes/reconcile/trees/group-node.js";
import type { ApplicationPart } from "./manifest-trees.js";

/** Returns those pods of one run that its gang can start without. */
export type SurplusFinder = (pods: readonly PodFacts[]) => readonly PodFacts[];

/** Finds surplus pods by the minimums that the Kubernetes shim would declare. */
export function surplusFinder(
  book: ClusterBook,
  app: Application,
  { id, top }: ApplicationPart,
  warn: Report,
): SurplusFinder {
  return (pods) => {
    const surplus = top ? surplusOfTree(top, pods) : surplusOfGang(book, app, pods);
    if (surplus.length === 0 || !app.submission?.plan?.gang.isIndivisible) return surplus;
    warn(
      `${id} waits for all its pods: surplus pods that are preempted together are not simulated.`,
    );
    return [];
  };
}

/** The pods that are neither in the stated minimum of a gang nor within its `minResources`. */
function surplusOfGang(book: ClusterBook, app: Application, pods: readonly PodFacts[]): PodFacts[] {
  const plan = app.submission?.plan;
  if (!plan || plan.gang.hasNoMinimum) return [];
  const needed = new Set(selectAmong(book, app, plan.gang, pods, false).pods);
  let rest = excessOf(plan.declaration.minResources ?? {}, plan.total);
  return pods.filter((pod) => {
    if (needed.has(pod)) return false;
    const isCovered = isZero(rest);
    rest = excessOf(rest, pod.resources);
    return isCovered;
  });
}

/** The pods that are above every minimum of a tree, if all groups with such a pod start. */
function surplusOfTree(root: GroupNode, pods: readonly PodFacts[]): PodFacts[] {
  const surplus = new Set(pods);
  const given = new Set(pods);
  const fill = (candidates: readonly PodFacts[], minimum: number): void => {
    const present = candidates.filter((pod) => given.has(pod));
    const free = present.filter((pod) => surplus.has(pod));
    const lacking = Math.max(0, minimum - (present.length - free.length));
    for (const pod of free.slice(0, lacking)) surplus.delete(pod);
  };
  const visit = (group: GroupNode): void => {
    group.children.forEach(visit);
    fill(group.pods, group.minMember);
    fill(podsWithin(group), group.minTotalMembers);
  };
  visit(root);
  return [...surplus];
}
