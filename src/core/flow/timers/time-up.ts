import type { ApplicationEntry, MemberEntry } from "../../index/entries.js";
import type { View } from "../../ledger/view.js";
import { nextState } from "../../model/profile/life-cycle.js";
import { changeState } from "../application/change-state.js";
import { endFailing, settle } from "../application/settle.js";
import { membersIn } from "../member/members-in.js";
import { takeAwayAsk } from "../member/remove-member.js";
import { requestRelease } from "../member/request-release.js";
import { tellState } from "../messages/application-messages.js";
import { tellDroppedAsks } from "../messages/release-messages.js";

/** What an application had time for until now, and how its end is told. */
export interface TimeUp {
  /** Told with the state. Source: A-10. */
  readonly cause: string;
  /** Told with the asks that are dropped. */
  readonly message: string;
}

/**
 * Soft: the gang is given up, its real asks and allocations are left alone. With nothing to
 * confirm it goes on without its gang at once. Source: G-52.
 */
export function giveUpGang(view: View, app: ApplicationEntry, why: TimeUp): void {
  app.gangState?.clearMinimums();
  changeState(view, app, "resume", why.cause);
  tellGiveBack(view, freePlaceholders(app), dropAsks(view, app, "placeholders"), why);
  if (app.placeholderCount === 0) settle(view, app, "placeholder");
}

/** Hard: everything goes, and with the last confirmation the application. Source: G-53, G-56. */
export function failApplication(view: View, app: ApplicationEntry, why: TimeUp): void {
  const { cause } = why;
  const { failEvent, moves } = view.table;
  const failing = nextState(moves, app.life.state, failEvent);
  const final = failing === undefined ? undefined : nextState(moves, failing, failEvent);
  // Where the failure has a state of its own (Failing), that one is told first.
  if (final !== undefined) changeState(view, app, failEvent, cause);
  app.life.doomed = true;
  const dropped = dropAsks(view, app, "all");
  const unreleased = membersIn(app.members.values(), "allocated").filter(isUnreleased);
  tellGiveBack(view, unreleased, dropped, why);
  if (app.members.size === 0) return endFailing(view, app, cause);
  if (view.profile.choices.announce === "when-clean") return;
  const end = nextState(moves, app.life.state, failEvent);
  if (end === undefined) return;
  app.life.announced = end;
  tellState(view, app, end, cause);
}

/** Where asks have a message of their own it comes first (S-36), else it comes last. */
export function tellGiveBack(
  view: View,
  allocated: readonly MemberEntry[],
  dropped: readonly MemberEntry[],
  { message }: TimeUp,
): void {
  const asksFirst = view.profile.choices.askReleases === "apart";
  const tellAsks = () => tellDroppedAsks(view, dropped, "TIMEOUT", message);
  if (asksFirst) tellAsks();
  requestRelease(
    view,
    allocated,
    "TIMEOUT",
    "releasing allocated placeholders on placeholder timeout",
  );
  if (!asksFirst) tellAsks();
}

/** Drops pending placeholder asks, or all asks, pending and parked, at once. Source: G-55, G-56. */
export function dropAsks(
  view: View,
  app: ApplicationEntry,
  which: "placeholders" | "all",
): readonly MemberEntry[] {
  const asks = membersIn(app.members.values(), "pending", "parked").filter(
    (member) => which === "all" || member.shape.placeholder,
  );
  for (const ask of asks) takeAwayAsk(view, ask, "TIMEOUT");
  return asks;
}

/** The placeholders whose end is not asked for yet. */
export function freePlaceholders(app: ApplicationEntry): MemberEntry[] {
  return membersIn(app.members.values(), "allocated").filter(
    (member) => member.shape.placeholder && isUnreleased(member),
  );
}

function isUnreleased(member: MemberEntry): boolean {
  return member.released === null;
}
