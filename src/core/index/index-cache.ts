import type { SchedulerState } from "../model/state.js";
import type { PartitionEntry } from "./entries.js";
import type { Index } from "./state-index.js";

/**
 * The index of each state that has one. An index is derived from its state, so it only saves work
 * and never affects a result. This is the only cache outside a state.
 */
const indexes = new WeakMap<SchedulerState, Index>();

/**
 * Removes and returns a state's cached index. If the caller throws, no half-updated index remains,
 * and the next call builds a new one.
 */
export function takeIndex(state: SchedulerState): Index | undefined {
  const index = indexes.get(state);
  indexes.delete(state);
  return index;
}

/** Returns a state's cached index, and leaves it in the cache. */
export function peekIndex(state: SchedulerState): Index | undefined {
  return indexes.get(state);
}

/** Caches an index for its new state, unless it is due for a rebuild. */
export function cacheIndex(state: SchedulerState, index: Index): void {
  if (!needsRebuild(index, state)) indexes.set(state, index);
}

/**
 * Whether the index is due for a rebuild. Unused resource types slow every row, so it is rebuilt
 * once most types may be unused and enough requests have passed to amortize the cost.
 */
function needsRebuild(
  { names, initialTypeCount, initialSequence, partitions }: Index,
  { sequence }: SchedulerState,
): boolean {
  // Types are never removed from an index. A few more than twice the initial number do no harm.
  const fresh = names.count - 2 * initialTypeCount;
  if (fresh <= 16) return false;
  return fresh > 1000 || sequence - initialSequence > sum(partitions.map(sizeOf));
}

/** The number of entries, as a measure of the rebuild cost. */
function sizeOf({ root, nodes, allocationCount, placeholderCount }: PartitionEntry): number {
  return nodes.size + root.pendingCount + allocationCount + placeholderCount;
}

const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0);
