import { compare } from "../../base/order.js";
import type { MemberEntry } from "../../index/entries.js";

/** An application's members with a given status, sorted by key. */
export function membersIn(
  members: Iterable<MemberEntry>,
  ...statuses: readonly MemberEntry["status"][]
): MemberEntry[] {
  return [...members]
    .filter((member) => statuses.includes(member.status))
    .sort((a, b) => compare(a.shape.key, b.shape.key));
}
