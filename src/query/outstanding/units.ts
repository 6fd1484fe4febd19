// This file splits the pending asks of a queue into units, for the query that tells an autoscaler
// what more nodes would start. Unlike a unit of preemption, a `Unit` here is the asks that start
// together, so it needs nodes for all of them or none. For example, a gang with a minimum of 4 and
// 6 pending asks gives three units: one of four asks, and two of one surplus ask each, which depend
// on the first.

import { optional } from "../../core/base/optional.js";
import { memberOrder } from "../../core/index/asks/ask-set.js";
import type { Demand } from "../../core/index/asks/demand.js";
import {
  demandOf,
  eligibilityOf,
  findGangDemand,
  isBeforeGate,
  listSubgangDemands,
} from "../../core/index/asks/eligibility.js";
import type { GroupNode } from "../../core/index/asks/tree/group-node.js";
import { choiceOf, demandOfSubgang, treeOf } from "../../core/index/asks/tree/subgang-demand.js";
import { variantsOf } from "../../core/index/asks/variants.js";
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

/** A single ask, or the minimum of a gang. */
export interface Unit {
  readonly asks: readonly MemberEntry[];
  /** For a surplus member of a gang that has not started: the unit that has to start first. */
  readonly minimum?: Unit;
  /** For a subgang of a group tree: its demand, with the groups that were chosen for it. */
  readonly demand?: Demand;
  /** Why new nodes would not help the unit; undefined if, taken alone, it lacks only nodes. */
  readonly because: LeftOutReason | undefined;
}

/** Lists the units of a leaf queue, application by application, in scheduling order. */
export function unitsOf({ applications, order }: QueueEntry, choose: Choose): Unit[] {
  const askSetsByApp: AskSet[][] = [];
  for (const { askSets } of applications) {
    if (askSets.size > 0) askSetsByApp.push([...askSets.values()].sort(order));
  }
  askSetsByApp.sort(([a], [b]) => (a === undefined || b === undefined ? 0 : order(a, b)));
  const units: Unit[] = [];
  for (const askSets of askSetsByApp) {
    if (askSets[0]?.app.gangState?.tree) listTreeUnits(askSets, units, choose);
    else listUnits(askSets, units);
  }
  return units;
}

/** Picks the groups with which a subgang would start, given the demand of its default choice. */
export type Choose = (first: Demand) => Demand;

/**
 * Appends the units of one group tree to `units`: each subgang, and then the groups and members
 * that its start would leave pending.
 */
function listTreeUnits(askSets: readonly AskSet[], units: Unit[], choose: Choose): void {
  const appUnits: Unit[] = [];
  const listed = new Set<MemberEntry>();
  const add = (unit: Unit): Unit => {
    appUnits.push(unit);
    for (const ask of unit.asks) listed.add(ask);
    return unit;
  };
  // Adds the unit of a subgang, and the units that can follow it. `minimum` has to start before it.
  const addSubgang = (first: Demand, minimum?: Unit): void => {
    const demand = choose(first);
    const unit = add({
      asks: [...demand.asks].sort(memberOrder),
      demand,
      because: findDemandReason(demand),
      ...optional("minimum", minimum),
    });
    const { app, subgang } = demand;
    // Suppose that the subgang needs one of the groups A and B, and A was chosen. The asks of A
    // above its minimum are then surplus members, and B is a further subgang.
    const { present, possible } = treeOf(app);
    const started = new Set([...choiceOf(demand).keys()].flatMap((group) => group.listPath()));
    const addRest = (group: GroupNode): void => {
      // A group that neither runs nor was chosen is a further subgang, if it has enough asks to
      // start.
      if (!started.has(group) && !present.isSatisfied(group)) {
        if (possible.isSatisfied(group)) addSubgang(demandOfSubgang(app, group), unit);
        return;
      }
      for (const ask of group.asks)
        if (!listed.has(ask)) add({ asks: [ask], because: undefined, minimum: unit });
      for (const child of group.children) addRest(child);
    };
    if (subgang !== undefined) addRest(subgang);
  };
  // All ask sets belong to the same application.
  for (const first of askSets[0] ? listSubgangDemands(askSets[0].app) : []) addSubgang(first);
  // The asks that are still not listed are units of their own. One that needs a gang has no
  // complete group, so it waits for its application.
  for (const askSet of askSets) {
    const because = eligibilityOf(askSet) === "gang" ? ownApplication : findReason(askSet);
    for (const ask of askSet.asks) if (!listed.has(ask)) appUnits.push({ asks: [ask], because });
  }
  for (const unit of appUnits.sort(byFirstAsk)) units.push(unit);
}

const ownApplication: LeftOutReason = { kind: "own-application" };

function findDemandReason(demand: Demand): LeftOutReason | undefined {
  if (demand.asks.every(({ claim }) => claim?.kind === "nomination")) return { kind: "nominated" };
  const { requiredNode: nodeID } = demand.first.shape;
  return nodeID === null ? findQuotaReason(demand) : { kind: "required-node", nodeID };
}

/**
 * Appends the units of one application that is no group tree to `units`: the minimum of its gang,
 * if that waits, and one unit for each other ask.
 */
function listUnits(askSets: readonly AskSet[], units: Unit[]): void {
  const appUnits: Unit[] = [];
  // Until a gang has passed the start gate, its placeholders are the asks that start together.
  const gang = askSets.filter((askSet) =>
    isBeforeGate(askSet.app) ? askSet.placeholder : eligibilityOf(askSet) === "gang",
  );
  const [first] = gang;
  if (first !== undefined) {
    const all = gang.flatMap((askSet) => [...askSet.asks]).sort(memberOrder);
    // A gang that is still incomplete has no demand, and all its asks count as its minimum.
    const needed = new Set(findGangDemand(first.app)?.asks ?? all);
    const minimum = { asks: all.filter((ask) => needed.has(ask)), because: findReason(first) };
    appUnits.push(minimum);
    for (const ask of all)
      if (!needed.has(ask)) appUnits.push({ asks: [ask], because: undefined, minimum });
  }
  for (const askSet of askSets) {
    if (first !== undefined && gang.includes(askSet)) continue;
    const because = findReason(askSet);
    for (const ask of askSet.asks) appUnits.push({ asks: [ask], because });
  }
  if (appUnits.length > 1) appUnits.sort(byFirstAsk);
  for (const unit of appUnits) units.push(unit);
}

function byFirstAsk({ asks: [a] }: Unit, { asks: [b] }: Unit): number {
  return a === undefined || b === undefined ? 0 : memberOrder(a, b);
}

function findReason(askSet: AskSet): LeftOutReason | undefined {
  const { requiredNode: nodeID } = askSet;
  const eligibility = eligibilityOf(askSet);
  // Any other eligibility means that the asks are not looking for a node now. For example, they are
  // to replace placeholders, or wait for the rest of their gang to be submitted.
  if (eligibility !== "placement" && eligibility !== "paused" && eligibility !== "gang") {
    return { kind: "own-application" };
  }
  const isNominated =
    eligibility === "gang"
      ? demandOf(askSet).asks.every(({ claim }) => claim?.kind === "nomination")
      : askSet.reservationStatus === "nominated";
  if (isNominated) return { kind: "nominated" };
  if (nodeID !== null) return { kind: "required-node", nodeID };
  return findQuotaReason(demandOf(askSet));
}

/**
 * Returns the reason `held` if a quota of a queue, user or group blocks a demand in each of its
 * variants. Returns undefined if some variant lacks nothing, or only the capacity of the cluster.
 */
function findQuotaReason(demand: Demand): LeftOutReason | undefined {
  const shortages = variantsOf(demand).map(findDemandShortage);
  const [shortage] = shortages;
  if (shortages.some((each) => each === undefined || each.scope.isCluster)) return undefined;
  return shortage && { kind: "held", at: accountName(shortage.scope) };
}
