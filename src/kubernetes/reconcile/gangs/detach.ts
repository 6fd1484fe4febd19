import { terminationMarginMs } from "../../../core/model/application/termination-grace.js";
import { applicationOf, type ClusterBook } from "../../cache/cluster-book.js";
import { type Application, firstOf, type Pod } from "../../cache/entries.js";
import { isPlaced, isSchedulable } from "../../cache/pod-state.js";
import { addPod, removePod } from "../update-pod.js";

/**
 * Moves pods that hold resources but are no longer members, such as terminating ones, to an
 * application of their own in the same queue. Otherwise the core would count them towards the
 * minimum, and place their replacements one by one as surplus members.
 */
export function detachFormerMembers(book: ClusterBook, app: Application): void {
  const members = [...app.members];
  const bound = members.filter(({ facts }) => facts.nodeName !== null);
  if (bound.length === 0 || !members.some((pod) => isSchedulable(book, pod))) return;
  const isAlive = members.some((pod) => isInGang(pod) && isPlaced(book, pod));
  const victims = bound.filter(({ releaseType }) => releaseType !== null);
  // A new attempt waits for the evicted pods of the previous one until they are overdue.
  const deadline =
    victims.reduce((latest, { facts }) => Math.max(latest, facts.deletionAt ?? 0), app.evictedAt) +
    terminationMarginMs;
  const former = bound.filter((pod) => {
    // Moving a victim confirms its release, and the preemptor would look for further victims.
    if (pod.releaseType !== null) return deadline <= book.now;
    return pod.facts.isLeaving || !isAlive;
  });
  if (victims.length > 0 && deadline > book.now) book.timers.add(app, deadline);
  if (former.length === 0) return;
  const target = applicationOf(book, `${app.id}#detached`);
  target.detachedFrom ??= firstOf(app);
  for (const { facts } of former) {
    removePod(book, facts.uid);
    addPod(book, facts, target);
  }
}

function isInGang({ facts }: Pod): boolean {
  return facts.taskGroupName !== null || facts.gang !== null;
}
