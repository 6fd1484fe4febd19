import type { Demand } from "../../../index/asks/demand.js";
import { mayPreemptOthers } from "../../../index/asks/demand.js";
import type { QueueEntry } from "../../../index/entries.js";
import { movesOthersAt } from "../../../index/preemption/preemptor-rules.js";
import { mayContend } from "../../../ledger/entitlement/contention.js";
import { allocationsIn, isFirstEviction, whenEvictable } from "../../../ledger/evictions.js";
import { findGuaranteeShortage } from "../../../ledger/never-preempt.js";
import { findFull, findShortage } from "../../../ledger/shortages.js";
import { type Transaction, tentatively } from "../../../ledger/transaction.js";
import type { View } from "../../../ledger/view.js";
import { isInfeasible } from "../../planner/feasibility.js";
import { conditionsKeyOf, dependsOnNeighbours, isPlan, planPlacement } from "../../planner/plan.js";
import { holdRemainder } from "../../planner/remainder.js";
import { planPassing } from "../../reservation/guaranteed-passing.js";
import type { NoEviction, NoVictims } from "../eviction.js";
import { assumeReleases } from "../shortcuts/assume-releases.js";
import { listAttempts } from "./attempts.js";
import { nextLegalAt } from "./next-legal.js";
import { maxStuckRounds, stuckWindowMs } from "./tuning.js";
import { lowestPriorityOf, type VictimRules } from "./victim-rules.js";
import { type Nomination, VictimSearch } from "./victim-search.js";
import { VictimSet } from "./victim-set.js";
import type { VictimUnit } from "./victim-unit.js";

/** Chooses victims whose eviction lets a whole demand start, or none. Source: B-12 to B-15. */
export function planNomination(view: View, demand: Demand): Nomination | NoVictims {
  if (!mayPreemptOthers(demand)) return "not-allowed";
  if (findGuaranteeShortage(demand.app, demand.asks) !== undefined) return "guarantee";
  const kind = view.shared && kindOf(view, demand);
  const known = kind === undefined ? undefined : view.shared?.failures.get(kind);
  if (known !== undefined) return known;
  const outcome = searchNomination(view, demand);
  if (kind && (outcome === "short" || outcome === "no-help" || outcome === "too-young"))
    view.shared?.failures.set(kind, outcome);
  return outcome;
}

/** Equal for preemptors that find the same victims; undefined: more than these facts matter. */
function kindOf(view: View, demand: Demand): string | undefined {
  const { app, subgang, key } = demand;
  const { queue, partition, limitKey } = app;
  const isByAge = partition.consolidatesAlways || queue.settings.preemptsNewer;
  if (isByAge || subgang || view.host.preemptionPredicate || isStuck(view, demand))
    return undefined;
  if (app.realCount + app.placeholderCount > 0 || view.host.predicate) return undefined;
  const conditions = conditionsKeyOf(view, demand);
  if (conditions === undefined || dependsOnNeighbours(view, demand)) return undefined;
  const mayMove = view.now >= movesOthersAt(demand);
  const rights = `${lowestPriorityOf(demand)} ${mayContend(app)} ${mayMove}`;
  return `${queue.path} ${rights} ${app.eligibilityFlags} ${limitKey} ${key} ${conditions}`;
}

function isStuck({ now }: View, { app, createdAt }: Demand): boolean {
  const since = Math.max(createdAt, now - stuckWindowMs);
  return app.partition.ends.countStuckRounds(since, now) >= maxStuckRounds;
}

function searchNomination(view: View, demand: Demand): Nomination | NoVictims {
  return tentatively(demand.app.partition, (transaction) => {
    transaction.liftNominations(demand.asks);
    transaction.liftHeldPlaces(demand);
    const attempts = listAttempts(view, demand);
    if (attempts.length === 0) return "guarantee";
    const shortage = findShortage(demand.app, demand.total);
    if (typeof shortage?.resource === "string") return "no-slot";
    if (isInfeasible(view, demand)) return "infeasible";
    const free =
      findFull(demand.app.scopes, demand.total) ?? planPlacement(view, transaction, demand);
    if (isPlan(free)) {
      const placements = planPassing(view, transaction, demand);
      return placements === undefined
        ? "fits"
        : {
            demand,
            placements,
            units: [],
            holds: holdRemainder(view, transaction, demand, placements),
          };
    }
    if (isStuck(view, demand)) return "later";
    assumeReleases(
      view,
      transaction,
      demand,
      attempts.every(([{ moves }]) => moves === undefined),
    );
    let outcome: NoVictims = "guarantee";
    for (const [each, exceeded] of attempts) {
      const found = planWithinLimits(view, transaction, demand, each, exceeded);
      if (typeof found !== "string") return found;
      const legalAt = nextLegalAt(transaction.partition, each, view.now);
      if (legalAt < (view.searchAgainAt ?? Number.POSITIVE_INFINITY)) view.searchAgainAt = legalAt;
      if (outcome !== "later" && (outcome !== "too-young" || found === "later")) outcome = found;
    }
    return outcome;
  });
}

/** The cheapest victims or, if those are too many for an eviction limit, the fewest. */
function planWithinLimits(
  view: View,
  transaction: Transaction,
  demand: Demand,
  rules: VictimRules,
  exceededGuarantor: QueueEntry | null,
): Nomination | NoVictims {
  // Without candidates, only releases in progress can help.
  if (
    rules.leaves.size + transaction.partition.ends.releasing.size === 0 &&
    exceededGuarantor === null
  )
    return "no-help";
  for (const minimizesCount of [false, true]) {
    const checkpoint = transaction.checkpoint();
    const victims = new VictimSet(
      view,
      transaction,
      minimizesCount ? { ...rules, minimizesCount } : rules,
    );
    const found = new VictimSearch(victims, demand, exceededGuarantor).run();
    transaction.rollback(checkpoint);
    if (typeof found === "string") return found;

    const when = checkEvictionLimits(view, found.units);
    if (when !== "short") return when === "now" ? found : when;
  }
  return "short";
}

/**
 * Whether the eviction limits allow some units now. One larger than a limit may go alone.
 *
 * @param arrival  members that started before this sequence number may go at that same instant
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
