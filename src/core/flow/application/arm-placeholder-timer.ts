import type { ApplicationEntry } from "../../index/entries.js";
import { refreshGangReserved } from "../../ledger/shortages.js";
import { hasTimer, setTimer } from "../../ledger/timers.js";
import type { View } from "../../ledger/view.js";

/** Starts an application's placeholder timeout, unless it is running. Source: G-50, L-10. */
export function armPlaceholderTimer(view: View, app: ApplicationEntry): void {
  const { id: subject, sequence, placeholderTimeoutMs } = app.submission;
  if (hasTimer(app.partition, "placeholder", subject)) return;
  const dueAt = view.now + placeholderTimeoutMs;
  setTimer(app.partition, { kind: "placeholder", subject, dueAt, sequence });
  refreshGangReserved(app);
}
