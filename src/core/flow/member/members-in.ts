import { compare } from "../../base/order.js";
import type { MemberEntry } from "../../index/entries.js";

/** An application's members with a given status, sorted by key. */
export function membersIn(
  members: Iterable<MemberEntry>,
  ...places: readonly MemberEntry["place"][]
): MemberEntry[] {
  return [...members]
    .filter((member) => places.includes(member.place))
    .sort((a, b) => compare(a.shape.key, b.shape.key));
}
