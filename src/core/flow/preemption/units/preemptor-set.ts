import { type Demand, nomineesOf } from "../../../index/asks/demand.js";
import { findGangDemandFor } from "../../../index/asks/eligibility.js";
import type { MemberEntry } from "../../../index/entries.js";
import { entitledAt } from "../../../index/preemption/preemptor-rules.js";
import { mayGainGuarantee } from "../../../ledger/entitlement/guarantees.js";
import { tentatively } from "../../../ledger/transaction.js";
import type { View } from "../../../ledger/view.js";
import { hasHostFilter, nodeFilterOf } from "../../member/node-filter.js";
import { searchChoices } from "../../planner/choose-groups.js";
import { maxCostlyTrials } from "../../planner/tuning.js";
import type { NoVictims } from "../eviction.js";
import { findPreemptingDemand } from "../preempting-demand.js";
import { planNomination } from "./plan-nomination.js";
import { maxComparedAsks, maxFilters } from "./tuning.js";
import type { Nomination } from "./victim-search.js";

/** The victim units for an ask, or for the whole minimum of its gang. */
export function unitsForAsk(view: View, ask: MemberEntry): Nomination | NoVictims {
  const demand = findPreemptingDemand(ask);
  if (demand === undefined) return "not-ready";
  if (demand.subgang === undefined) return planNomination(view, demand);
  // Each task group of a subgang has preemptor sets of its own.
  const outcome = view.shared?.subgangs.get(demand.subgang) ?? unitsForSubgang(view, demand);
  if (typeof outcome === "string")
    view.shared?.subgangs.set(demand.subgang, outcome === "later" ? outcome : "no-help");
  return outcome;
}

/** The victims for the first choice of groups that has any. */
function unitsForSubgang(view: View, first: Demand): Nomination | NoVictims {
  let best: Nomination | NoVictims | undefined;
  let isLater = false;
  tentatively(first.app.partition, (transaction) => {
    transaction.liftNominations(nomineesOf(first));
    searchChoices(view, first, {
      budget: maxCostlyTrials,
      succeeds(demand, isWhole) {
        const outcome = planNomination(view, demand);
        const isFound = typeof outcome !== "string" || outcome === "fits";
        isLater ||= outcome === "later";
        if (isWhole && (isFound || best === undefined || best === "infeasible")) best = outcome;
        return isFound || (!isWhole && outcome === "guarantee" && mayGainGuarantee(demand));
      },
    });
  });
  return typeof best === "object" || !isLater ? (best ?? "no-help") : "later";
}

/**
 * The victim units for a preemptor set. If the first ask finds none, asks with other node filters
 * try too, because the host may allow them other nodes.
 */
export function unitsForSet(view: View, first: MemberEntry): Nomination | NoVictims {
  const outcome = unitsForAsk(view, first);
  const { preemptorSet } = first;
  if (typeof outcome !== "string" || outcome === "later" || outcome === "guarantee") return outcome;
  // Without filters the asks are all alike, and those of a gang's minimum have just searched
  // together.
  if (!hasHostFilter(view) || findGangDemandFor(first) !== undefined) return outcome;
  const tried = new Set<string | MemberEntry>();
  let compared = 0;
  for (const ask of preemptorSet?.asks ?? []) {
    if (++compared > maxComparedAsks || tried.size === maxFilters) break;
    const filter = nodeFilterOf(view, ask).key ?? ask;
    if (tried.has(filter)) continue;
    tried.add(filter);
    if (ask === first) continue;
    const other = entitledAt(ask) > view.now ? "later" : unitsForAsk(view, ask);
    if (typeof other !== "string" || other === "later") return other;
  }
  return outcome;
}
