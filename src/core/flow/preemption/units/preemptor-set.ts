import { findGangDemand } from "../../../index/asks/eligibility.js";
import type { MemberEntry } from "../../../index/entries.js";
import { entitledAt } from "../../../index/preemption/preemptor-rules.js";
import type { View } from "../../../ledger/view.js";
import { hasHostFilter, nodeFilterOf } from "../../member/node-filter.js";
import type { NoVictims } from "../eviction.js";
import { findPreemptingDemand } from "../preempting-demand.js";
import { planNomination } from "./plan-nomination.js";
import { maxComparedAsks, maxFilters } from "./tuning.js";
import type { Nomination } from "./victim-search.js";

/** The victim units for an ask, or for the whole minimum of its gang. */
export function unitsForAsk(view: View, ask: MemberEntry): Nomination | NoVictims {
  const demand = findPreemptingDemand(ask);
  return demand === undefined ? "not-ready" : planNomination(view, demand);
}

/** The asks of a preemptor set are equal, but the host may allow them different nodes. */
export function unitsForSet(view: View, first: MemberEntry): Nomination | NoVictims {
  const outcome = unitsForAsk(view, first);
  const { app, preemptorSet } = first;
  if (typeof outcome !== "string" || outcome === "later" || outcome === "guarantee") return outcome;
  if (!hasHostFilter(view) || findGangDemand(app) !== undefined) return outcome;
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
