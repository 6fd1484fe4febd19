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

/**
 * Whether an allocation is being released. A replaced placeholder's capacity goes to its member.
 */
function isLeaving({ status, released }: MemberEntry): boolean {
  return status === "allocated" && released !== null && released !== "PLACEHOLDER_REPLACED";
}

/** Whether an ask has preempted on the node that it requires, and so owns what is freed for it. */
function isRequiredNodePreemptor({ claim, shape }: MemberEntry): boolean {
  return claim?.kind === "preemption" && shape.requiredNode !== null;
}
