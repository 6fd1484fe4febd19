import type { MemberEntry, NodeEntry } from "../../../index/entries.js";
import type { Transaction } from "../../../ledger/transaction.js";

/** A node and the victims whose eviction lets an ask fit there. */
export interface NodeVictims {
  readonly node: NodeEntry;
  readonly victims: readonly MemberEntry[];
  /** Further candidates, in case the host needs more. */
  readonly spare: readonly MemberEntry[];
  /** Whether the host has accepted the ask on the node with exactly these victims gone. */
  readonly isHostAccepted: boolean;
}

/** Whether a victim holds a resource type of which an ask needs more than is available. */
export function relieves(
  victim: MemberEntry,
  { size }: MemberEntry,
  available: (type: number) => number,
): boolean {
  return size.types.some(
    (type, i) => (size.amounts[i] ?? 0) > available(type) && victim.size.types.includes(type),
  );
}

/**
 * Restores each victim that is not needed, the most expensive first, and returns the rest.
 *
 * @param victims  cheapest first, with their usage already removed in `transaction`
 */
export function neededVictims(
  transaction: Transaction,
  victims: readonly MemberEntry[],
  isEnough: () => boolean,
): readonly MemberEntry[] {
  const needed = [...victims].reverse().filter((victim) => {
    const checkpoint = transaction.checkpoint();
    transaction.countUsage(victim, 1);
    if (isEnough()) return false;
    transaction.rollback(checkpoint);
    return true;
  });
  return needed.reverse();
}
