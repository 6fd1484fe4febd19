// Failed searches for victims are retried together, in a *round*. A backlog often has many equal
// jobs, and if the first finds no victims, the others would not either. This file groups them into
// *preemptor classes*, so that a round retries only the first few of each. For example, 500 waiting
// jobs of one leaf queue that each need 8 GPUs at the same priority form one class.
//
// The items of a class are *preemptor sets*: the equivalent pending asks of one application. A
// set's *demand* is the list of asks that must start together with its first ask. Sets are
// classified lazily: a change only marks the application, and the next reader sorts its sets again.

import { must } from "../../base/fail.js";
import { OrderedList } from "../../base/ordered-list.js";
import type { ApplicationRank } from "../../policy/application-order.js";
import { type Demand, demandOfAsk, mayPreemptOthers } from "../asks/demand.js";
import { eligibilityOf, findGangDemand, isConfined, usesStartGate } from "../asks/eligibility.js";
import type { ApplicationEntry, MemberEntry, QueueEntry } from "../entries.js";
import type { PreemptorSet } from "./preemption-queue.js";

/** The first ask of a preemptor set, with the keys by which it was sorted into its class. */
export interface Classified {
  readonly ask: MemberEntry;
  /** The key of its class. If it is comparable to no other set, the ask itself is the key. */
  readonly key: string | MemberEntry;
  /** Null if it requires a node, or its search depends on the rest of its application. */
  readonly leaf: QueueEntry | null;
  readonly rank: ApplicationRank;
  readonly arrival: number;
}

/** Preemptor sets of one leaf with equal demands, priorities and limits, in the leaf's order. */
export type PreemptorClass = OrderedList<Classified>;

/**
 * The preemptor sets that wait for a round, by class. Classes follow from the rows alone, so they
 * ignore node filters. Read them only after the applications have been reindexed.
 */
export class PreemptorClasses {
  private readonly byKey = new Map<Classified["key"], PreemptorClass>();
  private readonly byLeaf = new Map<Classified["leaf"], Set<PreemptorClass>>();
  /** The sets of each application, with their entries in a class; null: not classified yet. */
  private readonly setsOf = new Map<
    ApplicationEntry,
    Map<PreemptorSet<MemberEntry>, Classified | null>
  >();
  /** The applications whose sets must be classified again. */
  private readonly changed = new Set<ApplicationEntry>();

  /** Adds a set whose search has failed. */
  add(set: PreemptorSet<MemberEntry>): void {
    this.setsOf.set(set.app, (this.setsOf.get(set.app) ?? new Map()).set(set, null));
    this.changed.add(set.app);
  }

  /** Removes a set, if it was added. */
  delete(set: PreemptorSet<MemberEntry>): void {
    const sets = this.setsOf.get(set.app);
    this.takeOut(sets?.get(set) ?? null);
    if (!sets?.delete(set) || sets.size > 0) return;
    this.setsOf.delete(set.app);
    this.changed.delete(set.app);
  }

  /** Marks an application whose rank or demands may have changed. */
  markChanged(app: ApplicationEntry): void {
    if (this.setsOf.has(app)) this.changed.add(app);
  }

  /**
   * Lists the classes of the leaves that pass a test, and all whose `leaf` is null, in no
   * particular order.
   */
  list(isWanted: (leaf: QueueEntry) => boolean): PreemptorClass[] {
    this.classifyChanged();
    return [...this.byLeaf].flatMap(([leaf, classes]) =>
      leaf === null || isWanted(leaf) ? [...classes] : [],
    );
  }

  /** Lists the class of an ask from its position on; nothing if it is comparable to no other. */
  from(ask: MemberEntry): Iterable<Classified> {
    const entry = classify(ask);
    if (entry.key === ask) return [];
    this.classifyChanged();
    return this.byKey.get(entry.key)?.from(entry) ?? [];
  }

  /** Moves the sets of all marked applications to the classes where they now belong. */
  private classifyChanged(): void {
    for (const app of this.changed) {
      const sets = must(this.setsOf.get(app), "a marked application has sets");
      const { rankOrder } = app.queue;
      for (const [set, old] of sets) {
        this.takeOut(old);
        const entry = classify(must(set.first, "a set that waits has an ask"));
        const list: PreemptorClass =
          this.byKey.get(entry.key) ??
          new OrderedList((a, b) => rankOrder(a.rank, b.rank) || a.arrival - b.arrival);
        list.insert(entry);
        this.byKey.set(entry.key, list);
        this.byLeaf.set(entry.leaf, (this.byLeaf.get(entry.leaf) ?? new Set()).add(list));
        sets.set(set, entry);
      }
    }
    this.changed.clear();
  }

  /** Removes an entry from its class, and deletes the class if it is then empty. */
  private takeOut(entry: Classified | null): void {
    if (entry === null) return;
    const list = this.byKey.get(entry.key);
    list?.remove(entry);
    if (list?.size !== 0) return;
    this.byKey.delete(entry.key);
    const classes = this.byLeaf.get(entry.leaf);
    classes?.delete(list);
    if (classes?.size === 0) this.byLeaf.delete(entry.leaf);
  }
}

/** Computes the class key and the sort keys of a set's first ask. */
function classify(ask: MemberEntry): Classified {
  const rank = must(ask.app.rank ?? undefined, "a pending application has a rank");
  const demand = findComparableDemand(ask);
  const isPlain = demand?.asks.every(({ shape }) => shape.requiredNode === null);
  const leaf = isPlain ? ask.app.queue : null;
  return { ask, leaf, rank, arrival: ask.shape.arrival, key: demand ? keyOf(demand) : ask };
}

/**
 * The demand for which an ask would search. Undefined if the search also depends on the rest of its
 * application, such as running members or capacity that is kept for it.
 */
function findComparableDemand(ask: MemberEntry): Demand | undefined {
  const { app, shape, claim } = ask;
  if (app.realCount + app.placeholderCount + app.nominatedCount > 0 || app.heldPlaces !== null)
    return undefined;
  if (claim !== null || app.gangState?.tree || usesStartGate(app)) return undefined;
  const { placeholder, taskGroupName: group } = shape;
  const eligibility = eligibilityOf({ app, placeholder, group, reservationStatus: "fresh" });
  return findGangDemand(app) ?? (eligibility === "placement" ? demandOfAsk(ask) : undefined);
}

/**
 * The key of a class: the leaf, the demand's rights to preempt, the application's state and limits,
 * and what the demand needs of the nodes.
 */
function keyOf(demand: Demand): string {
  const { app, asks, priority, isGang, key } = demand;
  const lowest = asks.reduce((least, { shape }) => Math.min(least, shape.priority), priority);
  const confined = asks.some(isConfined) ? asks.map(isConfined) : "";
  const rights = `${lowest} ${priority} ${mayPreemptOthers(demand)} ${confined} ${app.rank?.tier}`;
  return `${app.queue.path} ${rights} ${app.eligibilityFlags} ${app.limitKey} ${isGang} ${key}`;
}
