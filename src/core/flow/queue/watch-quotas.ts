import type { ApplicationEntry, QueueEntry } from "../../index/entries.js";
import { hasTimer, setTimer } from "../../ledger/timers.js";
import type { View } from "../../ledger/view.js";
import type { Amounts } from "../../model/resources/amounts.js";
import { fits, noResources, type Resources } from "../../model/resources/resources.js";
import { quotaTimer } from "../../model/timer/quota-timer.js";

/**
 * After usage grew without a quota check, starts the quota preemption timer of each queue that now
 * exceeds its maximum.
 */
export function watchQuotas(
  view: View,
  { partition, queue }: ApplicationEntry,
  more: Resources,
): void {
  if (!partition.preemption.quotaEnabled || fits(noResources, more)) return;
  const added = view.names.amountsOf(more);
  for (let at: QueueEntry | null = queue; at !== null; at = at.parent) {
    const { path, settings } = at;
    const { quotaPreemptionDelay: delay } = settings;
    if (delay === 0 || !isAboveMax(at)) continue;
    const isKnown = hasTimer(partition, "quota", path) && isAboveMax(at, added);
    if (!isKnown) setTimer(partition, quotaTimer(path, view.now + delay, view.now));
  }
}

/** Whether a queue's usage, after subtracting `less`, exceeds its maximum in some type. */
export function isAboveMax({ max, isCluster, allocated }: QueueEntry, less: Amounts = []): boolean {
  if (max === null || isCluster) return false;
  return max.some(
    (most, type) => most !== undefined && (allocated[type] ?? 0) - (less[type] ?? 0) > most,
  );
}
