// A gang that has lost all its allocations starts again only with an ask for each member. A driver
// cannot ask for its workers before it runs, so it depends on the shim to ask for the lost
// placeholders again. The placeholder timeout bounds that wait.

import { isBeforeGate } from "../../index/asks/eligibility.js";
import type { ApplicationEntry } from "../../index/entries.js";
import { clearTimer, hasTimer } from "../../ledger/timers.js";
import type { View } from "../../ledger/view.js";
import { armAsksTimer } from "./await-start.js";

/** Whether a gang has nothing but asks, and too few in a task group that has lost a placeholder. */
export function awaitsLostPlaceholders(app: ApplicationEntry): boolean {
  const { gangState: gang, groups, pendingCount, members, heldPlaces } = app;
  if (!gang || gang.isDeclaredTree || gang.isComplete) return false;
  if (pendingCount === 0 || pendingCount < members.size || heldPlaces || isBeforeGate(app))
    return false;
  const hasDriver = [...members.values()].some(({ shape }) => shape.originator);
  // Without a driver, members that have run before can ask again by themselves, however late.
  const uses = app.submission.gang ? [] : gang.placeholderUse;
  const hasNeverRun = (name: string): boolean =>
    uses.some((use) => use.name === name && use.peak < gang.minimumOf(name));
  return gang.unasked.some(
    ({ name }) => groups.get(name)?.timedOut && (hasDriver || hasNeverRun(name)),
  );
}

/**
 * Keeps the timer `asks` running exactly while a gang awaits lost placeholders. Before the start
 * gate, `awaitAsks` owns that timer.
 */
export function reconcileLostPlaceholders(view: View, app: ApplicationEntry): void {
  const { partition, submission, groups } = app;
  if (groups.size === 0 || isBeforeGate(app)) return;
  if (!awaitsLostPlaceholders(app)) clearTimer(partition, "asks", submission.id);
  else if (!hasTimer(partition, "asks", submission.id)) armAsksTimer(view, app);
}
