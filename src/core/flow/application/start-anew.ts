import type { ApplicationEntry } from "../../index/entries.js";
import { refreshOwed } from "../../ledger/accounts.js";
import { markUnstarted } from "../../ledger/count-state.js";
import { clearTimer } from "../../ledger/timers.js";
import type { View } from "../../ledger/view.js";
import { awaitAsks } from "./await-start.js";

/**
 * Resets an Accepted gang that has lost all its placeholders and has no real members. It reserves
 * no quota, its timeout is cancelled, and the start gate applies again. Source: L-11.
 */
export function startAnew(view: View, app: ApplicationEntry): void {
  if (!app.life.started || app.life.state !== "Accepted") return;
  if (app.placeholderCount + app.realCount + app.parkedCount > 0) return;
  markUnstarted(app);
  clearTimer(app.partition, "placeholder", app.submission.id);
  refreshOwed(app);
  awaitAsks(view, app);
}
