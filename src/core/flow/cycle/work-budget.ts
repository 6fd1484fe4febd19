// The work budget ends a call early, so that the host can attend to other things, and must change
// no decision. A call therefore ends only where its rows say all that the next call needs: after a
// step, or after failed searches have been recorded. Both are progress, so any budget terminates.
// Attempts are counted in front of the index's caches, so equal calls end at the same point. Only
// work that leaves a row counts. A denied reservation leaves none, so the next call would spend its
// budget on the same denials, and each call would handle a single job. Nor does a failed attempt to
// start a job: only the index remembers it, so a restored state would end its calls elsewhere.

import type { PartitionEntry } from "../../index/entries.js";
import type { View } from "../../ledger/view.js";

/** What it costs to record a preemptor as failed, apart from its search, if it needed one. */
export const costOfRecordedFailure = 1 / 16;

/**
 * Whether the call should end because its work budget is spent. It goes on while holders have been
 * displaced since the last step, because no row would tell the next call about them.
 */
export function isOutOfBudget(view: View, { reservations }: PartitionEntry): boolean {
  return view.attemptsLeft <= 0 && reservations.displacedBy.size === 0;
}
