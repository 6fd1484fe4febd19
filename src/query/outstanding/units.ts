import { memberOrder } from "../../core/index/asks/ask-set.js";
import {
  demandOf,
  eligibilityOf,
  findGangDemand,
  isBeforeGate,
} from "../../core/index/asks/eligibility.js";
import type { AskSet, MemberEntry, QueueEntry } from "../../core/index/entries.js";
import { accountName } from "../../core/index/queues/usage.js";
import { findDemandShortage } from "../../core/ledger/shortages.js";
import type { AccountName } from "../../core/model/queue/account-name.js";

/**
 * Why new nodes would not help an ask:
 * - `stopped`: its queue, or the partition (`root`), is stopped.
 * - `own-application`: it waits for its own application.
 * - `held`: a quota or limit is used up, reserved, or needed by other outstanding asks.
 * - `required-node`: it can run on one node only.
 * - `nominated`: preemption is already freeing a node for it.
 * - `no-shape`: no offered shape holds it or its gang.
 */
export type LeftOutReason =
  | { readonly kind: "stopped"; readonly path: string }
  | { readonly kind: "own-application" }
  | { readonly kind: "held"; readonly at: AccountName }
  | { readonly kind: "required-node"; readonly nodeID: string }
  | { readonly kind: "nominated" }
  | { readonly kind: "no-shape" };

/** Asks that start together: a single ask, or the minimum of a gang. */
export interface Unit {
  readonly asks: readonly MemberEntry[];
  /** For a surplus member of a gang that has not started: the unit that has to start first. */
  readonly minimum?: Unit;
  /** Undefined: taken alone, it lacks only nodes. */
  readonly because: LeftOutReason | undefined;
}

/** What is pending in a leaf, in the order in which it is tried. */
export function unitsOf({ applications, order }: QueueEntry): Unit[] {
  const wanting: AskSet[][] = [];
  for (const { askSets } of applications) {
    if (askSets.size > 0) wanting.push([...askSets.values()].sort(order));
  }
  wanting.sort(([a], [b]) => (a === undefined || b === undefined ? 0 : order(a, b)));
  const units: Unit[] = [];
  for (const askSets of wanting) listUnits(askSets, units);
  return units;
}

/** Appends the units of one application to `units`. */
function listUnits(askSets: readonly AskSet[], units: Unit[]): void {
  const own: Unit[] = [];
  const gang = askSets.filter((askSet) =>
    isBeforeGate(askSet.app) ? askSet.placeholder : eligibilityOf(askSet) === "gang",
  );
  const [first] = gang;
  if (first !== undefined) {
    const all = gang.flatMap((askSet) => [...askSet.asks]).sort(memberOrder);
    const needed = new Set(findGangDemand(first.app)?.asks ?? all);
    const minimum = { asks: all.filter((ask) => needed.has(ask)), because: findReason(first) };
    own.push(minimum);
    for (const ask of all)
      if (!needed.has(ask)) own.push({ asks: [ask], because: undefined, minimum });
  }
  for (const askSet of askSets) {
    if (first !== undefined && gang.includes(askSet)) continue;
    const because = findReason(askSet);
    for (const ask of askSet.asks) own.push({ asks: [ask], because });
  }
  if (own.length > 1) own.sort(byFirst);
  for (const unit of own) units.push(unit);
}

function byFirst({ asks: [a] }: Unit, { asks: [b] }: Unit): number {
  return a === undefined || b === undefined ? 0 : memberOrder(a, b);
}

/** A reason that new nodes would not remove. */
function findReason(askSet: AskSet): LeftOutReason | undefined {
  const { requiredNode: nodeID } = askSet;
  const eligibility = eligibilityOf(askSet);
  if (eligibility !== "placement" && eligibility !== "paused" && eligibility !== "gang") {
    return { kind: "own-application" };
  }
  const isNominated =
    eligibility === "gang"
      ? demandOf(askSet).asks.every(({ claim }) => claim?.kind === "nomination")
      : askSet.reservationStatus === "nominated";
  if (isNominated) return { kind: "nominated" };
  if (nodeID !== null) return { kind: "required-node", nodeID };
  const shortage = findDemandShortage(demandOf(askSet));
  if (shortage === undefined || shortage.scope.isCluster) return undefined;
  return { kind: "held", at: accountName(shortage.scope) };
}
