import { type Failure, isFailure } from "../../core/flow/cycle/failure.js";
import { SubgangFailures } from "../../core/flow/cycle/shortcuts/subgang-failures.js";
import { tryDemand } from "../../core/flow/cycle/try-demand.js";
import { hasHostFilter } from "../../core/flow/member/node-filter.js";
import { type ChoiceOutcome, searchChoices } from "../../core/flow/planner/choose-groups.js";
import { eligibleNodes, isInfeasible } from "../../core/flow/planner/feasibility.js";
import { maxStartTrials } from "../../core/flow/planner/tuning.js";
import { findOwnReservation } from "../../core/flow/reservation/precedence.js";
import { type Demand, demandOfGang } from "../../core/index/asks/demand.js";
import type { GroupNode } from "../../core/index/asks/tree/group-node.js";
import { hasAlternatives } from "../../core/index/asks/tree/subgang-demand.js";
import { baseOf } from "../../core/index/asks/variants.js";
import { holdsWhenEmpty } from "../../core/index/nodes/node-pool.js";
import { findShortage } from "../../core/ledger/shortages.js";
import type { View } from "../../core/ledger/view.js";

/** The one choice of groups by which queries describe a subgang. */
export interface LikeliestChoice {
  readonly demand: Demand;
  /**
   * Set if the search gave up. `demand` is then only the smallest choice, and another may be
   * feasible.
   */
  readonly isExhausted: boolean;
}

const known = new WeakMap<View, Map<GroupNode, LikeliestChoice>>();

/**
 * The choice that is closest to its start: it has preempted, fits but for reservations, has one
 * itself, or only waits for capacity. So a group that can never be placed does not hide what the
 * others wait for. Any other demand stands for itself.
 */
export function likeliestChoice(view: View, first: Demand): LikeliestChoice {
  const { subgang } = first;
  if (subgang === undefined || !hasAlternatives(first))
    return { demand: first, isExhausted: false };
  const choices = known.getOrInsertComputed(view, () => new Map());
  return choices.getOrInsertComputed(subgang, () => choose(view, first));
}

function choose(view: View, first: Demand): LikeliestChoice {
  if (first.asks.some(({ claim }) => claim?.kind === "nomination"))
    return { demand: first, isExhausted: false };
  const search = (succeeds: (demand: Demand) => boolean): ChoiceOutcome =>
    searchChoices(view, first, { budget: maxStartTrials, succeeds });
  const isFeasible = (demand: Demand): boolean => !isInfeasible(view, demand);
  const hasNodes = (demand: Demand): boolean =>
    isFeasible(demand) && hasEligibleNodes(view, demand);
  const isAccepted = (demand: Demand): boolean => {
    const outcome = tryDemand(view, demand, []);
    return !isFailure(outcome) || outcome.at !== "host";
  };
  // Each search asks for less than the one before. The last accepts any feasible choice, so only
  // its outcome tells whether one may have been missed.
  let outcome: ChoiceOutcome = "none";
  for (const find of [
    () => findUnreserved(view, first),
    () => findOwnReservation(first)?.demand ?? "none",
    () => search((demand) => hasNodes(demand) && isAccepted(demand)),
    () => search(hasNodes),
    () => search(isFeasible),
  ]) {
    outcome = find();
    if (typeof outcome !== "string") return { demand: baseOf(outcome), isExhausted: false };
  }
  return { demand: first, isExhausted: outcome === "exhausted" };
}

/** A choice that only the reservations of others keep from starting. */
function findUnreserved(view: View, first: Demand): ChoiceOutcome {
  if (first.app.partition.reservations.all.length === 0) return "none";
  return searchChoices(view, first, {
    budget: maxStartTrials,
    succeeds: (demand) => !isFailure(tryDemand(view, demand, [])),
    // A gang may use the quota of its held places, so with those a shortage proves nothing.
    rulesOut: (least) =>
      first.app.heldPlaces === null && findShortage(first.app, least) !== undefined,
  });
}

/** Whether the host allows enough nodes for a demand, and for each of its task groups. */
function hasEligibleNodes(view: View, demand: Demand): boolean {
  if (!hasHostFilter(view)) return true;
  const groups = [...Map.groupBy(demand.asks, ({ shape }) => shape.taskGroupName).values()];
  return [demand, ...groups.map((asks) => demandOfGang(demand.app, asks))].every((each) =>
    each.bounds.every((bound) => holdsWhenEmpty(eligibleNodes(view, each), bound)),
  );
}

/** What blocks the likeliest choice of a subgang; undefined: some choice can start now. */
export function findSubgangFailure(
  view: View,
  first: Demand,
  subgangs = new SubgangFailures(),
): Failure | undefined {
  const start = subgangs.tryStart(view, first);
  if ("kind" in start) return undefined;
  const { demand } = likeliestChoice(view, first);
  const outcome = demand === first ? start.failures[0] : tryDemand(view, demand);
  return isFailure(outcome) ? outcome : { at: "order", isExhausted: true };
}
