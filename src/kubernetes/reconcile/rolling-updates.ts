import type { ClusterBook } from "../cache/cluster-book.js";
import type { Application } from "../cache/entries.js";
import { operatorKeys } from "../objects/declarations/operators.js";
import type { PodFacts } from "../objects/pods/read-pod.js";

// A LeaderWorkerSet names each PodGroup after its revision. A rolling update therefore replaces a
// group with another application, which cannot use the places that are held for a restart. They are
// given up once the core knows that successor: any earlier, and only waiting work could take them.

/** Whether the group of a lost pod has been submitted again as another application. */
export function hasSuccessor({ applications }: ClusterBook, lost: PodFacts): boolean {
  const key = lost.labels[operatorKeys.lwsGroup];
  if (key === undefined) return false;
  for (const { members, submission } of applications.values()) {
    const [pod] = submission?.blocker === null ? members : [];
    if (pod?.facts.labels[operatorKeys.lwsGroup] !== key) continue;
    if (pod.facts.namespace === lost.namespace) return true;
  }
  return false;
}

/** Has the gangs without pods reviewed, if an application that is submitted may succeed one. */
export function reviewPredecessors({ holding, dirty }: ClusterBook, app: Application): void {
  const [pod] = holding.size > 0 ? app.members : [];
  if (pod?.facts.labels[operatorKeys.lwsGroup] === undefined) return;
  for (const other of holding) if (other.members.size === 0) dirty.applications.add(other);
}
