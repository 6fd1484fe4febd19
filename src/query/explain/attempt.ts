import { type Failure, isFailure } from "../../core/flow/cycle/failure.js";
import { GangAdmission } from "../../core/flow/cycle/gate/gang-admission.js";
import { tryAsk } from "../../core/flow/cycle/try-ask.js";
import { tryDemand } from "../../core/flow/cycle/try-demand.js";
import {
  demandOf,
  eligibilityOf,
  needsNodesAtOnce,
  usesStartGate,
} from "../../core/index/asks/eligibility.js";
import type { MemberEntry } from "../../core/index/entries.js";
import { neverRequeue } from "../../core/index/waiting/wait-list.js";
import type { View } from "../../core/ledger/view.js";
import { demandFor } from "../obstacles/describe-failure.js";
import { firstOfGang, ObstacleFinder } from "../obstacles/find-obstacle.js";
import { findSubgangFailure } from "../obstacles/likeliest-choice.js";

/** What blocks an ask or its gang if it is tried first; undefined: nothing. */
export function attempt(view: View, ask: MemberEntry): Failure | undefined {
  if (ask.askSet !== null && eligibilityOf(ask.askSet) === "replacement") {
    return new ObstacleFinder(view).mayReplace(ask.askSet) ? undefined : refused;
  }
  const demand = demandFor(view, ask);
  if (demand.subgang !== undefined && ask.askSet !== null)
    return findSubgangFailure(view, demandOf(ask.askSet));
  const atGate =
    demand.isGang && usesStartGate(ask.app)
      ? new GangAdmission(view).admit(firstOfGang(ask.app))
      : undefined;
  // The gate `quota` admits a gang as soon as one placeholder fits, but the job needs all of them.
  const isDecided = atGate !== undefined && (isFailure(atGate) || needsNodesAtOnce(demand));
  if (isDecided) return isFailure(atGate) ? atGate : undefined;
  const outcome = demand.isGang ? tryDemand(view, demand) : tryAsk(view, demand.first);
  return isFailure(outcome) ? outcome : undefined;
}

/** The failure of a placeholder replacement, which only a node filter or a full node can block. */
const refused: Failure = { at: "host", requeueHint: neverRequeue };

/** Whether an ask waits for the start of its gang. */
export function isWithGang({ askSet }: MemberEntry): boolean {
  return askSet !== null && eligibilityOf(askSet) === "gang";
}
