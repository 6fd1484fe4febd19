import { type ClusterBook, groupKeyOf, jobKeyOf } from "../../cache/cluster-book.js";
import { type Application, findFirst } from "../../cache/entries.js";
import type { Gang } from "../../objects/declarations/gang.js";
import { quote } from "../../objects/parsing/quote.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";
import { findUnit } from "../subgroups/find-unit.js";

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
  const unit = findUnit(book, pod);
  if (unit !== undefined) return unit.blocker ?? unit.gang;
  if (group.parent === undefined) return group.unsupported ?? group.gang;
  return `CompositePodGroup ${quote(group.parent)} or its parent was not found`;
}
