import type { Millis } from "../../core/base/time.js";
import { findPartition } from "../../core/model/partition/partition.js";
import type { Queue } from "../../core/model/queue/queue.js";
import type { SchedulerState } from "../../core/model/state.js";
import { findLeavesWithinGuarantee, type UnsubmittedDemand } from "../../query/within-guarantee.js";
import type { AcceptedFlavors } from "../flavors.js";
import type { HeldJob } from "../policy.js";
import { type Job, minimumOf, sizeOf } from "../workload.js";
import type { GuaranteeWait } from "./run-record.js";

interface Leaf {
  /** Since when one of its jobs has fitted the unused guarantee; null if none does. */
  since: Millis | null;
  totalMs: Millis;
  longestMs: Millis;
}

/** How long each leaf has a pending job that fits what its nearest guarantee has left. */
export class NearestGuaranteeWaits {
  private readonly leaves = new Map<string, Leaf>();
  private updatedAt: Millis = 0;

  constructor(
    private readonly stateOf: () => SchedulerState,
    private readonly acceptedFlavors: AcceptedFlavors,
  ) {}

  /** Follows the leaf of an accepted job, if a guarantee covers it. */
  watch(path: string): void {
    if (!this.leaves.has(path) && this.findGuarantor(path) !== undefined)
      this.leaves.set(path, { since: null, totalMs: 0, longestMs: 0 });
  }

  /** Call this after the events of each timestamp. */
  update(now: Millis, heldJobs: readonly HeldJob[] = []): void {
    if (this.leaves.size === 0) return;
    const heldIn = Map.groupBy(heldJobs, ({ leaf }) => leaf);
    const waiting = findLeavesWithinGuarantee(this.stateOf(), this.leaves.keys(), (path) =>
      heldIn
        .get(path)
        ?.values()
        .flatMap(({ job }) => this.demandsOf(job)),
    );
    for (const [path, leaf] of this.leaves) {
      if (leaf.since !== null) {
        leaf.totalMs += now - this.updatedAt;
        leaf.longestMs = Math.max(leaf.longestMs, now - leaf.since);
      }
      leaf.since = waiting.has(path) ? (leaf.since ?? now) : null;
    }
    this.updatedAt = now;
  }

  /** The waits by path; undefined if no job had a guarantee. */
  result(): Record<string, GuaranteeWait> | undefined {
    if (this.leaves.size === 0) return undefined;
    return Object.fromEntries(
      [...this.leaves].map(([path, { totalMs, longestMs }]) => [path, { totalMs, longestMs }]),
    );
  }

  /** The parts with which a held job could start: the minimum of a gang, or else any one task. */
  private demandsOf({ gang, groups }: Job): UnsubmittedDemand[] {
    const parts = gang ? [minimumOf(groups)] : groups.map((group) => [{ ...group, members: 1 }]);
    return parts.map((part) => ({
      total: sizeOf(part),
      acceptsFlavor: (name) =>
        part.every((group) => this.acceptedFlavors(group)?.includes(name) ?? true),
    }));
  }

  /** The nearest queue with a guarantee, at or above a path. */
  private findGuarantor(path: string | null): Queue | undefined {
    if (path === null) return undefined;
    const queue = findPartition(this.stateOf(), undefined)?.queues.get(path);
    if (queue === undefined || queue.settings.guaranteed) return queue;
    return this.findGuarantor(queue.settings.parent);
  }
}
