import { must } from "../base/fail.js";
import { ascending } from "../base/order.js";
import type { PartitionEntry } from "../index/entries.js";
import { consolidatesAlways } from "../index/preemption/preemptor-rules.js";
import { ReservationEntry } from "../index/reservations/reservation-entry.js";
import { requeue } from "../index/waiting/wait-list.js";
import { keepFlavors } from "../model/partition/flavor.js";
import type { Partition } from "../model/partition/partition.js";
import type { Queue } from "../model/queue/queue.js";
import { isSameData } from "../model/reconfigure.js";
import type { TypeNames } from "../model/resources/amounts.js";
import type { SchedulerState } from "../model/state.js";
import { timerKey } from "../model/timer/timer.js";
import { addQueue, boundsOf, changeBounds } from "./queues.js";
import { clearTimer, setTimer } from "./timers.js";
import type { View } from "./view.js";

/**
 * Moves a committed view to the state after a reload, if that at most adds queues and changes their
 * bounds. The index has to follow such changes anyway, for dynamic queues.
 *
 * @returns false, with the view unchanged, if the index has to be rebuilt
 */
export function reloadInPlace(view: View, next: SchedulerState): boolean {
  const { partitions, state, names } = view;
  const rowIn = (each: SchedulerState, i: number): Partition =>
    must(each.partitions[i], "index and state have the same partitions");
  if (next.partitions.length !== partitions.length) return false;
  if (!partitions.every((each, i) => canFollow(each, rowIn(state, i), rowIn(next, i))))
    return false;
  for (const [i, partition] of partitions.entries()) follow(names, partition, rowIn(next, i));
  // A tracker finds changes among the dirty entries, which the commit has cleared.
  view.index = { ...view.index, blockTrackers: new WeakMap() };
  view.state = next;
  return true;
}

function canFollow(partition: PartitionEntry, before: Partition, after: Partition): boolean {
  const rulesOf = (row: Partition): unknown => [
    row.name,
    row.nodeSort,
    row.placementRules,
    row.preemption,
    row.topologyLevels,
    keepFlavors(row),
  ];
  if (before.applications !== after.applications || !isSameData(rulesOf(before), rulesOf(after)))
    return false;
  if (partition.consolidatesAlways !== [...after.queues.rows()].some(consolidatesAlways))
    return false;
  return [...before.queues.rows()].every((queue) =>
    differsAtMostInBounds(queue, after.queues.get(queue.path)),
  );
}

function differsAtMostInBounds({ state, settings }: Queue, after: Queue | undefined): boolean {
  if (after?.state !== state) return false;
  // In the index, root's maximum is the cluster's capacity.
  const bounds = settings.parent === null ? {} : boundsOf(after.settings);
  return isSameData({ ...settings, ...bounds }, after.settings);
}

/** Applies the new queues and bounds of a reloaded row to the index, and requeues waiting asks. */
function follow(names: TypeNames, partition: PartitionEntry, row: Partition): void {
  const { note, queues, reservations } = partition;
  // The events of a reload come from its rows.
  partition.note = null;
  for (const { path, settings } of [...row.queues.rows()].sort(ascending(({ path }) => path))) {
    const queue = queues.get(path) ?? addQueue(partition, settings);
    if (!isSameData(boundsOf(queue.settings), boundsOf(settings)))
      changeBounds(partition, queue, boundsOf(settings));
    const timer = row.timers.get(timerKey("quota", path));
    if (timer === undefined) clearTimer(partition, "quota", path);
    else setTimer(partition, timer);
    if (queue.sharesByWeight) partition.queuesWithHistory.add(queue);
    for (const waiter of [...queue.askClasses.values(), queue.gate])
      if (waiter.waitEntries.length > 0) requeue(waiter);
  }
  for (const each of row.reservations ?? []) {
    const known = partition.applications.get(each.applicationID)?.reservation;
    if (known && known.row !== each)
      reservations.put(new ReservationEntry(names, known.demand, each));
  }
  partition.note = note;
}
