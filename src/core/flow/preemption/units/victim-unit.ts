import type { Preemption } from "../../../contract/response.js";
import type { ApplicationEntry, MemberEntry } from "../../../index/entries.js";
import type { Loss } from "../../../ledger/entitlement/borrowing.js";
import { allocationsIn, isFirstEviction, whenEvictable } from "../../../ledger/evictions.js";
import type { View } from "../../../ledger/view.js";
import type { NoEviction } from "../../../model/obstacle.js";
import type { Sum } from "../../../model/resources/amounts.js";
import { shareOf } from "../../../policy/node-order/packing.js";
import type { VictimCost } from "../../../policy/victim-order/unit-order.js";

/** A unit whose eviction a rule allows. */
export interface VictimUnit {
  readonly app: ApplicationEntry;
  readonly members: readonly MemberEntry[];
  readonly size: Sum;
  readonly rule: Preemption["rule"];
  readonly cost: VictimCost;
}

/** A unit that no rule has allowed yet. */
export interface Candidate extends Omit<VictimUnit, "rule">, Pick<Loss, "surplusIn"> {}

/** Whether a victim restarts elsewhere, and so keeps its quota. */
export function isMoved({ rule }: VictimUnit): boolean {
  return rule === "consolidation";
}

/** The share of the cluster that a unit holds. */
export function shareOfUnit({ app, size }: VictimUnit): number {
  return shareOf(size, app.partition.total);
}

/** The share of the cluster that some units hold together. */
export function shareOfUnits(units: readonly VictimUnit[]): number {
  return units.reduce((sum, unit) => sum + shareOfUnit(unit), 0);
}

/**
 * Whether the eviction limits allow some units "now", only "later", or never ("short"). A single
 * unit that is larger than a limit may go if nothing else counts against that limit.
 *
 * @param arrival  members that were placed at this instant may go only if that was up to this
 *   sequence number; default: none of them
 */
export function checkEvictionLimits(
  view: View,
  units: readonly VictimUnit[],
  arrival = 0,
): "now" | NoEviction {
  const members = allocationsIn(units.flatMap((unit) => unit.members));
  // A shim cannot start and stop a pod at once.
  if (members.some(({ placedAt, order }) => placedAt === view.now && order > arrival))
    return "later";
  const when = whenEvictable(view, members);
  if (when !== "never") return when;
  const [only, other] = units;
  if (only === undefined || other !== undefined) return "short";
  return isFirstEviction(view, only.app.queue) ? "now" : "later";
}
