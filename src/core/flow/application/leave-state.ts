import type { ApplicationEntry } from "../../index/entries.js";
import { countState } from "../../ledger/count-state.js";
import { clearTimer } from "../../ledger/timers.js";

/** Cancels the timer of an application's current state and removes it from the state counts. */
export function leaveState(app: ApplicationEntry): void {
  clearTimer(app.partition, "state", app.submission.id);
  countState(app, -1);
}
