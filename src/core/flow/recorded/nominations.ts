import type { Preemption, Release } from "../../contract/response.js";
import { demandOfAsk, nomineesOf } from "../../index/asks/demand.js";
import { findGangDemandFor, needsNodesAtOnce } from "../../index/asks/eligibility.js";
import { originalOf } from "../../index/asks/variants.js";
import type { MemberEntry, NodeEntry } from "../../index/entries.js";
import { freeOn } from "../../index/nodes/capacity.js";
import { usesGangPreemption } from "../../index/preemption/preemptor-rules.js";
import { endClaim, makeClaim } from "../../ledger/claims.js";
import { guaranteedFirst } from "../../ledger/entitlement/guarantees.js";
import { chargeLostWork } from "../../ledger/entitlement/lost-work-budget.js";
import { tentatively } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import { reconcileGangs } from "../application/reconcile-gangs.js";
import { searchChoices } from "../planner/choose-groups.js";
import type { Placement } from "../planner/packing.js";
import { isPlan, planPlacement } from "../planner/plan.js";
import { maxCostlyTrials } from "../planner/tuning.js";
import { holdNominatedNodes } from "../preemption/units/nominate.js";
import { findNamedMember } from "./outcomes.js";

/**
 * Holds the capacity of recorded victims for their preemptors, which would otherwise preempt again.
 * Effects do not name the nominated nodes, so they are chosen anew.
 */
export function restoreNominations(view: View, releases: readonly Release[]): void {
  for (const [ask, own] of Map.groupBy(releases, (each) => findPreemptor(view, each))) {
    if (ask?.status !== "pending") continue;
    const ruleOf = new Map(own.map((each) => [findNamedMember(view, each), each.preemption?.rule]));
    const victims = [...ruleOf.keys()]
      .filter((each) => each !== undefined)
      .filter(({ released, releasedFor }) => released === "PREEMPTED_BY_SCHEDULER" && !releasedFor);
    // Effects do not tell newer jobs from surplus members, so these are not charged.
    if (
      own.some(({ preemption: why }) => why?.rule === "fair-share" || why?.rule === "consolidation")
    )
      chargeLostWork(ask.app, victims, view.now);
    if (usesGangPreemption(ask.app) && ask.shape.requiredNode === null)
      planNodes(view, ask, new Map(victims.map((each) => [each, ruleOf.get(each)])));
    else reserveNode(view, ask, victims);
  }
}

function findPreemptor(view: View, recorded: Release): MemberEntry | undefined {
  const ask = recorded.preemption?.ask ?? undefined;
  return ask && findNamedMember(view, { ...ask, partitionName: recorded.partitionName });
}

function planNodes(
  view: View,
  ask: MemberEntry,
  victims: ReadonlyMap<MemberEntry, Preemption["rule"] | undefined>,
): void {
  const { partition } = ask.app;
  reconcileGangs(view, partition);
  const first = findGangDemandFor(ask) ?? demandOfAsk(ask);
  let placements: readonly Placement[] = [];
  const demand = tentatively(partition, (transaction) => {
    transaction.liftNominations(nomineesOf(first));
    for (const member of partition.ends.awaitedAt(view.now)) transaction.evict(member);
    return searchChoices(view, first, {
      budget: maxCostlyTrials,
      succeeds(each) {
        const plans = guaranteedFirst(each)
          .map((variant) => planPlacement(view, transaction, variant))
          .filter(isPlan);
        const isOnVictims = (plan: readonly Placement[]): boolean =>
          plan.some(({ node }) => node.flavor === victims.keys().next().value?.node?.flavor);
        placements = (plans.find(isOnVictims) ?? plans[0] ?? placements).map(({ ask, node }) => ({
          ask: originalOf(ask),
          node,
        }));
        return plans.length > 0;
      },
    });
  });
  if (typeof demand !== "string") holdNominatedNodes(view, demand, placements, victims);
}

function reserveNode(view: View, ask: MemberEntry, victims: readonly MemberEntry[]): void {
  // A member of a gang that starts all at once must not be placed alone.
  const gang = findGangDemandFor(ask);
  if (gang !== undefined && needsNodesAtOnce(gang)) return;
  for (const [node, local] of Map.groupBy(victims, (victim) => victim.node)) {
    if (node === null || !fitsWithout(node, local, ask)) continue;
    for (const { claim } of [...node.claims]) if (claim !== null) endClaim(claim);
    ask.app.partition.preemptionQueue.reindex(ask, () => {
      ask.preemptedAt = view.now;
    });
    return makeClaim(view, { kind: "preemption", ask, node }, victims);
  }
}

function fitsWithout(node: NodeEntry, victims: readonly MemberEntry[], ask: MemberEntry): boolean {
  if ((ask.shape.requiredNode ?? node.id) !== node.id) return false;
  return ask.size.types.every((type, i) => {
    let free = freeOn(node, type);
    for (const { size } of victims) free += size.amounts[size.types.indexOf(type)] ?? 0;
    return (ask.size.amounts[i] ?? 0) <= free;
  });
}
