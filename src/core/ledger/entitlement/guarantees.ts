import type { Demand } from "../../index/asks/demand.js";
import type { QueueEntry } from "../../index/entries.js";
import { findUp, queuesUp } from "../../index/queues/find-up.js";

/** What a queue will use of a type once the preemptions in progress are complete. Source: C-188. */
export function settledUsage(
  { allocated, preempting, reclaiming }: QueueEntry,
  type: number,
): number {
  return (allocated[type] ?? 0) - (preempting[type] ?? 0) + (reclaiming[type] ?? 0);
}

/**
 * The lowest queue that guarantees a type of a demand, if the demand stays within it. Source: B-14.
 */
export function findGuarantor(demand: Demand): QueueEntry | undefined {
  const { total } = demand;
  const queue = findNearestGuarantee(demand);
  if (queue === undefined) return undefined;
  const isWithin = total.types.every(
    (type, i) =>
      settledUsage(queue, type) + (total.amounts[i] ?? 0) <=
      (queue.guaranteed?.[type] ?? Number.POSITIVE_INFINITY),
  );
  return isWithin ? queue : undefined;
}

/** The lowest queue that guarantees a type of a demand. */
export function findNearestGuarantee({ app, total }: Demand): QueueEntry | undefined {
  return findUp(
    app.queue,
    ({ guaranteed }) =>
      guaranteed !== null && total.types.some((type) => guaranteed[type] !== undefined),
  );
}

/** The queues from `leaf` upwards that do not contain `other`. */
export function branchOf(leaf: QueueEntry, other: QueueEntry): QueueEntry[] {
  const shared = queuesUp(other);
  return queuesUp(leaf).filter((queue) => !shared.includes(queue));
}

/** Whether a demand is within a guarantee that it does not share with another leaf. */
export function isGuaranteedAgainst(demand: Demand, other: QueueEntry): boolean {
  const guarantor = findGuarantor(demand);
  return guarantor !== undefined && findUp(other, (queue) => queue === guarantor) === undefined;
}

/** Whether `a` is within a guarantee against `b`, which would borrow. */
export function hasBetterGuarantee(a: Demand, b: Demand): boolean {
  return isGuaranteedAgainst(a, b.app.queue) && !isGuaranteedAgainst(b, a.app.queue);
}

/** How much of a type a queue holds above its guarantee, not counting what it is releasing. */
export function excessOver(
  { allocated, preempting, guaranteed }: QueueEntry,
  type: number,
): number {
  return (allocated[type] ?? 0) - (preempting[type] ?? 0) - (guaranteed?.[type] ?? 0);
}
