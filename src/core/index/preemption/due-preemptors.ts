import { must } from "../../base/fail.js";
import { OrderedList } from "../../base/ordered-list.js";
import type { Millis } from "../../base/time.js";
import type { ApplicationRank } from "../../policy/application-order.js";
import { memberOrder } from "../asks/ask-set.js";
import type { ApplicationEntry, MemberEntry, PartitionEntry, QueueEntry } from "../entries.js";
import type { PreemptorSet } from "./preemption-queue.js";

/** The first ask of a preemptor set, with the rank by which it was sorted. */
interface Listed {
  readonly ask: MemberEntry;
  readonly rank: ApplicationRank;
}

/** The preemptors that may search for victims now, kept in order between steps and calls. */
export class DuePreemptors {
  private readonly byLeaf = new Map<QueueEntry, OrderedList<Listed>>();
  private readonly bySet = new Map<PreemptorSet<MemberEntry>, Listed>();
  private readonly setsOf = new Map<ApplicationEntry, Set<PreemptorSet<MemberEntry>>>();
  private changedAt: Millis | null = null;
  private listedAt: Millis = Number.NEGATIVE_INFINITY;

  constructor(private readonly partition: PartitionEntry) {}

  /**
   * Discards this cache once following the collected changes would cost as much as sorting afresh.
   */
  dropIfUnused(): void {
    const { partition } = this;
    const { changes } = partition.preemptionQueue;
    if (changes !== null && changes.sets.size + changes.reranked.size < this.bySet.size) return;
    partition.preemptionQueue.changes = null;
    partition.duePreemptors = undefined;
  }

  /**
   * Lists the first ask of each due preemptor set, in the scheduling order of queues and
   * applications.
   */
  inOrder(now: Millis): Iterable<MemberEntry> {
    const { preemptionQueue: queue, root } = this.partition;
    const { sets, reranked } = queue.takeChanges();
    for (const app of reranked) for (const set of this.setsOf.get(app) ?? []) sets.add(set);
    // A set may also become due without changing itself, as time passes or the cluster changes.
    if (this.changedAt !== queue.changedAt || this.listedAt !== now) {
      for (const { preemptorSet: set } of queue.due(now, this.listedAt))
        if (set !== null && !this.bySet.has(set)) sets.add(set);
      [this.changedAt, this.listedAt] = [queue.changedAt, now];
    }
    for (const set of sets) this.remove(set);
    for (const set of sets) if (queue.isDue(set, now)) this.add(set);
    return this.below(root, [...this.byLeaf.keys()]);
  }

  private *below(queue: QueueEntry, leaves: readonly QueueEntry[]): Generator<MemberEntry> {
    if (leaves.length < 2) {
      for (const leaf of leaves) for (const { ask } of this.byLeaf.get(leaf) ?? []) yield ask;
      return;
    }
    const byChild = Map.groupBy(leaves, (leaf) => childAbove(queue, leaf));
    const children = byChild.size === 1 ? byChild.keys() : queue.waiting;
    for (const child of children) yield* this.below(child, byChild.get(child) ?? []);
  }

  private add(set: PreemptorSet<MemberEntry>): void {
    const ask = must(set.asks.first, "a set that is due has an ask");
    const { app } = ask;
    const { queue } = app;
    const listed = { ask, rank: must(app.rank ?? undefined, "a pending application has a rank") };
    const list =
      this.byLeaf.get(queue) ??
      new OrderedList<Listed>(
        (a, b) => queue.rankOrder(a.rank, b.rank) || memberOrder(a.ask, b.ask),
      );
    list.insert(listed);
    this.byLeaf.set(queue, list);
    this.bySet.set(set, listed);
    this.setsOf.set(app, (this.setsOf.get(app) ?? new Set<typeof set>()).add(set));
  }

  private remove(set: PreemptorSet<MemberEntry>): void {
    const listed = this.bySet.get(set);
    if (listed === undefined) return;
    const { queue } = listed.ask.app;
    const list = this.byLeaf.get(queue);
    list?.remove(listed);
    if (list?.size === 0) this.byLeaf.delete(queue);
    this.bySet.delete(set);
    const sets = this.setsOf.get(set.app);
    if (sets?.delete(set) && sets.size === 0) this.setsOf.delete(set.app);
  }
}

/** The child of a queue whose subtree contains a leaf. */
function childAbove(queue: QueueEntry, leaf: QueueEntry): QueueEntry {
  let child = leaf;
  while (child.parent !== null && child.parent !== queue) child = child.parent;
  return child;
}
