import { must } from "../../core/base/fail.js";
import type { Decision } from "../../core/flow/cycle/decision.js";
import { gangsInOrder } from "../../core/flow/cycle/gate-walk.js";
import { Gatekeeper } from "../../core/flow/cycle/gatekeeper.js";
import { isStop, type Stop } from "../../core/flow/cycle/stop.js";
import { tryAsk } from "../../core/flow/cycle/try-ask.js";
import { canMoveIn } from "../../core/flow/cycle/try-claim.js";
import { tryDemand } from "../../core/flow/cycle/try-demand.js";
import { tryEach } from "../../core/flow/cycle/try-takeover.js";
import { termsOf } from "../../core/flow/member/terms.js";
import { placementKey } from "../../core/index/bundle.js";
import { courseOf, demandOf, usesStartGate } from "../../core/index/course.js";
import type {
  ApplicationEntry,
  Bundle,
  MemberEntry,
  PartitionEntry,
  QueueEntry,
} from "../../core/index/entries.js";
import { findStopped } from "../../core/index/find-up.js";
import { asksOf, type Line } from "../../core/index/line.js";
import type { View } from "../../core/ledger/view.js";
import type { Obstacle } from "../../core/model/obstacle.js";
import { describeStop } from "./describe-stop.js";
import { describeWait } from "./describe-wait.js";

/** The same for one ask, at the cost of that one; undefined: nothing, or others go first now. */
export function obstacleOf(view: View, bundle: Bundle, ask: MemberEntry): Obstacle | undefined {
  const { partition, queue } = bundle.app;
  const held = courseOf(bundle) === "gang" ? askGateFor(view, bundle.app) : undefined;
  return findCommon(partition, queue) ?? findObstacle(view, bundle, ask, held, new Known());
}

/**
 * What the gate says to one gang, after those that go before it: one of each kind is enough, and
 * nobody is asked behind one that holds back all.
 *
 * @param without  gangs that are taken to be gone
 */
export function askGateFor(
  view: View,
  app: ApplicationEntry,
  without: ReadonlySet<ApplicationEntry> = new Set(),
): Stop | undefined {
  const { queue: leaf } = app;
  const keeper = new Gatekeeper(view);
  const refused = new Set<Line>();
  const own = firstOfGang(app);
  for (const rival of usesStartGate(app) ? gangsInOrder(leaf, refused) : []) {
    if (keeper.first !== undefined || leaf.order(rival, own) >= 0) break;
    const outcome = without.has(rival.app) ? undefined : keeper.ask(rival);
    if (outcome !== undefined && !isStop(outcome)) return undefined;
    // Behind one that is gone others of its kind may be held.
    const isPassed = outcome === undefined || outcome.at === "host";
    if (isPassed && rival.line !== null) refused.add(rival.line);
  }
  const outcome = askGang(view, keeper, own);
  return isStop(outcome) ? outcome : undefined;
}

/** The asks by which a gang that has yet to start takes its turn. */
export function firstOfGang(app: ApplicationEntry): Bundle {
  const gang = [...app.bundles.values()].filter(
    (bundle) => bundle.asks.size > 0 && courseOf(bundle) === "gang",
  );
  return must(gang.sort(app.queue.order)[0], "a gang that waits to start has asks");
}

/** What stands in the way of all that is in a leaf. Source: C-07, Q-72. */
export function findCommon(partition: PartitionEntry, leaf: QueueEntry): Obstacle | undefined {
  if (partition.state === "Stopped") return { kind: "stopped", path: "root" };
  const stopped = findStopped(leaf);
  if (stopped !== undefined) return { kind: "stopped", path: stopped.path };
  return partition.total.some((amount) => amount > 0) ? undefined : { kind: "no-capacity" };
}

/**
 * The first thing in the way of an ask, apart from what is common to its leaf; undefined: nothing.
 *
 * @param held  what the gate says to its gang, where that has yet to start
 * @param known  what was found out about others, to be added to
 */
export function findObstacle(
  view: View,
  bundle: Bundle,
  ask: MemberEntry,
  held: Stop | undefined,
  known: Known,
): Obstacle | undefined {
  const course = isPauseOver(view, bundle) ? "placement" : courseOf(bundle);
  if (course === "gang") return held === undefined ? undefined : describeStop(view, ask, held);
  if (course === "claim" && canMoveIn(view, ask)) return undefined;
  if (course === "takeover" && mayTakeOver(view, bundle, known)) return undefined;
  if (course !== "placement") return describeWait(view, bundle, ask, course);
  const terms = termsOf(view, ask);
  const kind = terms.key === undefined ? undefined : placementKey(ask, terms.key);
  const same = kind === undefined ? undefined : known.refused.get(kind);
  if (same !== undefined) return same;
  const outcome = tryAsk(view, ask, terms);
  if (!isStop(outcome)) return undefined;
  const obstacle = describeStop(view, ask, outcome);
  if (outcome.at === "host" && kind !== undefined) known.refused.set(kind, obstacle);
  return obstacle;
}

/** The next cycle begins with that. */
function isPauseOver({ now }: View, bundle: Bundle): boolean {
  return courseOf(bundle) === "paused" && (bundle.app.life.pausedUntil ?? 0) <= now;
}

/** What one question has found out about those who fare alike. */
export class Known {
  /** What the host said, by kind. */
  readonly refused = new Map<string, Obstacle>();
  /** Whether any ask of a line can take over a placeholder: one that cannot holds up the others. */
  readonly takeovers = new Map<Line, boolean>();
}

/** Whether the next cycle begins a takeover for a bundle, or for others before it. */
export function mayTakeOver(view: View, { line }: Bundle, { takeovers }: Known): boolean {
  if (line === null) return false;
  const may = takeovers.get(line) ?? tryEach(view, asksOf(line)) !== undefined;
  takeovers.set(line, may);
  return may;
}

/** Tries a gang as the cycle does: through the start gate of its leaf, or on its own. */
export function askGang(view: View, keeper: Gatekeeper, bundle: Bundle): Decision | Stop {
  return usesStartGate(bundle.app) ? keeper.ask(bundle) : tryDemand(view, demandOf(bundle));
}
