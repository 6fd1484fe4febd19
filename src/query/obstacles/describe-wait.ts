import { unreachable } from "../../core/base/fail.js";
import { optional } from "../../core/base/optional.js";
import { tallyRefusals } from "../../core/flow/member/tally-refusals.js";
import { type Eligibility, isBeforeGate } from "../../core/index/asks/eligibility.js";
import type { ApplicationEntry, AskSet, MemberEntry } from "../../core/index/entries.js";
import type { View } from "../../core/ledger/view.js";
import type { Obstacle } from "../../core/model/obstacle.js";
import { type Amounts, shift } from "../../core/model/resources/amounts.js";
import { describeIncomplete } from "./incomplete-tree.js";
import { describeClosedPlaceholder } from "./windows.js";

/** The pending reason of an ask that waits for its own application. */
export function describeWait(
  view: View,
  { app, group }: AskSet,
  ask: MemberEntry,
  eligibility: Exclude<Eligibility, "gang" | "placement">,
): Obstacle {
  switch (eligibility) {
    case "ending":
      return { kind: "application-ending", state: app.life.announced ?? app.life.state };
    case "incomplete-gang":
      if (app.gangState?.tree !== undefined)
        return describeIncomplete(view, app.gangState.tree, group);
      return {
        kind: "gang-incomplete",
        missing: view.names.resourcesOf(missingOf(app)),
        ...optional("members", isBeforeGate(app) ? undefined : app.gangState?.unasked),
      };
    case "placeholders-first":
      return { kind: "placeholders-first", pending: app.pendingPlaceholders };
    case "confirmation":
      return { kind: "confirmation", taskGroupName: group ?? "" };
    case "paused":
      return { kind: "paused", until: app.life.pausedUntil ?? 0 };
    case "claim":
      return {
        kind: "room-kept",
        nodeID: ask.claim?.node?.id ?? "",
        releases: ask.claim?.releases.length ?? 0,
      };
    case "replacement": {
      const placeholder = app.groups.get(group ?? "")?.free.first ?? null;
      const window = placeholder && describeClosedPlaceholder(view, ask, placeholder);
      return window ?? { kind: "refused", reasons: tallyRefusals(view, ask, placeholder) };
    }
    default:
      return unreachable(eligibility);
  }
}

/** The part of a gang that its placeholder asks do not cover. */
function missingOf({ wholeGang, placeholdersAsked: asked }: ApplicationEntry): Amounts {
  const missing: Amounts = [];
  wholeGang.types.forEach((type, i) => {
    shift(missing, type, Math.max(0, (wholeGang.amounts[i] ?? 0) - (asked[type] ?? 0)));
  });
  return missing;
}
