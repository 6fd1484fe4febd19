import type { Order } from "../../../base/order.js";
import { OrderedList } from "../../../base/ordered-list.js";
import type { AskClass } from "../../../index/asks/ask-class.js";
import { Cursor } from "../../../index/collections/cursor.js";
import type { ApplicationEntry, AskSet, QueueEntry } from "../../../index/entries.js";
import type { View } from "../../../ledger/view.js";
import type { Decision } from "../decision.js";
import { type Failure, isFailure } from "../failure.js";
import { GangAdmission } from "./gang-admission.js";

/**
 * Passes the unstarted gangs of a leaf through the start gate, in scheduling order. The scheduling
 * cycle and the queries both use it, so a pending reason is always the one that the cycle found.
 */
export class GateIterator {
  readonly admission: GangAdmission;
  private readonly next: Cursor<AskSet>;
  /** The classes whose first gang does not stand for the others. */
  private readonly expanded = new Set<AskClass>();

  /** @param without  gangs to treat as removed */
  constructor(
    view: View,
    private readonly leaf: QueueEntry,
    private readonly without?: ReadonlySet<ApplicationEntry>,
  ) {
    this.admission = new GangAdmission(view);
    this.next = new Cursor(gangsInOrder(leaf, this.expanded));
  }

  /** Whether every gang was tried, or one blocks all that are left. */
  get isDone(): boolean {
    return this.next.item === undefined || this.admission.first !== undefined;
  }

  /**
   * Tries one gang per class, up to `rival`. If the caller stops at a gang, it is tried again next.
   */
  *before(rival: AskSet | undefined): Generator<readonly [AskSet, Decision | Failure]> {
    const { next, leaf } = this;
    for (; next.item !== undefined && !this.isDone; next.step()) {
      if (rival !== undefined && leaf.order(rival, next.item) <= 0) return;
      const { app, askClass } = next.item;
      const outcome = this.without?.has(app) ? undefined : this.admission.admit(next.item);
      if (outcome !== undefined) yield [next.item, outcome];
      const isPassed = outcome === undefined || (isFailure(outcome) && outcome.at === "host");
      if (isPassed && askClass !== null) this.expanded.add(askClass);
    }
  }

  /** What blocks a gang; undefined: it, or one ahead of it, can start. */
  findFailure(gang: AskSet): Failure | undefined {
    for (const [, outcome] of this.before(gang)) if (!isFailure(outcome)) return undefined;
    const outcome = this.admission.admit(gang);
    return isFailure(outcome) ? outcome : undefined;
  }

  /**
   * What blocks each gang, up to the first that can start. The first gang of a class may block
   * later ones. The failure of its second is reused for the rest, until a new class is tried.
   */
  findFailures(gangs: readonly AskSet[]): ReadonlyMap<ApplicationEntry, Failure> {
    const failures = new Map<ApplicationEntry, Failure>();
    const seen = new Set<AskClass | null>();
    const byClass = new Map<AskClass | null, Failure>();
    for (const gang of [...gangs].sort(this.leaf.order)) {
      const outcome = byClass.get(gang.askClass) ?? this.admission.admit(gang);
      if (!isFailure(outcome)) break;
      if (!seen.has(gang.askClass)) byClass.clear();
      else if (outcome.at !== "host" && outcome.at !== "reserved")
        byClass.set(gang.askClass, outcome);
      seen.add(gang.askClass);
      if (!failures.has(gang.app)) failures.set(gang.app, outcome);
    }
    return failures;
  }
}

/** Yields one gang per class. If the host filters one out, also yields the rest of its class. */
function* gangsInOrder(
  { gate, order }: QueueEntry,
  refused: ReadonlySet<AskClass>,
): Generator<AskSet> {
  const others = new OrderedList<AskSet>(order);
  for (const askClass of gate.askClasses) {
    const { first } = askClass.askSets;
    if (first === undefined) continue;
    yield* takeBefore(first, others, order);
    yield first;
    if (refused.has(askClass))
      for (const each of askClass.askSets) if (each !== first) others.insert(each);
  }
  yield* others;
}

function* takeBefore(
  rival: AskSet,
  askSets: OrderedList<AskSet>,
  order: Order<AskSet>,
): Generator<AskSet> {
  for (
    let { first } = askSets;
    first !== undefined && order(first, rival) < 0;
    { first } = askSets
  ) {
    askSets.remove(first);
    yield first;
  }
}
