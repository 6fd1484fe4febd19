import { unreachable } from "../../base/fail.js";
import type { ReleaseAllocation, ReleaseAsk } from "../../contract/input.js";
import type { ApplicationEntry, MemberEntry } from "../../index/entries.js";
import { endClaim } from "../../ledger/claims.js";
import { ignore, type View } from "../../ledger/view.js";
import { isIdleState } from "../../model/profile/life-cycle.js";
import { lowerMinimum } from "../application/reconcile-gangs.js";
import { recordRun } from "../application/run-history.js";
import { settle } from "../application/settle.js";
import { membersIn } from "../member/members-in.js";
import { removeAllocation, takeAway, takeAwayAsk } from "../member/remove-member.js";
import { confirmTakeover } from "../member/takeover.js";
import { tellDroppedAsks, tellReleased } from "../messages/release-messages.js";
import { findApplication } from "./find-application.js";

const byShim = "allocation remove as per RM request";

/** Releases an allocation, or confirms a requested release. Source: S-50 to S-53, C-140. */
export function releaseAllocation(view: View, request: ReleaseAllocation): void {
  const app = findApplication(view, request);
  if (app === undefined) return;
  const { allocationKey = "", terminationType: type } = request;
  if (allocationKey === "") return releaseEverything(view, app, request);
  const member = app.members.get(allocationKey);
  if (member === undefined) return ignore(view, request, "UNKNOWN_KEY");
  if (member.place !== "allocated") return releaseMereAsk(view, member, request);
  if (request.succeeded === true && !member.shape.placeholder) lowerMinimum(member);
  switch (type) {
    case "PLACEHOLDER_REPLACED":
      if (member.makesRoomFor?.kind === "takeover") return confirmTakeover(view, member);
      return removeAllocation(view, member, type);
    case "TIMEOUT":
    case "PREEMPTED_BY_SCHEDULER":
      return removeAllocation(view, member, type);
    case "STOPPED_BY_RM":
    case "UNKNOWN_TERMINATION_TYPE":
      recordRun(view, app, [member]);
      removeAllocation(view, member, "STOPPED_BY_RM");
      return tellReleased(view, [member], "STOPPED_BY_RM", byShim);
    default:
      return unreachable(type);
  }
}

/** Withdraws an ask, or all of an application. Source: A-09, G-48. */
export function releaseAsk(view: View, request: ReleaseAsk): void {
  const app = findApplication(view, request);
  if (app === undefined) return;
  const { allocationKey = "", terminationType: type } = request;
  const member = app.members.get(allocationKey);
  if (allocationKey !== "" && member === undefined) return ignore(view, request, "UNKNOWN_KEY");
  if (member?.place === "allocated") return ignore(view, request, "ALREADY_ALLOCATED");
  // This only confirms asks that the core has already dropped.
  if (type === "TIMEOUT" || type === "PLACEHOLDER_REPLACED") {
    return ignore(view, request, "NO_CHANGE");
  }
  const asks =
    member === undefined ? membersIn(app.members.values(), "pending", "parked") : [member];
  if (asks.length === 0) return ignore(view, request, "NO_CHANGE");
  for (const ask of asks) takeAwayAsk(view, ask, type);
  settle(view, app, "ask");
  if (view.profile.choices.askReleases !== "apart") return;
  tellDroppedAsks(view, asks, confirmed(type), byShim);
}

function confirmed(type: ReleaseAsk["terminationType"]): ReleaseAsk["terminationType"] {
  return type === "UNKNOWN_TERMINATION_TYPE" ? "STOPPED_BY_RM" : type;
}

/** A release whose key is only an ask: where asks have no message of their own, it is dropped. */
function releaseMereAsk(view: View, member: MemberEntry, request: ReleaseAllocation): void {
  const { terminationType: type } = request;
  const confirmation = type === "TIMEOUT" || type === "PLACEHOLDER_REPLACED";
  if (confirmation || view.profile.choices.askReleases === "apart") {
    return ignore(view, request, "UNKNOWN_KEY");
  }
  takeAwayAsk(view, member, type);
  settle(view, member.app, "ask");
}

/**
 * Releases all of an application's allocations and undoes pending replacements. Source: G-60, S-52.
 */
function releaseEverything(view: View, app: ApplicationEntry, request: ReleaseAllocation): void {
  const members = [...app.members.values()];
  const placed = membersIn(members, "allocated");
  recordRun(view, app, placed);
  if (request.succeeded === true)
    for (const member of placed) if (!member.shape.placeholder) lowerMinimum(member);
  for (const { claim } of membersIn(members, "parked")) if (claim !== null) endClaim(claim);
  const asks = view.profile.choices.releaseAllTakesAsks ? membersIn(members, "pending") : [];
  for (const ask of asks) takeAwayAsk(view, ask, "STOPPED_BY_RM");
  for (const member of placed) takeAway(member, "STOPPED_BY_RM");
  const before = app.life.state;
  if (placed.length > 0 || !isIdleState(app.life.state)) settle(view, app, "everything");
  const nothing = placed.length + asks.length === 0 && app.life.state === before;
  if (nothing) ignore(view, request, "NO_CHANGE");
  if (view.profile.choices.askReleases === "apart") {
    tellDroppedAsks(view, asks, "STOPPED_BY_RM", byShim);
  }
  tellReleased(view, placed, "STOPPED_BY_RM", byShim);
}
