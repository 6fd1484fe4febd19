import type { HostCallbacks } from "../core/contract/host.js";
import { fileMoved } from "../core/index/file-application.js";
import { keepIndex, peekIndex } from "../core/index/index-cache.js";
import { openView } from "../core/ledger/open-view.js";
import type { View } from "../core/ledger/view.js";
import type { SchedulerState } from "../core/model/state.js";

/**
 * Answers a question from the view of a state, with everything filed where it belongs now. The
 * index stays with the state, so that the next `advance` is as quick as without the question.
 * Whoever asks with another host than that of the calls gets an index of his own for it.
 *
 * @param answer  reads only; it must not keep any of the view
 */
export function lookInto<Answer>(
  state: SchedulerState,
  host: HostCallbacks,
  answer: (view: View) => Answer,
): Answer {
  const known = peekIndex(state);
  const view = openView(state, host);
  for (const partition of view.partitions) {
    fileMoved(partition);
    partition.waiting.requeue();
  }
  const found = answer(view);
  keepIndex(state, known ?? view.index);
  return found;
}
