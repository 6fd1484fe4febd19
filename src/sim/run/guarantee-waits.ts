import type { Millis } from "../../core/base/time.js";
import { findPartition } from "../../core/model/partition/partition.js";
import type { Queue } from "../../core/model/queue/queue.js";
import { amountOf, type Resources, renderResources } from "../../core/model/resources/resources.js";
import type { SchedulerState } from "../../core/model/state.js";
import { once } from "../logs/job-log.js";
import { type MemberSeen, sizeOf } from "../workload.js";
import type { JobRun } from "./job-run.js";
import type { GuaranteeWait } from "./run-record.js";

interface Leaf {
  /** The distinct amounts that pending jobs need, so that a long backlog is checked quickly. */
  readonly demands: Map<string, { readonly size: Resources; jobs: number }>;
  /** Since when one of them has fitted the unused guarantee; null if none does. */
  since: Millis | null;
  totalMs: Millis;
  longestMs: Millis;
}

interface WatchedJob {
  readonly leaf: Leaf;
  readonly gang: boolean;
  readonly counts: Map<MemberSeen, { pending: number; placed: number }>;
  /** What it currently adds to the demands of its leaf. */
  demands: readonly Resources[];
}

/** Measures how long each leaf has a pending job that fits its unused guarantee. */
export class GuaranteeWaits {
  private readonly leaves = new Map<string, Leaf>();
  private readonly changed = new Set<WatchedJob>();
  private updatedAt: Millis = 0;

  constructor(private readonly stateOf: () => SchedulerState) {}

  /** Follows the pods of an accepted job, if a guarantee covers its queue. */
  watch({ job: { gang }, pods, history: { queue } }: JobRun): void {
    if (pods.onChange !== undefined || this.findGuarantor(queue) === undefined) return;
    const leaf = once(
      this.leaves,
      queue,
      (): Leaf => ({ demands: new Map(), since: null, totalMs: 0, longestMs: 0 }),
    );
    const job: WatchedJob = { leaf, gang, counts: new Map(), demands: [] };
    pods.onChange = (group, pending, placed) => {
      const counts = once(job.counts, group, () => ({ pending: 0, placed: 0 }));
      counts.pending += pending;
      counts.placed += placed;
      this.changed.add(job);
    };
    for (const { group } of pods) pods.onChange(group, 1, 0);
  }

  /** Call this after the events of each timestamp. */
  update(now: Millis): void {
    if (this.leaves.size === 0) return;
    for (const job of this.changed) {
      countDemands(job, -1);
      job.demands = demandsOf(job);
      countDemands(job, 1);
    }
    this.changed.clear();
    for (const [path, leaf] of this.leaves) {
      if (leaf.since !== null) {
        leaf.totalMs += now - this.updatedAt;
        leaf.longestMs = Math.max(leaf.longestMs, now - leaf.since);
      }
      const queue = leaf.demands.size > 0 && this.findGuarantor(path);
      const isWaiting = queue && [...leaf.demands.values()].some(({ size }) => covers(queue, size));
      leaf.since = isWaiting ? (leaf.since ?? now) : null;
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

  /** The nearest queue with a guarantee, at or above a path. */
  private findGuarantor(path: string | null): Queue | undefined {
    if (path === null) return undefined;
    const queue = findPartition(this.stateOf(), undefined)?.queues.get(path);
    if (queue === undefined || queue.settings.guaranteed) return queue;
    return this.findGuarantor(queue.settings.parent);
  }
}

/** A gang needs all its missing members at once. A member with a placeholder is not missing. */
function demandsOf({ gang, counts }: WatchedJob): Resources[] {
  const missing = [...counts]
    .map(([group, { pending, placed }]) => ({
      ...group,
      members: Math.min(pending, group.members - placed),
    }))
    .filter(({ members }) => members > 0);
  return gang && missing.length > 0 ? [sizeOf(missing)] : missing.map(({ size }) => size);
}

function countDemands({ leaf, demands }: WatchedJob, sign: 1 | -1): void {
  for (const size of demands) {
    const key = renderResources(size);
    const demand = once(leaf.demands, key, () => ({ size, jobs: 0 }));
    demand.jobs += sign;
    if (demand.jobs === 0) leaf.demands.delete(key);
  }
}

/** Only the resources that both the guarantee and the demand name are compared. */
function covers({ settings, allocated }: Queue, size: Resources): boolean {
  const named = Object.entries(settings.guaranteed?.max ?? {}).filter(
    ([type]) => amountOf(size, type) > 0,
  );
  return (
    named.length > 0 &&
    named.every(([type, amount]) => amountOf(allocated, type) + amountOf(size, type) <= amount)
  );
}
