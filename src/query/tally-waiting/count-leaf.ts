import { Gatekeeper } from "../../core/flow/cycle/gatekeeper.js";
import { isStop, type Stop } from "../../core/flow/cycle/stop.js";
import { demandOf } from "../../core/index/course.js";
import type {
  ApplicationEntry,
  Bundle,
  PartitionEntry,
  QueueEntry,
} from "../../core/index/entries.js";
import type { Line } from "../../core/index/line.js";
import type { View } from "../../core/ledger/view.js";
import type { Obstacle } from "../../core/model/obstacle.js";
import { cached } from "../cached.js";
import { describeStop } from "../obstacles/describe-stop.js";
import { findCommon, isGated, ObstacleFinder } from "../obstacles/find-obstacle.js";
import { reservationsKey } from "../obstacles/reservations.js";

/** The kind of a pending reason; undefined: schedulable. */
type Kind = Obstacle["kind"] | undefined;

/** Records the pending reason of a set of equivalent asks. */
type Count = (bundle: Bundle, kind: Kind) => void;

/** Counts the asks of a leaf by pending reason. */
export function countLeaf(
  view: View,
  partition: PartitionEntry,
  leaf: QueueEntry,
  count: Count,
): void {
  const common = findCommon(partition, leaf);
  const gangs: Bundle[] = [];
  const kindOf = kindsByClass(view, leaf);
  for (const { bundles } of leaf.applications) {
    for (const bundle of bundles.values()) {
      if (common !== undefined) count(bundle, common.kind);
      else if (isGated(bundle)) gangs.push(bundle);
      else count(bundle, kindOf(bundle));
    }
  }
  countGangs(view, gangs.sort(leaf.order), count);
}

/** Evaluates one bundle for all of its equivalence class that face the same reservations. */
function kindsByClass(view: View, leaf: QueueEntry): (bundle: Bundle) => Kind {
  const kinds = new Map<Line, Map<string, Kind>>();
  const finder = new ObstacleFinder(view);
  return (bundle) => {
    const { line, asks, app } = bundle;
    const find = (): Kind => asks.first && finder.find(bundle, asks.first)?.kind;
    // With backoff, a line holds all asks of one application, whatever their size.
    if (line === null || leaf.settings.backoff > 0) return find();
    const key =
      app.partition.reservations.all.length === 0 ? "" : reservationsKey(view, demandOf(bundle));
    return cached(
      cached(kinds, line, () => new Map<string, Kind>()),
      key,
      find,
    );
  };
}

/** Counts gangs by the result of the start gate, evaluated in scheduling order. */
function countGangs(view: View, gangs: readonly Bundle[], count: Count): void {
  const gate = new Gate(view);
  let last: { readonly app: ApplicationEntry; readonly stop: Stop } | undefined;
  for (const bundle of gangs) {
    const { app } = bundle;
    const stop = last?.app === app ? last.stop : gate.ask(bundle);
    if (stop === undefined) return;
    last = { app, stop };
    count(bundle, gate.kindOf(bundle, stop));
  }
}

/**
 * A start gate with cached results. The first gang of an equivalence class may block later ones.
 * From its second gang on, a class has one result, until a new class is evaluated.
 */
class Gate {
  private readonly admission: Gatekeeper;
  private readonly lines = new Set<Line | null>();
  private readonly stops = new Map<Line | null, Stop>();
  private readonly kinds = new Map<Stop, Kind>();

  constructor(private readonly view: View) {
    this.admission = new Gatekeeper(view);
  }

  /** What blocks a gang; undefined: it may start. */
  ask(bundle: Bundle): Stop | undefined {
    const { line } = bundle;
    const known = this.stops.get(line);
    if (known !== undefined) return known;
    const outcome = this.admission.ask(bundle);
    if (!isStop(outcome)) return undefined;
    if (this.lines.has(line)) this.stops.set(line, outcome);
    else this.stops.clear();
    this.lines.add(line);
    return outcome;
  }

  /** The pending reason of a blocked gang. */
  kindOf({ asks: { first } }: Bundle, stop: Stop): Kind {
    const kind = this.kinds.get(stop) ?? (first && describeStop(this.view, first, stop).kind);
    this.kinds.set(stop, kind);
    return kind;
  }
}
