import type { Millis } from "../../base/time.js";
import type { ApplicationEntry, PartitionEntry } from "../../index/entries.js";
import { markApplicationDirty } from "../view.js";

// Fair share, `newer` and guarantees each rule out that a victim preempts back under the same rule.
// Together they can still form a circle of three or more jobs. Every job in such a circle preempts
// and is evicted in turns, so a job that has done so twice keeps to its guarantee and its priority
// until the cluster changes. That bounds the evictions between two changes.

const maxTurns = 4;

/** A change sooner than this does not count, or a busy cluster would keep a circle going. */
const cooldownMs = 1_800_000;

/** Counts a preemption by an application, or its eviction after one. */
export function countTurn(app: ApplicationEntry, role: "preemptor" | "victim", at: Millis): void {
  const turns = app.partition.contention.get(app)?.turns ?? 0;
  if (turns % 2 !== Number(role === "victim")) return;
  app.partition.contention.delete(app);
  app.partition.contention.set(app, Object.freeze({ turns: turns + 1, at }));
  markApplicationDirty(app);
}

/** Orders the turns by time, once they have been loaded from rows. */
export function sortTurns({ contention }: PartitionEntry): void {
  const sorted = [...contention].sort(([, a], [, b]) => a.at - b.at);
  contention.clear();
  for (const [app, turns] of sorted) contention.set(app, turns);
}

/** Whether an application may preempt for its fair share or by age. */
export function mayContend(app: ApplicationEntry): boolean {
  return (app.partition.contention.get(app)?.turns ?? 0) < maxTurns;
}

/** After a submission, a completion or a node change, earlier turns prove no circle. */
export function forgetTurns({ contention, preemptionQueue }: PartitionEntry, now: Millis): void {
  for (const [app, { at }] of contention) {
    if (now - at < cooldownMs) return;
    preemptionQueue.hasChanged ||= !mayContend(app);
    contention.delete(app);
    markApplicationDirty(app);
  }
}
