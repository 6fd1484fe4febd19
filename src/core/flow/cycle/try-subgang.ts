import type { AskClass } from "../../index/asks/ask-class.js";
import { type Demand, nomineesOf } from "../../index/asks/demand.js";
import { hasAlternatives } from "../../index/asks/tree/subgang-demand.js";
import type { PartitionEntry } from "../../index/entries.js";
import { heldPlacesOf } from "../../ledger/held-places.js";
import { findShortage } from "../../ledger/shortages.js";
import { tentatively } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import { searchChoices, type Trial } from "../planner/choose-groups.js";
import { maxCostlyTrials, maxStartTrials } from "../planner/tuning.js";
import { findOwnReservation } from "../reservation/precedence.js";
import { type Decision, placedBy } from "./decision.js";
import { blockAskClass, type Failure, isFailure, waitAt } from "./failure.js";
import { tryDemand, tryUnnominated } from "./try-demand.js";

/** No choice of groups can start now. That holds for as long as all of these failures do. */
export interface NoChoice {
  readonly failures: readonly [Failure, ...Failure[]];
  /** The search ran out of trials, so a choice may exist. */
  readonly isExhausted: boolean;
}

/** Starts a subgang with any choice of groups that fits, and any other demand as it is. */
export function tryAnyChoice(view: View, first: Demand): Decision | NoChoice {
  const outcome = tryDemand(view, first);
  if (!isFailure(outcome)) return outcome;
  const failures: [Failure, ...Failure[]] = [outcome];
  if (!hasAlternatives(first)) return { failures, isExhausted: false };
  const { app } = first;
  let start: Decision | undefined;
  const trial: Trial = {
    budget: maxStartTrials,
    succeeds(demand, isWhole) {
      const result = demand === first ? outcome : tryUnnominated(view, demand);
      if (isFailure(result)) failures.push(result);
      else if (isWhole) start = result;
      return !isFailure(result);
    },
    rulesOut(least) {
      const shortage = tentatively(app.partition, (transaction) => {
        for (const place of heldPlacesOf(app)) transaction.evict(place);
        return findShortage(app, least);
      });
      if (shortage !== undefined) failures.push(shortage);
      return shortage !== undefined;
    },
  };
  return tentatively(app.partition, (transaction) => {
    transaction.liftNominations(nomineesOf(first));
    const isExhausted = searchChoices(view, first, trial) === "exhausted";
    const reserved = isExhausted ? findOwnReservation(first) : undefined;
    if (reserved !== undefined) trial.succeeds(reserved.demand, true);
    return start ?? { failures, isExhausted };
  });
}

/** Starts a subgang with a choice that meets a condition, which must hold for its parts too. */
export function tryChoiceWhere(
  view: View,
  first: Demand,
  holds: (demand: Demand) => boolean,
): Decision | undefined {
  if (!hasAlternatives(first)) return undefined;
  let start: Decision | undefined;
  const trial: Trial = {
    budget: maxCostlyTrials,
    rulesOut: (total) => first.app.partition.flavors.isEmpty && !holds({ ...first, total }),
    succeeds(demand, isWhole) {
      const result = holds(demand) ? tryUnnominated(view, demand) : undefined;
      if (result === undefined || isFailure(result) || !holds(placedBy(result) ?? demand))
        return false;
      if (isWhole) start = result;
      return true;
    },
  };
  return tentatively(first.app.partition, (transaction) => {
    transaction.liftNominations(nomineesOf(first));
    searchChoices(view, first, trial);
    return start;
  });
}

/** Lets the class of a subgang wait until any of its failures may have ended. */
export function blockSubgang(
  partition: PartitionEntry,
  askClass: AskClass,
  { failures: [first, ...others], isExhausted }: NoChoice,
): void {
  blockAskClass(partition, askClass, first);
  for (const failure of others) waitAt(partition, askClass, failure);
  // In two cases, any change may help. A search that ran out of trials may take another path once
  // the nodes differ. And a preemptor's other choices were tried with its nominations lifted, so
  // the amounts in their failures cannot be waited for exactly.
  if (isExhausted || (others.length > 0 && first.at === "victims"))
    waitAt(partition, askClass, { at: "victims", on: null });
}
