import { type Failure, isFailure } from "../../core/flow/cycle/failure.js";
import { GangAdmission } from "../../core/flow/cycle/gang-admission.js";
import type { AskClass } from "../../core/index/asks/ask-class.js";
import { demandOf } from "../../core/index/asks/eligibility.js";
import type {
  ApplicationEntry,
  AskSet,
  PartitionEntry,
  QueueEntry,
} from "../../core/index/entries.js";
import type { View } from "../../core/ledger/view.js";
import type { Obstacle } from "../../core/model/obstacle.js";
import { cached } from "../cached.js";
import { describeFailure } from "../obstacles/describe-failure.js";
import { findCommon, isGated, ObstacleFinder } from "../obstacles/find-obstacle.js";
import { reservationsKey } from "../obstacles/reservations.js";

/** The kind of a pending reason; undefined: schedulable. */
type Kind = Obstacle["kind"] | undefined;

/** Records the pending reason of a set of equivalent asks. */
type Count = (askSet: AskSet, kind: Kind) => void;

/** Counts the asks of a leaf by pending reason. */
export function countLeaf(
  view: View,
  partition: PartitionEntry,
  leaf: QueueEntry,
  count: Count,
): void {
  const common = findCommon(partition, leaf);
  const gangs: AskSet[] = [];
  const kindOf = kindsByClass(view, leaf);
  for (const { askSets } of leaf.applications) {
    for (const askSet of askSets.values()) {
      if (common !== undefined) count(askSet, common.kind);
      else if (isGated(askSet)) gangs.push(askSet);
      else count(askSet, kindOf(askSet));
    }
  }
  countGangs(view, gangs.sort(leaf.order), count);
}

/** Evaluates one bundle for all of its equivalence class that face the same reservations. */
function kindsByClass(view: View, leaf: QueueEntry): (askSet: AskSet) => Kind {
  const kinds = new Map<AskClass, Map<string, Kind>>();
  const finder = new ObstacleFinder(view);
  return (askSet) => {
    const { askClass, asks, app } = askSet;
    const find = (): Kind => asks.first && finder.find(askSet, asks.first)?.kind;
    // With backoff, a line holds all asks of one application, whatever their size.
    if (askClass === null || leaf.settings.backoff > 0) return find();
    const key =
      app.partition.reservations.all.length === 0 ? "" : reservationsKey(view, demandOf(askSet));
    return cached(
      cached(kinds, askClass, () => new Map<string, Kind>()),
      key,
      find,
    );
  };
}

/** Counts gangs by the result of the start gate, evaluated in scheduling order. */
function countGangs(view: View, gangs: readonly AskSet[], count: Count): void {
  const gate = new StartGate(view);
  let last: { readonly app: ApplicationEntry; readonly failure: Failure } | undefined;
  for (const askSet of gangs) {
    const { app } = askSet;
    const failure = last?.app === app ? last.failure : gate.ask(askSet);
    if (failure === undefined) return;
    last = { app, failure };
    count(askSet, gate.kindOf(askSet, failure));
  }
}

/**
 * A start gate with cached results. The first gang of an equivalence class may block later ones.
 * From its second gang on, a class has one result, until a new class is evaluated.
 */
class StartGate {
  private readonly admission: GangAdmission;
  private readonly lines = new Set<AskClass | null>();
  private readonly failures = new Map<AskClass | null, Failure>();
  private readonly kinds = new Map<Failure, Kind>();

  constructor(private readonly view: View) {
    this.admission = new GangAdmission(view);
  }

  /** What blocks a gang; undefined: it may start. */
  ask(askSet: AskSet): Failure | undefined {
    const { askClass } = askSet;
    const known = this.failures.get(askClass);
    if (known !== undefined) return known;
    const outcome = this.admission.admit(askSet);
    if (!isFailure(outcome)) return undefined;
    if (this.lines.has(askClass)) this.failures.set(askClass, outcome);
    else this.failures.clear();
    this.lines.add(askClass);
    return outcome;
  }

  /** The pending reason of a blocked gang. */
  kindOf({ asks: { first } }: AskSet, failure: Failure): Kind {
    const kind =
      this.kinds.get(failure) ?? (first && describeFailure(this.view, first, failure).kind);
    this.kinds.set(failure, kind);
    return kind;
  }
}
