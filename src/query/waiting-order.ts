// In which order would the scheduler try the waiting applications now? The answer holds only until
// the next start, which changes the shares, and with them the order of queues.

import { ascending, inOrder } from "../core/base/order.js";
import type { ApplicationEntry, QueueEntry } from "../core/index/entries.js";
import type { Submission } from "../core/model/application/application.js";
import { findPartition } from "../core/model/partition/partition.js";
import { isEmpty } from "../core/model/resources/amounts.js";
import type { SchedulerState } from "../core/model/state.js";
import { pendingOrder, queueOrder } from "../core/policy/queue-order/queue-order.js";
import { lookInto } from "./look-into.js";

/** The applications with pending asks: first the holders of a reservation, then queue by queue. */
export function waitingOrder(state: SchedulerState, partitionName: string): Submission[] {
  return lookInto(state, {}, (view) => {
    const root = findPartition(view, partitionName)?.root;
    return (root === undefined ? [] : waitingIn(root))
      .sort(ascending(({ reservation }) => Number(reservation === null)))
      .map(({ submission }) => submission);
  });
}

function waitingIn(queue: QueueEntry): ApplicationEntry[] {
  if (isEmpty(queue.pending)) return [];
  const own = [...queue.applications]
    .filter(({ pendingCount }) => pendingCount > 0)
    .sort(
      inOrder(
        ascending(({ rank }) => Number(rank === null)),
        (a, b) => (a.rank && b.rank ? queue.rankOrder(a.rank, b.rank) : 0),
        ascending(({ submission }) => submission.sequence),
      ),
    );
  const children = [...queue.children].sort(
    inOrder<QueueEntry>(
      queueOrder(queue.settings),
      pendingOrder,
      ascending(({ path }) => path),
    ),
  );
  return [...own, ...children.flatMap(waitingIn)];
}
