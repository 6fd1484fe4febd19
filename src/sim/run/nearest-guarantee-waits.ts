import type { Millis } from "../../core/base/time.js";
import type { QueueEntry } from "../../core/index/entries.js";
import { findUp } from "../../core/index/queues/find-up.js";
import { covers, isBelowGuarantee } from "../../core/ledger/entitlement/guarantees.js";
import { findPartition } from "../../core/model/partition/partition.js";
import type { Queue } from "../../core/model/queue/queue.js";
import type { TypeNames } from "../../core/model/resources/amounts.js";
import type { SchedulerState } from "../../core/model/state.js";
import { lookInto } from "../../query/look-into.js";
import { waitsWithinGuarantee } from "../../query/within-guarantee.js";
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
  update(now: Millis, held: readonly HeldJob[] = []): void {
    if (this.leaves.size === 0) return;
    const heldIn = Map.groupBy(held, ({ leaf }) => leaf);
    lookInto(this.stateOf(), {}, (view) => {
      const queues = findPartition(view, undefined)?.queues;
      for (const [path, leaf] of this.leaves) {
        if (leaf.since !== null) {
          leaf.totalMs += now - this.updatedAt;
          leaf.longestMs = Math.max(leaf.longestMs, now - leaf.since);
        }
        const queue = queues?.get(path);
        const waits =
          queue !== undefined &&
          ((queue.pendingCount > 0 && hasSuchJob(queue)) ||
            heldIn.get(path)?.some(({ job }) => this.fits(job, queue, view.names)));
        leaf.since = waits ? (leaf.since ?? now) : null;
      }
    });
    this.updatedAt = now;
  }

  /** The waits by path; undefined if no job had a guarantee. */
  result(): Record<string, GuaranteeWait> | undefined {
    if (this.leaves.size === 0) return undefined;
    return Object.fromEntries(
      [...this.leaves].map(([path, { totalMs, longestMs }]) => [path, { totalMs, longestMs }]),
    );
  }

  /** Whether a held gang's minimum, or one held task, fits the nearest guarantee in some flavor. */
  private fits({ gang, groups }: Job, leaf: QueueEntry, names: TypeNames): boolean {
    const { flavors } = leaf;
    const nearest = findUp(leaf, ({ guaranteed }) => guaranteed !== null);
    if (nearest === undefined || !isBelowGuarantee(nearest)) return false;
    const parts = gang ? [minimumOf(groups)] : groups.map((group) => [{ ...group, members: 1 }]);
    return parts.some((part) => {
      const size = names.sizeOf(sizeOf(part));
      const accepted = flavors.names.filter((name) =>
        part.every((group) => this.acceptedFlavors(group)?.includes(name) ?? true),
      );
      const sums = flavors.isEmpty ? [size] : accepted.map((name) => flavors.charge(size, [name]));
      return sums.some((sum) => covers(nearest, sum));
    });
  }

  /** The nearest queue with a guarantee, at or above a path. */
  private findGuarantor(path: string | null): Queue | undefined {
    if (path === null) return undefined;
    const queue = findPartition(this.stateOf(), undefined)?.queues.get(path);
    if (queue === undefined || queue.settings.guaranteed) return queue;
    return this.findGuarantor(queue.settings.parent);
  }
}

/** Only the nearest guarantee counts. One job stands for its ask class, so a long backlog is cheap. */
function hasSuchJob(leaf: QueueEntry): boolean {
  const nearest = findUp(leaf, ({ guaranteed }) => guaranteed !== null);
  // A job in backoff is in no class.
  const apps =
    leaf.settings.backoff > 0
      ? [...leaf.applications]
      : [...leaf.askClasses.values()].map(({ askSets }) => askSets.first?.app);
  return apps.some((app) => app !== undefined && waitsWithinGuarantee(app, nearest));
}
