// A job that has lost all its allocations and asks again keeps its application slot, so that later
// jobs do not pass it. If its retry could not start even on the idle cluster, as when its only
// node is gone, those jobs would wait for ever. It then waives the slot. It counts again as
// soon as it could start, and so gets the next slot that becomes free. Source: Q-93, L-16.

import { type Demand, demandOfAsk } from "../../index/asks/demand.js";
import { eligibilityOf, isConfined, isRestarting } from "../../index/asks/eligibility.js";
import { variantsOf } from "../../index/asks/variants.js";
import type { ApplicationEntry, PartitionEntry } from "../../index/entries.js";
import { holdsWhenEmpty } from "../../index/nodes/node-pool.js";
import { headroomAt } from "../../index/queues/headroom.js";
import { setSlotWaived } from "../../ledger/count-state.js";
import { findGuaranteeShortage } from "../../ledger/never-preempt.js";
import { Transaction, tentatively } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import { nodeFilterOf } from "../member/node-filter.js";
import { during, noSpan } from "../member/open-nodes.js";
import { searchChoices, type Trial } from "../planner/choose-groups.js";
import { eligibleNodes, hasEligibleNodes, isInfeasible } from "../planner/feasibility.js";
import { Packing } from "../planner/packing.js";
import { dependsOnNeighbours, isPlan, planPlacement } from "../planner/plan.js";
import { maxCostlyTrials } from "../planner/tuning.js";
import { findOpening } from "../reservation/around-windows.js";
import { gangDemandsOf } from "../reservation/candidate-demands.js";
import type { Decision } from "./decision.js";

/** Finds the restarting applications that cannot start, below a `maxapplications` that is reached. */
export function tryWaivingSlots(view: View, partition: PartitionEntry): Decision | undefined {
  const apps = [...partition.restarting].filter((app) => {
    if (app.life.waivesSlot || app.scopes.every((scope) => headroomAt(scope, "slot") > 0))
      return false;
    // A gang has no demand while its members are still being recreated.
    return !retriesOf(view, app).next().done && !mayRun(view, app);
  });
  return apps.length > 0 ? { kind: "waiveSlots", apps } : undefined;
}

/** Gives their slots back to the applications that can run again. */
export function restoreWaivedSlots(view: View, partition: PartitionEntry): void {
  for (const app of partition.restarting)
    if (app.life.waivesSlot && mayRun(view, app)) setSlotWaived(app, false);
}

function mayRun(view: View, app: ApplicationEntry): boolean {
  if (!isRestarting(app) || app.held !== null || app.nominatedCount > 0) return true;
  if (app.reservation?.nodes.size) return true;
  const trial: Trial = {
    budget: maxCostlyTrials,
    succeeds: (choice) => variantsOf(choice).some((demand) => fitsIdleCluster(view, demand)),
  };
  for (const demand of retriesOf(view, app))
    if (searchChoices(view, demand, trial) !== "none") return true;
  return false;
}

/** The waiting gangs of an application, and one ask of each kind that starts on its own. */
function* retriesOf(view: View, app: ApplicationEntry): Generator<Demand> {
  yield* gangDemandsOf(app);
  const kinds = new Set<string>();
  for (const ask of app.members.values()) {
    const { key, placeholder, taskGroupName: group, requiredNode, flavors } = ask.shape;
    const eligibility = eligibilityOf({ app, placeholder, group, reservationStatus: "fresh" });
    if (ask.status !== "pending" || eligibility !== "placement") continue;
    const filter = nodeFilterOf(view, ask).key ?? [key];
    const kind = JSON.stringify([ask.size.key, requiredNode, flavors, isConfined(ask), filter]);
    if (!kinds.has(kind)) yield demandOfAsk(ask);
    kinds.add(kind);
  }
}

/**
 * Runs in every call, so it counts instead of forecasting. Only a gang whose members have to share
 * nodes is planned, because anti-affinity may forbid that.
 */
function fitsIdleCluster(view: View, demand: Demand): boolean {
  const { app, asks, bounds } = demand;
  const confined = findGuaranteeShortage(app, asks);
  if ((confined && confined.need > confined.guaranteed) || isInfeasible(view, demand)) return false;
  const nodes = eligibleNodes(view, demand);
  if (!hasNodesForEachShape(view, demand) || !bounds.every((bound) => holdsWhenEmpty(nodes, bound)))
    return false;
  if (findOpening(view, demand, view.now) === undefined) return false;
  if (nodes.size >= asks.length || !dependsOnNeighbours(view, demand)) return true;
  return tentatively(app.partition, (transaction) => {
    transaction.reopenClaimedNodes();
    for (const node of nodes)
      for (const member of [...node.members]) transaction.deallocate(member, node);
    return isPlan(during(view, noSpan, () => planPlacement(view, transaction, demand)));
  });
}

/** The nodes that accept a gang's launcher are of no use to workers that select other ones. */
function hasNodesForEachShape(view: View, demand: Demand): boolean {
  const shapes = new Packing(view, new Transaction(demand.app.partition)).shapesOf(demand.asks);
  return shapes.every(({ first, asks, hasAffinity }) => {
    // A node may accept it once another member is placed.
    if (hasAffinity) return true;
    const bound = { size: first.size, count: asks.length };
    const shape = { ...demandOfAsk(first), bounds: [bound] };
    return (
      hasEligibleNodes(view, shape) &&
      holdsWhenEmpty(eligibleNodes(view, shape), bound) &&
      findOpening(view, shape, view.now) !== undefined
    );
  });
}
