import type { Millis } from "../../core/base/time.js";
import {
  type FlavorSettings,
  flavorNamesOf,
  withFlavorCharge,
} from "../../core/model/partition/flavor.js";
import { findPartition } from "../../core/model/partition/partition.js";
import type { Queue } from "../../core/model/queue/queue.js";
import { pathToRoot } from "../../core/model/queue/tree.js";
import {
  amountOf,
  plus,
  type Resources,
  renderResources,
} from "../../core/model/resources/resources.js";
import type { SchedulerState } from "../../core/model/state.js";
import { withoutFlavor } from "../../query/render-amount.js";
import { type AcceptedFlavors, flavorFinder, flavorsOf, sumFlavors } from "../flavors.js";
import { once } from "../logs/job-log.js";
import { type MemberSeen, sizeOf, times, type Workload } from "../workload.js";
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
  private readonly flavors: FlavorSettings;
  private readonly flavorOf: (nodeID: string) => string;
  /** With flavors, the usage of each queue: the scheduler's rows lack `gpu@fast`. */
  private readonly charged = new Map<string, Resources>();

  constructor(
    private readonly stateOf: () => SchedulerState,
    workload: Workload,
    private readonly accepted: AcceptedFlavors,
  ) {
    this.flavors = flavorsOf(workload);
    this.flavorOf = flavorFinder(workload, this.flavors);
  }

  /** Follows the pods of an accepted job, if a guarantee covers its queue. */
  watch({ job: { gang }, pods, history: { queue } }: JobRun): void {
    if (pods.onChange !== undefined || this.findGuarantor(queue) === undefined) return;
    const leaf = once(
      this.leaves,
      queue,
      (): Leaf => ({ demands: new Map(), since: null, totalMs: 0, longestMs: 0 }),
    );
    const job: WatchedJob = { leaf, gang, counts: new Map(), demands: [] };
    pods.onChange = (group, pending, placed, nodeID) => {
      const counts = once(job.counts, group, () => ({ pending: 0, placed: 0 }));
      counts.pending += pending;
      counts.placed += placed;
      this.changed.add(job);
      if (nodeID === undefined || this.flavors.flavors === undefined) return;
      const size = times(withFlavorCharge(this.flavors, group.size, this.flavorOf(nodeID)), placed);
      for (const path of pathToRoot(queue))
        this.charged.set(path, plus(this.charged.get(path) ?? {}, size));
    };
    for (const { group } of pods) pods.onChange(group, 1, 0);
  }

  /** Call this after the events of each timestamp. */
  update(now: Millis): void {
    if (this.leaves.size === 0) return;
    for (const job of this.changed) {
      countDemands(job, -1);
      job.demands = demandsOf(job).flatMap((groups) => this.sizesOf(groups));
      countDemands(job, 1);
    }
    this.changed.clear();
    for (const [path, leaf] of this.leaves) {
      if (leaf.since !== null) {
        leaf.totalMs += now - this.updatedAt;
        leaf.longestMs = Math.max(leaf.longestMs, now - leaf.since);
      }
      const queue = leaf.demands.size > 0 && this.findGuarantor(path);
      const isWaiting =
        queue &&
        [...leaf.demands.values()].some(({ size }) =>
          covers(queue, size, this.charged.get(queue.path)),
        );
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

  /** What members that start together need, in each flavor that they accept. Source: K-04. */
  private sizesOf(groups: readonly MemberSeen[]): Resources[] {
    if (this.flavors.flavors === undefined) return [sizeOf(groups)];
    return flavorNamesOf(this.flavors).flatMap((name) => {
      const charged = groups.flatMap((group) => {
        const own = this.accepted(group) ?? [name];
        const flavor = own.find((each) => each === name || own.length === 1);
        return flavor ? { ...group, size: withFlavorCharge(this.flavors, group.size, flavor) } : [];
      });
      return charged.length === groups.length ? [sizeOf(charged)] : [];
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

/** A gang needs all its missing members at once. A member with a placeholder is not missing. */
function demandsOf({ gang, counts }: WatchedJob): MemberSeen[][] {
  const missing = [...counts]
    .map(([group, { pending, placed }]) => ({
      ...group,
      members: Math.min(pending, group.members - placed),
    }))
    .filter(({ members }) => members > 0);
  return gang && missing.length > 0
    ? [missing]
    : missing.map((group) => [{ ...group, members: 1 }]);
}

function countDemands({ leaf, demands }: WatchedJob, sign: 1 | -1): void {
  for (const size of demands) {
    const key = renderResources(size);
    const demand = once(leaf.demands, key, () => ({ size, jobs: 0 }));
    demand.jobs += sign;
    if (demand.jobs === 0) leaf.demands.delete(key);
  }
}

/** Compares the resources that both name. A guarantee of one flavor names 0 of the others. */
function covers({ settings, allocated }: Queue, size: Resources, used = allocated): boolean {
  const guaranteed = settings.guaranteed?.max ?? {};
  const isByFlavor = (resource: string): boolean =>
    !(resource in guaranteed) && resource in sumFlavors(guaranteed);
  const named = Object.keys(size).filter(
    (type) =>
      Object.hasOwn(guaranteed, type) || (type.includes("@") && isByFlavor(withoutFlavor(type))),
  );
  const fits = (type: string): boolean =>
    amountOf(used, type) + amountOf(size, type) <= amountOf(guaranteed, type);
  return named.length > 0 && named.every(fits);
}
