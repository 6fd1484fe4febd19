import type { MemberEntry, NodeEntry } from "../../index/entries.js";
import type { Amounts } from "../../model/resources/amounts.js";
import { addTo, takeFrom } from "../../model/resources/amounts.js";

/** The capacity being freed on a node, less what is held for other preemptors. */
export function freeingOn(node: NodeEntry, ask: MemberEntry, isFreed = isLeaving): Amounts {
  const freeing: Amounts = [];
  for (const member of node.members) if (isFreed(member)) addTo(freeing, member.size);
  for (const other of node.claims) {
    if (other !== ask && isRequiredNodePreemptor(other)) takeFrom(freeing, other.size);
  }
  return freeing;
}

/** A replaced placeholder's capacity is not available to other asks. */
function isLeaving({ status, released }: MemberEntry): boolean {
  return status === "allocated" && released !== null && released !== "PLACEHOLDER_REPLACED";
}

/** Whether the claim belongs to another required-node preemptor. Source: C-197. */
function isRequiredNodePreemptor({ claim, shape }: MemberEntry): boolean {
  return claim?.kind === "preemption" && shape.requiredNode !== null;
}
