import { ascending, inOrder, type Order } from "../../base/order.js";
import { askOrder } from "../../policy/ask-order.js";
import type { MemberEntry } from "../entries.js";

/** The order of the members of a task group: by rank, and those without one last. */
export const rankOrder: Order<MemberEntry> = (a, b) =>
  (a.shape.rank ?? Number.MAX_VALUE) - (b.shape.rank ?? Number.MAX_VALUE) ||
  askOrder(a.shape, b.shape);

/**
 * Which asks of a task group make up its minimum, if it has more than it needs: placeholders first,
 * then asks with a claim, and then those with low ranks.
 */
export const selectionOrder: Order<MemberEntry> = inOrder(
  ascending(({ shape }) => Number(!shape.placeholder)),
  ascending(({ claim }) => Number(claim === null)),
  rankOrder,
);
