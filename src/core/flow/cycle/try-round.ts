import type { PartitionEntry } from "../../index/entries.js";
import type { View } from "../../ledger/view.js";
import { planRound } from "../preemption/units/retries.js";
import type { Decision } from "./decision.js";

/** The round of retries that is due, if any, for those that a rule may allow. Source: C-154. */
export function tryRound(view: View, partition: PartitionEntry): Decision | undefined {
  const { preemptionQueue } = partition;
  preemptionQueue.recordChange(view.now);
  if (preemptionQueue.roundAt > view.now) return undefined;
  return { kind: "retrySearches", partition, round: planRound(view, partition) };
}
