import { Gatekeeper } from "../../core/flow/cycle/gatekeeper.js";
import { isStop, type Stop } from "../../core/flow/cycle/stop.js";
import { tryAsk } from "../../core/flow/cycle/try-ask.js";
import { courseOf } from "../../core/index/course.js";
import { heedsNobody } from "../../core/index/door.js";
import type { MemberEntry } from "../../core/index/entries.js";
import type { View } from "../../core/ledger/view.js";
import { askGang, firstOfGang, Known, mayTakeOver } from "../obstacles/find-obstacle.js";

/** What stops an ask, or its gang, where nobody is ahead of it; undefined: nothing. */
export function attempt(view: View, ask: MemberEntry): Stop | undefined {
  if (ask.bundle !== null && courseOf(ask.bundle) === "takeover") {
    return mayTakeOver(view, ask.bundle, new Known()) ? undefined : refused;
  }
  const outcome = isWithGang(ask)
    ? askGang(view, new Gatekeeper(view), firstOfGang(ask.app))
    : tryAsk(view, ask);
  return isStop(outcome) ? outcome : undefined;
}

/** Nobody but the host can stop a takeover. */
const refused: Stop = { at: "host", heeds: heedsNobody };

/** Whether an ask waits for the start of its gang. */
export function isWithGang({ bundle }: MemberEntry): boolean {
  return bundle !== null && courseOf(bundle) === "gang";
}
