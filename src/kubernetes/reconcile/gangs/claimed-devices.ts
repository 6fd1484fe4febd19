import {
  amountOf,
  plus,
  type Resources,
  resourcesOf,
  typesOf,
} from "../../../core/model/resources/resources.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { PlaceholderSlot } from "../../cache/submission.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";

/**
 * Adds the devices that a pod claims from templates to the size of a member that is expected to be
 * like it. Operators leave claims out of the sizes that they declare.
 *
 * @param stated  a declared size, which takes precedence for the resources that it names
 */
export function withClaimsOf(
  book: ClusterBook,
  { uid }: PodFacts,
  size: Resources,
  stated: Resources,
): Pick<PlaceholderSlot, "size" | "claimsLike"> {
  const pod = book.pods.get(uid);
  const counts = (pod && book.devices.needs.get(pod)?.generated) ?? {};
  const types = typesOf(counts).filter((type) => amountOf(counts, type) > 0);
  const unstated = types.filter((type) => amountOf(stated, type) === 0);
  const total = plus(size, resourcesOf(unstated.map((type) => [type, amountOf(counts, type)])));
  const isAlike =
    types.length > 0 && types.every((type) => amountOf(total, type) >= amountOf(counts, type));
  return { size: total, ...(isAlike && { claimsLike: uid }) };
}

/** Whether an operator may wait for this pod to run before it creates the rest of its group. */
export function mayPrecedeGroup({ isOriginator, isLeader, isExclusive }: PodFacts): boolean {
  return isOriginator || isLeader === true || isExclusive === true;
}
