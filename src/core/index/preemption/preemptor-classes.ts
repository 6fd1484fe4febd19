// Failed searches for preemption victims are retried together, in a round. A backlog often has many
// equal jobs, and if the first finds no victims, the rest would not either. This file groups them
// into *classes*, so that a round retries only the first few of each. For example, 500 waiting jobs
// of one leaf queue that each need 8 GPUs at the same priority form one class.
//
// Two preemptor sets of a leaf share a class if they search for equal demands, with equal rights
// and limits.
//
// Some sets *cannot be compared*, because more than their demand decides their search, as for a job
// that already has running pods. Each of these is alone in its class.
//
// Sets are classified lazily. A change only marks the application, and the next call of `list` or
// `from` classifies its sets again.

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
  /** The key of its class. A set that cannot be compared has the ask itself as its key. */
  readonly key: string | MemberEntry;
  /**
   * Its leaf queue, by which `list` skips all classes of a queue at once. Null means "never skip":
   * the set cannot be compared, or requires a particular node.
   */
  readonly leaf: QueueEntry | null;
  /** The sort keys within a class: the application's place in its leaf, then the ask's arrival. */
  readonly rank: ApplicationRank;
  readonly arrival: number;
}

/** The sets of one class, in the order of their leaf. */
export type PreemptorClass = OrderedList<Classified>;

/**
 * The preemptor sets that wait for a round, by class. Classes ignore the host's node filters, so
 * the caller must compare those itself. Read classes only after the applications have been
 * reindexed, which updates their ranks.
 */
export class PreemptorClasses {
  private readonly byKey = new Map<Classified["key"], PreemptorClass>();
  private readonly byLeaf = new Map<Classified["leaf"], Set<PreemptorClass>>();
  /** The sets of each application, with their entries in a class; null: not classified yet. */
  private readonly setsOf = new Map<
    ApplicationEntry,
    Map<PreemptorSet<MemberEntry>, Classified | null>
  >();
  private readonly changed = new Set<ApplicationEntry>();

  /** Adds a set whose search has failed. */
  add(set: PreemptorSet<MemberEntry>): void {
    this.setsOf.set(set.app, (this.setsOf.get(set.app) ?? new Map()).set(set, null));
    this.changed.add(set.app);
  }

  delete(set: PreemptorSet<MemberEntry>): void {
    const sets = this.setsOf.get(set.app);
    this.takeOut(sets?.get(set) ?? null);
    if (!sets?.delete(set)) return;
    if (sets.size > 0) return;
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

  /**
   * Lists the sets of an ask's class, from the ask's own place in the order to the end. The list is
   * empty if the ask cannot be compared.
   */
  from(ask: MemberEntry): Iterable<Classified> {
    const entry = classify(ask);
    if (entry.key === ask) return [];
    this.classifyChanged();
    return this.byKey.get(entry.key)?.from(entry) ?? [];
  }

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

function classify(ask: MemberEntry): Classified {
  const rank = must(ask.app.rank ?? undefined, "a pending application has a rank");
  const demand = findComparableDemand(ask);
  const mayUseAnyNode = demand?.asks.every(({ shape }) => shape.requiredNode === null);
  const leaf = mayUseAnyNode ? ask.app.queue : null;
  return { ask, leaf, rank, arrival: ask.shape.arrival, key: demand ? keyOf(demand) : ask };
}

/** Returns the demand for which an ask would search. Undefined if the ask cannot be compared. */
function findComparableDemand(ask: MemberEntry): Demand | undefined {
  const { app, shape, claim } = ask;
  // An application that already has capacity starts from another position than an equal job without
  // any.
  if (app.realCount + app.placeholderCount + app.nominatedCount > 0 || app.heldPlaces !== null)
    return undefined;
  // The demand does not show a claim, the other sets of asks with which a tree may start, or the
  // gangs that are ahead at the start gate.
  if (claim !== null || app.gangState?.tree || usesStartGate(app)) return undefined;
  const { placeholder, taskGroupName: group } = shape;
  const eligibility = eligibilityOf({ app, placeholder, group, reservationStatus: "fresh" });
  return findGangDemand(app) ?? (eligibility === "placement" ? demandOfAsk(ask) : undefined);
}

/** Builds the key of a class, from everything that must be equal for two searches to end alike. */
function keyOf(demand: Demand): string {
  const { app, asks, priority, isGang, key } = demand;
  const lowest = asks.reduce((least, { shape }) => Math.min(least, shape.priority), priority);
  const confined = asks.some(isConfined) ? asks.map(isConfined) : "";
  const rights = `${lowest} ${priority} ${mayPreemptOthers(demand)} ${confined} ${app.rank?.tier}`;
  return `${app.queue.path} ${rights} ${app.eligibilityFlags} ${app.limitKey} ${isGang} ${key}`;
}
