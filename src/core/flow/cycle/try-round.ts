import type {
  ApplicationEntry,
  MemberEntry,
  PartitionEntry,
  QueueEntry,
} from "../../index/entries.js";
import type { Divisions } from "../../ledger/entitlement/siblings.js";
import type { View } from "../../ledger/view.js";
import {
  mayHaveOtherRule,
  mayHaveRule,
  mayLeafReclaim,
} from "../preemption/shortcuts/possible-rules.js";
import type { Decision } from "./decision.js";

/** The round of retries that is due, if any, for those that a rule may allow. Source: C-154. */
export function tryRound(view: View, partition: PartitionEntry): Decision | undefined {
  const { preemptionQueue } = partition;
  preemptionQueue.recordChange(view.now);
  if (preemptionQueue.roundAt > view.now) return undefined;
  const divisions: Divisions = new Map();
  const byLeaf = new Map<QueueEntry, boolean>();
  const mayHelp = (ask: MemberEntry, app: ApplicationEntry): boolean => {
    const { queue, gangState } = app;
    if (!byLeaf.has(queue)) byLeaf.set(queue, mayLeafReclaim(queue, divisions));
    // This reads less than `mayHaveRule`: a round has only searches by units, for any node.
    if (!byLeaf.get(queue) && !gangState?.tree && !mayHaveOtherRule(app)) return false;
    return mayHaveRule(ask, divisions);
  };
  const asks = preemptionQueue.listRound(view.now, mayHelp);
  return { kind: "retrySearches", partition, asks };
}
