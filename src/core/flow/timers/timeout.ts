import type { ApplicationEntry, MemberEntry } from "../../index/entries.js";
import type { View } from "../../ledger/view.js";
import { nextState } from "../../model/profile/life-cycle.js";
import { changeState } from "../application/change-state.js";
import { checkIdle, endFailing } from "../application/check-idle.js";
import { trackDegradation } from "../application/reconcile-gangs.js";
import { membersIn } from "../member/members-in.js";
import { removeAsk } from "../member/remove-member.js";
import { requestRelease } from "../member/request-release.js";
import { emitState } from "../messages/application-messages.js";
import { emitDroppedAsks } from "../messages/release-messages.js";

/** The messages for a kind of timeout. */
export interface Timeout {
  /** The message of the state change. Source: A-10. */
  readonly cause: string;
  /** The message of the dropped asks. */
  readonly message: string;
}

/**
 * Soft: abandons the gang but keeps real asks and allocations. Without releases to confirm, the
 * application continues at once. Source: G-52.
 */
export function giveUpGang(view: View, app: ApplicationEntry, why: Timeout): void {
  app.gangState?.abandon();
  trackDegradation(view, app);
  changeState(view, app, "resume", why.cause);
  emitTimeoutReleases(view, freePlaceholders(app), dropAsks(view, app, "placeholders"), why);
  if (app.placeholderCount === 0) checkIdle(view, app, "placeholder");
}

/**
 * Hard: releases everything. The application ends with the last confirmation. Source: G-53, G-56.
 */
export function failApplication(view: View, app: ApplicationEntry, why: Timeout): void {
  const { cause } = why;
  const { failEvent, moves } = view.table;
  const failing = nextState(moves, app.life.state, failEvent);
  const final = failing === undefined ? undefined : nextState(moves, failing, failEvent);
  // Emit Failing first, if the profile has that state.
  if (final !== undefined) changeState(view, app, failEvent, cause);
  app.life.doomed = true;
  const dropped = dropAsks(view, app, "all");
  const unreleased = membersIn(app.members.values(), "allocated").filter(isUnreleased);
  emitTimeoutReleases(view, unreleased, dropped, why);
  if (app.members.size === 0) return endFailing(view, app, cause);
  if (view.profile.choices.announce === "when-clean") return;
  const end = nextState(moves, app.life.state, failEvent);
  if (end === undefined) return;
  app.life.announced = end;
  emitState(view, app, end, cause);
}

/** Where asks have a message of their own it comes first (S-36), else it comes last. */
export function emitTimeoutReleases(
  view: View,
  allocated: readonly MemberEntry[],
  dropped: readonly MemberEntry[],
  { message }: Timeout,
): void {
  const asksFirst = view.profile.choices.askReleases === "apart";
  const emitAskReleases = () => emitDroppedAsks(view, dropped, "TIMEOUT", message);
  if (asksFirst) emitAskReleases();
  requestRelease(
    view,
    allocated,
    "TIMEOUT",
    "releasing allocated placeholders on placeholder timeout",
  );
  if (!asksFirst) emitAskReleases();
}

/** Drops the pending placeholder asks, or all asks. Source: G-55, G-56. */
export function dropAsks(
  view: View,
  app: ApplicationEntry,
  which: "placeholders" | "all",
): readonly MemberEntry[] {
  const asks = membersIn(app.members.values(), "pending", "replacing").filter(
    (member) => which === "all" || member.shape.placeholder,
  );
  for (const ask of asks) removeAsk(view, ask, "TIMEOUT");
  return asks;
}

/** The placeholders without a requested release. */
export function freePlaceholders(app: ApplicationEntry): MemberEntry[] {
  return membersIn(app.members.values(), "allocated").filter(
    (member) => member.shape.placeholder && isUnreleased(member),
  );
}

function isUnreleased(member: MemberEntry): boolean {
  return member.released === null;
}
