// With a queue for each user, most preemptors are alone in a leaf that uses nothing. Such leaves
// have no victims, and equal rights to the work of other queues, so one failed search answers for
// all.

import type { Millis } from "../../../base/time.js";
import type { Demand } from "../../../index/asks/demand.js";
import { cappedDemand } from "../../../index/queues/weighted-share.js";
import { budgetRefilledAt } from "../../../ledger/entitlement/lost-work-budget.js";
import { lacksSlot } from "../../../ledger/shortages.js";
import { isAtMost, isEmpty, listOf } from "../../../model/resources/amounts.js";

/**
 * Returns a key that is equal for sibling leaves from which equal demands find the same victims.
 */
export function leafKeyOf({ app, total }: Demand, now: Millis): string {
  const { queue: leaf } = app;
  const { parent, allocated, reclaiming, guaranteed } = leaf;
  // Every setting counts, including any that is added later, except who may submit to the leaf.
  const { path, name, submitAcl, adminAcl, submitNamespaces, localQueues, ...settings } =
    leaf.settings;
  if (guaranteed !== null || !isEmpty(allocated) || !isEmpty(reclaiming)) return path;
  // A fair part is at most what its queue wants, which matters only if that is less than the
  // demand.
  if (lacksSlot(app, leaf) || !isAtMost(total, listOf(cappedDemand(leaf)))) return path;
  const countsPast = parent?.settings.fairShareHalfLifeMs !== undefined;
  const past = countsPast && parent.usageHistory?.averageOf(path);
  return JSON.stringify([settings, past, budgetRefilledAt(leaf) <= now]);
}
