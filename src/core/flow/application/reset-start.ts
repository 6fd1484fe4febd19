import type { ApplicationEntry } from "../../index/entries.js";
import { markUnstarted } from "../../ledger/count-state.js";
import { refreshGangReserved } from "../../ledger/shortages.js";
import { clearTimer } from "../../ledger/timers.js";
import type { View } from "../../ledger/view.js";
import { awaitAsks } from "./await-start.js";

/**
 * Resets an Accepted gang that has lost all its placeholders and has no real members. It reserves
 * no quota, its timeout is cancelled, and the start gate applies again. Source: L-11.
 */
export function resetStart(view: View, app: ApplicationEntry): void {
  if (!app.life.started || app.life.state !== "Accepted") return;
  if (app.placeholderCount + app.realCount + app.replacingCount > 0) return;
  markUnstarted(app);
  clearTimer(app.partition, "placeholder", app.submission.id);
  refreshGangReserved(app);
  awaitAsks(view, app);
}
