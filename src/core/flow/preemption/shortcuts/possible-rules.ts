import { hasAlternatives } from "../../../index/asks/tree/subgang-demand.js";
import type { ApplicationEntry, MemberEntry, QueueEntry } from "../../../index/entries.js";
import { usesGangPreemption } from "../../../index/preemption/preemptor-rules.js";
import { findUp } from "../../../index/queues/find-up.js";
import { isBelowFairShare, mayReclaimFairShare } from "../../../ledger/entitlement/fair-share.js";
import { findGuarantor, isBelowGuarantee } from "../../../ledger/entitlement/guarantees.js";
import type { Divisions } from "../../../ledger/entitlement/siblings.js";
import { findPreemptingDemand } from "../preempting-demand.js";

/** False if `listAttempts` would be empty, which is much cheaper to see for many asks at once. */
export function mayHaveRule(ask: MemberEntry, divisions: Divisions): boolean {
  const { app, shape } = ask;
  if (shape.requiredNode !== null || !usesGangPreemption(app) || mayHaveOtherRule(app)) return true;
  if (!app.gangState?.tree && !mayLeafReclaim(app.queue, divisions)) return false;
  const demand = findPreemptingDemand(ask);
  if (demand === undefined) return false;
  return (
    hasAlternatives(demand) ||
    findGuarantor(demand) !== undefined ||
    mayReclaimFairShare(demand, divisions)
  );
}

/** Whether an application may preempt although its queues now use more than their share. */
function mayHaveOtherRule(app: ApplicationEntry): boolean {
  const { partition, queue } = app;
  return (
    partition.consolidatesAlways || queue.settings.preemptsWithinQueue || hasCapacitySetAside(app)
  );
}

/** Most of a backlog is in queues that have more than their share, whatever the demand. */
function mayLeafReclaim(leaf: QueueEntry, divisions: Divisions): boolean {
  const mayClaim = (queue: QueueEntry): boolean =>
    isBelowGuarantee(queue) || isBelowFairShare(queue, divisions);
  const answer = divisions.mayReclaim.get(leaf) ?? findUp(leaf, mayClaim) !== undefined;
  divisions.mayReclaim.set(leaf, answer);
  return answer;
}

/** That counts as usage until the search lifts it. */
export function hasCapacitySetAside({ nominatedCount, held }: ApplicationEntry): boolean {
  return nominatedCount > 0 || held !== null;
}
