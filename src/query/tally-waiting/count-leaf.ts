import { Gatekeeper } from "../../core/flow/cycle/gatekeeper.js";
import { isStop, type Stop } from "../../core/flow/cycle/stop.js";
import { courseOf, usesStartGate } from "../../core/index/course.js";
import type {
  ApplicationEntry,
  Bundle,
  PartitionEntry,
  QueueEntry,
} from "../../core/index/entries.js";
import type { Line } from "../../core/index/line.js";
import type { View } from "../../core/ledger/view.js";
import type { Obstacle } from "../../core/model/obstacle.js";
import { describeStop } from "../obstacles/describe-stop.js";
import { askGang, findCommon, findObstacle, Known } from "../obstacles/find-obstacle.js";

/** What is in the way of asks; undefined: nothing. */
type Kind = Obstacle["kind"] | undefined;

/** Takes down what is in the way of asks that are alike. */
type Count = (bundle: Bundle, kind: Kind) => void;

/** Counts the asks of a leaf by what is in their way. */
export function countLeaf(
  view: View,
  partition: PartitionEntry,
  leaf: QueueEntry,
  count: Count,
): void {
  const common = findCommon(partition, leaf);
  const gangs: Bundle[] = [];
  const seen = new Seen(view, leaf);
  for (const { bundles } of leaf.applications) {
    for (const bundle of bundles.values()) {
      if (common !== undefined) count(bundle, common.kind);
      else if (courseOf(bundle) === "gang") gangs.push(bundle);
      else count(bundle, seen.kindOf(bundle));
    }
  }
  countGangs(view, gangs.sort(leaf.order), count);
}

/** What is in the way of those who are no gang that has yet to start: the same for a line. */
class Seen {
  private readonly kinds = new Map<Line, Kind>();
  private readonly known = new Known();

  constructor(
    private readonly view: View,
    private readonly leaf: QueueEntry,
  ) {}

  kindOf(bundle: Bundle): Kind {
    const { line } = bundle;
    // Where applications may pause, a line is all that one wants, of any size.
    if (line === null || this.leaf.settings.backoff > 0) return this.find(bundle);
    if (!this.kinds.has(line)) this.kinds.set(line, this.find(bundle));
    return this.kinds.get(line);
  }

  private find(bundle: Bundle): Kind {
    const { first } = bundle.asks;
    return first && findObstacle(this.view, bundle, first, undefined, this.known)?.kind;
  }
}

/** Counts gangs that have yet to start by what the gate says to them, asked in their order. */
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
 * A gatekeeper with a memory. The first gang of a line may hold back others, those of its own line
 * among them. From the second on they fare alike, until the first of another line is asked.
 */
class Gate {
  private readonly keeper: Gatekeeper;
  private readonly lines = new Set<Line | null>();
  private readonly stops = new Map<Line | null, Stop>();
  private readonly kinds = new Map<Stop, Kind>();

  constructor(private readonly view: View) {
    this.keeper = new Gatekeeper(view);
  }

  /** What stops a gang; undefined: it may start. */
  ask(bundle: Bundle): Stop | undefined {
    const { line } = bundle;
    const known = this.stops.get(line);
    if (known !== undefined) return known;
    const outcome = askGang(this.view, this.keeper, bundle);
    if (!isStop(outcome)) return undefined;
    if (this.lines.has(line) || !usesStartGate(bundle.app)) this.stops.set(line, outcome);
    else this.stops.clear();
    this.lines.add(line);
    return outcome;
  }

  /** What is in the way of the asks of a gang that was stopped. */
  kindOf({ asks: { first } }: Bundle, stop: Stop): Kind {
    const kind = this.kinds.get(stop) ?? (first && describeStop(this.view, first, stop).kind);
    this.kinds.set(stop, kind);
    return kind;
  }
}
