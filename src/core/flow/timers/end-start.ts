import type { ApplicationEntry } from "../../index/entries.js";
import { refreshOwed } from "../../ledger/accounts.js";
import { touchApplication, type View } from "../../ledger/view.js";
import { isIdleState } from "../../model/profile/life-cycle.js";
import { endWait } from "../application/await-start.js";
import { changeState } from "../application/change-state.js";
import { failApplication, giveUpGang, type TimeUp } from "./time-up.js";

const timeUp: TimeUp = {
  cause: "StartDeadlineExceeded",
  message: "releasing pending asks on start deadline",
};

/**
 * Nothing of an application was placed by its start deadline. One that wants nothing any more has
 * no more to wait for. Source: L-14.
 */
export function endStart(view: View, app: ApplicationEntry): void {
  if (isIdleState(app.life.state)) return changeState(view, app, "complete");
  const isSoft = app.submission.style === "Soft" && app.gangState !== null;
  if (!isSoft) return failApplication(view, app, timeUp);
  app.life.timedOut = true;
  app.gangState?.clearMinimums();
  endWait(app);
  refreshOwed(app);
  touchApplication(app);
  // One that has not asked for anything yet is still New, and goes on as such.
  if (app.life.state !== "New") giveUpGang(view, app, timeUp);
}
