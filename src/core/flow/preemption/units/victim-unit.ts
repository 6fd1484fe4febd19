import type { Preemption } from "../../../contract/response.js";
import type { ApplicationEntry, MemberEntry } from "../../../index/entries.js";
import type { Loss } from "../../../ledger/entitlement/borrowing.js";
import type { Sum } from "../../../model/resources/amounts.js";
import type { VictimCost } from "../../../policy/victim-order/unit-order.js";

/**
 * What is evicted together: a task, a member that its gang can lose, or a whole gang. Source: B-13.
 */
export interface VictimUnit {
  readonly app: ApplicationEntry;
  readonly members: readonly MemberEntry[];
  readonly size: Sum;
  readonly rule: Preemption["rule"];
  readonly cost: VictimCost;
}

/** A unit that no rule has allowed yet. */
export interface Candidate extends Omit<VictimUnit, "rule">, Loss {}

/** Whether a victim restarts elsewhere, and so keeps its quota. */
export function isMoved({ rule }: VictimUnit): boolean {
  return rule === "consolidation";
}
