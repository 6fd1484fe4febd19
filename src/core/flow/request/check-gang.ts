import type { QueueEntry } from "../../index/entries.js";
import { fitsQuota, lowerQuota, type Quota } from "../../model/resources/quota.js";
import { isZero, type Resources, renderResources } from "../../model/resources/resources.js";
import { type Refusal, refusal } from "../messages/refusal.js";

/** Why a leaf cannot take a gang, or undefined. */
export function checkGang(
  queue: QueueEntry,
  placeholderAsk: Resources,
  isDeclared: boolean,
): Refusal | undefined {
  if (isZero(placeholderAsk) && !isDeclared) return undefined;
  if (queue.settings.applicationSortPolicy === "fair") {
    const gang = isDeclared ? "a gang" : `a gang of ${renderResources(placeholderAsk)}`;
    const detail = `queue ${queue.path} has the unsupported sort type fair for ${gang}`;
    return refusal("QUEUE_SORT_UNSUPPORTED", detail);
  }
  const quota = quotaAbove(queue);
  if (quota === null || fitsQuota(quota, placeholderAsk)) return undefined;
  const detail =
    `the gang of ${renderResources(placeholderAsk)} is larger than max queue allocation ` +
    `${renderResources(quota.max)} of ${queue.path}`;
  return refusal("PLACEHOLDER_ASK_OVER_QUOTA", detail);
}

/** The lowest configured maximum from a queue upwards, excluding the cluster's capacity. */
function quotaAbove(leaf: QueueEntry): Quota | null {
  let quota: Quota | null = null;
  for (let queue: QueueEntry | null = leaf; queue !== null; queue = queue.parent) {
    quota = lowerQuota(quota, queue.settings.max);
  }
  return quota;
}
