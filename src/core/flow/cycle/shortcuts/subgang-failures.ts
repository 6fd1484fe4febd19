import type { Demand } from "../../../index/asks/demand.js";
import type { GroupNode } from "../../../index/asks/tree/group-node.js";
import type { View } from "../../../ledger/view.js";
import { Twins } from "../../planner/twins.js";
import { findOwnReservation } from "../../reservation/precedence.js";
import type { Decision } from "../decision.js";
import type { Failure } from "../failure.js";
import { type NoChoice, tryAnyChoice } from "../try-subgang.js";

/**
 * Remembers which subgangs have failed to start, so that of equal siblings only one is tried. The
 * answers are valid only while nothing changes.
 */
export class SubgangFailures {
  /** The failures by parent group, and then by the key that equal siblings share. */
  private byParent: Map<GroupNode, Map<string, NoChoice>> | undefined;

  tryStart(view: View, first: Demand): Decision | NoChoice {
    const { app, subgang } = first;
    if (
      !view.shortcuts.equalSubgangs ||
      subgang?.parent === undefined ||
      findOwnReservation(first) !== undefined
    )
      return tryAnyChoice(view, first);
    const siblings = this.byParent?.get(subgang.parent);
    const key = siblings && new Twins(view, app, subgang).key;
    const outcome = siblings?.get(key ?? "") ?? tryAnyChoice(view, first);
    if ("kind" in outcome || outcome.failures.some(isOwn)) return outcome;
    const known = (siblings ?? new Map()).set(key ?? new Twins(view, app, subgang).key, outcome);
    this.byParent = (this.byParent ?? new Map()).set(subgang.parent, known);
    return outcome;
  }
}

/**
 * Whether a failure is due to a group's own victims or tags, and so says nothing about its
 * siblings.
 */
function isOwn(failure: Failure): boolean {
  return failure.at === "victims" || "isByTags" in failure;
}
