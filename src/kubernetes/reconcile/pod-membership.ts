import { type ClusterBook, groupKeyOf } from "../cache/cluster-book.js";
import { scopeToNamespace } from "../objects/declarations/application-id.js";
import { findSubgroup } from "../objects/declarations/subgroups.js";
import type { PodFacts } from "../objects/pods/read-pod.js";
import { groupIDOf } from "./trees/tree-root.js";

/** A pod with its subgroup and that application filled in; the same object if it has both. */
export function withGroupOf(book: ClusterBook, given: PodFacts): PodFacts {
  const subgroups = book.podGroups.get(groupKeyOf(given))?.subgroups;
  const subgroup = subgroups && findSubgroup(subgroups, given);
  const facts = subgroup === given.subgroup ? given : { ...given, subgroup };
  let { applicationID } = facts;
  if (facts.podGroup !== null)
    applicationID = findEvictingApplication(book, facts) ?? groupIDOf(book, facts);
  else if (!book.settings.sharedApplicationIDs)
    applicationID = scopeToNamespace(applicationID, facts.namespace);
  return applicationID === facts.applicationID ? facts : { ...facts, applicationID };
}

/** Moving a victim would confirm its release, and the preemptor would look for further victims. */
function findEvictingApplication({ pods }: ClusterBook, { uid }: PodFacts): string | undefined {
  const known = pods.get(uid);
  return known?.releaseType ? known.facts.applicationID : undefined;
}
