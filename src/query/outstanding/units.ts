import { memberOrder } from "../../core/index/bundle.js";
import { courseOf, demandOf, findGangDemand, isBeforeGate } from "../../core/index/course.js";
import type { Bundle, MemberEntry, QueueEntry } from "../../core/index/entries.js";
import { accountName } from "../../core/index/usage.js";
import { findDemandShortage } from "../../core/ledger/accounts.js";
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
  const wanting: Bundle[][] = [];
  for (const { bundles } of applications) {
    if (bundles.size > 0) wanting.push([...bundles.values()].sort(order));
  }
  wanting.sort(([a], [b]) => (a === undefined || b === undefined ? 0 : order(a, b)));
  const units: Unit[] = [];
  for (const bundles of wanting) listUnits(bundles, units);
  return units;
}

/** Appends the units of one application to `units`. */
function listUnits(bundles: readonly Bundle[], units: Unit[]): void {
  const own: Unit[] = [];
  const gang = bundles.filter((bundle) =>
    isBeforeGate(bundle.app) ? bundle.placeholder : courseOf(bundle) === "gang",
  );
  const [first] = gang;
  if (first !== undefined) {
    const all = gang.flatMap((bundle) => [...bundle.asks]).sort(memberOrder);
    const needed = new Set(findGangDemand(first.app)?.asks ?? all);
    const minimum = { asks: all.filter((ask) => needed.has(ask)), because: findReason(first) };
    own.push(minimum);
    for (const ask of all)
      if (!needed.has(ask)) own.push({ asks: [ask], because: undefined, minimum });
  }
  for (const bundle of bundles) {
    if (first !== undefined && gang.includes(bundle)) continue;
    const because = findReason(bundle);
    for (const ask of bundle.asks) own.push({ asks: [ask], because });
  }
  if (own.length > 1) own.sort(byFirst);
  for (const unit of own) units.push(unit);
}

function byFirst({ asks: [a] }: Unit, { asks: [b] }: Unit): number {
  return a === undefined || b === undefined ? 0 : memberOrder(a, b);
}

/** A reason that new nodes would not remove. */
function findReason(bundle: Bundle): LeftOutReason | undefined {
  const { requiredNode: nodeID } = bundle;
  const course = courseOf(bundle);
  if (course !== "placement" && course !== "paused" && course !== "gang") {
    return { kind: "own-application" };
  }
  const isNominated =
    course === "gang"
      ? demandOf(bundle).asks.every(({ claim }) => claim?.nominated)
      : bundle.standing === "nominated";
  if (isNominated) return { kind: "nominated" };
  if (nodeID !== null) return { kind: "required-node", nodeID };
  const shortage = findDemandShortage(demandOf(bundle));
  if (shortage === undefined || shortage.account.isCluster) return undefined;
  return { kind: "held", at: accountName(shortage.account) };
}
