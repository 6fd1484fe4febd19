import type { HostCallbacks } from "../core/contract/host.js";
import { reindexMarked } from "../core/index/asks/reindex.js";
import { cacheIndex, peekIndex } from "../core/index/index-cache.js";
import { openView } from "../core/ledger/open-view.js";
import type { View } from "../core/ledger/view.js";
import type { SchedulerState } from "../core/model/state.js";

/**
 * Runs a query on the up-to-date index of a state. The state keeps its index, so the next `advance`
 * is not slowed. A query with other host callbacks gets a temporary index; `{}` counts as the same
 * callbacks.
 *
 * @param answer  must not change or retain the view
 */
export function lookInto<Answer>(
  state: SchedulerState,
  host: HostCallbacks,
  answer: (view: View) => Answer,
): Answer {
  const known = peekIndex(state);
  const view = openView(state, host);
  for (const partition of view.partitions) {
    reindexMarked(partition);
    partition.waiting.requeue();
  }
  const found = answer(view);
  cacheIndex(state, known ?? view.index);
  return found;
}
