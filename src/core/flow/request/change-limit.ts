import { optional } from "../../base/optional.js";
import type { Millis } from "../../base/time.js";
import type { ApplicationEntry } from "../../index/entries.js";
import { retryUnitSearches } from "../../index/preemption/preemptor-rules.js";
import { redeclare } from "../../ledger/bookkeeping.js";
import { markApplicationDirty, type View } from "../../ledger/view.js";
import { keepSubmission } from "../../model/application/application.js";
import { predictRunTime } from "../application/run-history.js";
import { recordNewLimit } from "../reservation/postponement.js";
import { isDuration } from "./applications.js";

/**
 * Replaces the time limit of an application, and the prediction that depends on it. Returns whether
 * the limit has changed.
 *
 * @param wantedMs  0 removes the limit, and undefined keeps it
 */
export function changeLimit(view: View, app: ApplicationEntry, wantedMs?: Millis): boolean {
  if (wantedMs === undefined) return false;
  const { runTimeLimitMs, predictedRunTimeMs: _, ...kept } = app.submission;
  const limitMs = isDuration(wantedMs) ? wantedMs : undefined;
  if (limitMs === runTimeLimitMs) return false;
  recordNewLimit(view, app, limitMs ?? Number.POSITIVE_INFINITY);
  const next = { ...kept, ...optional("runTimeLimitMs", limitMs) };
  const predictedMs = predictRunTime(app.partition, app.queue, next);
  redeclare(app, () => {
    app.submission = keepSubmission({ ...next, ...optional("predictedRunTimeMs", predictedMs) });
  });
  retryUnitSearches(app.partition);
  retryUnitSearches(app);
  markApplicationDirty(app);
  return true;
}
