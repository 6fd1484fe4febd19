import type { Release } from "../../core/contract/response.js";
import { type ClusterBook, markDirty } from "../cache/cluster-book.js";
import { nothing, type Pod } from "../cache/entries.js";

/**
 * Makes a victim pending again instead of deleting it, if no binding has been sent for it. It stays
 * in `book.bindings`, so that the members of its gang that wait with it give up their nodes too.
 *
 * @returns false if the pod must be deleted
 */
export function requeueUnboundVictim(book: ClusterBook, pod: Pod, release: Release): boolean {
  const { applicationID, allocationKey, terminationType } = release;
  const { nodeName, isPlaceholder } = pod.facts;
  if (terminationType !== "PREEMPTED_BY_SCHEDULER" || nodeName !== null || isPlaceholder)
    return false;
  // The pod has given up its node already, and the core has yet to receive that.
  if (pod.inCore.as === "nothing") return true;
  if (!book.bindings.has(pod)) return false;
  book.answers.push({ kind: "releaseAllocation", applicationID, allocationKey, terminationType });
  pod.inCore = nothing;
  markDirty(book, pod);
  return true;
}
