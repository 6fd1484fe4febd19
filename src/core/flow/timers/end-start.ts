import type { ApplicationEntry } from "../../index/entries.js";
import { refreshGangReserved } from "../../ledger/shortages.js";
import { markApplicationDirty, type View } from "../../ledger/view.js";
import { isIdleState } from "../../model/profile/life-cycle.js";
import { endWait } from "../application/await-start.js";
import { changeState } from "../application/change-state.js";
import { failApplication, giveUpGang, type Timeout } from "./timeout.js";

const timeout: Timeout = {
  cause: "StartDeadlineExceeded",
  message: "releasing pending asks on start deadline",
};

/**
 * Handles an expired start deadline. An application whose asks were all withdrawn completes.
 * Source: L-14.
 */
export function endStart(view: View, app: ApplicationEntry): void {
  if (isIdleState(app.life.state)) return changeState(view, app, "complete");
  const isSoft = app.submission.style === "Soft" && app.gangState !== null;
  if (!isSoft) return failApplication(view, app, timeout);
  app.life.timedOut = true;
  app.gangState?.abandon();
  endWait(app);
  refreshGangReserved(app);
  markApplicationDirty(app);
  // An application that has sent no asks stays New.
  if (app.life.state !== "New") giveUpGang(view, app, timeout);
}
