import { must } from "../../core/base/fail.js";
import { optional } from "../../core/base/optional.js";
import { graceDeadlineOf } from "../../core/flow/application/reconcile-gangs.js";
import { gangsInOrder } from "../../core/flow/cycle/gate-walk.js";
import { Gatekeeper } from "../../core/flow/cycle/gatekeeper.js";
import { isStop, type Stop } from "../../core/flow/cycle/stop.js";
import { tryAsk } from "../../core/flow/cycle/try-ask.js";
import { canMoveIn } from "../../core/flow/cycle/try-claim.js";
import { tryDemand } from "../../core/flow/cycle/try-demand.js";
import { tryEach } from "../../core/flow/cycle/try-takeover.js";
import { termsOf } from "../../core/flow/member/terms.js";
import { conditionsKeyOf } from "../../core/flow/planner/plan.js";
import { findOwnReservation } from "../../core/flow/reservation/precedence.js";
import { placementKey } from "../../core/index/bundle.js";
import { courseOf, demandOf, isConfined, usesStartGate } from "../../core/index/course.js";
import { type Demand, demandOfAsk } from "../../core/index/demand.js";
import type {
  ApplicationEntry,
  Bundle,
  MemberEntry,
  PartitionEntry,
  QueueEntry,
} from "../../core/index/entries.js";
import { findStopped } from "../../core/index/find-up.js";
import { asksOf, type Line } from "../../core/index/line.js";
import type { ReservationEntry } from "../../core/index/reservation-entry.js";
import { findReplacementShortage } from "../../core/ledger/never-preempt.js";
import type { View } from "../../core/ledger/view.js";
import type { Obstacle } from "../../core/model/obstacle.js";
import { cached } from "../cached.js";
import { demandFor, describeStop } from "./describe-stop.js";
import { describeWait } from "./describe-wait.js";
import { describeReservation, reservationsKey } from "./reservations.js";

/** The pending reason of one ask; undefined: it, or a gang ahead of it, is schedulable. */
export function obstacleOf(view: View, bundle: Bundle, ask: MemberEntry): Obstacle | undefined {
  const { partition, queue } = bundle.app;
  const held = isGated(bundle) ? runStartGateFor(view, bundle.app) : undefined;
  return findCommon(partition, queue) ?? new ObstacleFinder(view).find(bundle, ask, held);
}

/**
 * The result of the start gate for one gang. Of the gangs ahead it evaluates one per equivalence
 * class, up to the first that blocks all.
 *
 * @param without  gangs to treat as removed
 */
export function runStartGateFor(
  view: View,
  app: ApplicationEntry,
  without: ReadonlySet<ApplicationEntry> = new Set(),
): Stop | undefined {
  const { queue: leaf } = app;
  const admission = new Gatekeeper(view);
  const refused = new Set<Line>();
  const own = firstOfGang(app);
  for (const rival of gangsInOrder(leaf, refused)) {
    if (admission.first !== undefined || leaf.order(rival, own) >= 0) break;
    const outcome = without.has(rival.app) ? undefined : admission.ask(rival);
    if (outcome !== undefined && !isStop(outcome)) return undefined;
    // Later gangs of the same class may still block the gate.
    const isPassed = outcome === undefined || outcome.at === "host";
    if (isPassed && rival.line !== null) refused.add(rival.line);
  }
  const outcome = admission.ask(own);
  return isStop(outcome) ? outcome : undefined;
}

/** The ask set that gives a waiting gang its position in the leaf. */
export function firstOfGang(app: ApplicationEntry): Bundle {
  const gang = [...app.bundles.values()].filter(
    (bundle) => bundle.asks.size > 0 && courseOf(bundle) === "gang",
  );
  return must(gang.sort(app.queue.order)[0], "a gang that waits to start has asks");
}

/** A pending reason that applies to a whole leaf. Source: C-07, Q-72. */
export function findCommon(partition: PartitionEntry, leaf: QueueEntry): Obstacle | undefined {
  if (partition.state === "Stopped") return { kind: "stopped", path: "root" };
  const stopped = findStopped(leaf);
  if (stopped !== undefined) return { kind: "stopped", path: stopped.path };
  return partition.total.some((amount) => amount > 0) ? undefined : { kind: "no-capacity" };
}

/** Whether asks wait at the start gate of their leaf, where earlier gangs may block them. */
export function isGated(bundle: Bundle): boolean {
  return usesStartGate(bundle.app) && courseOf(bundle) === "gang";
}

/** Finds the pending reasons within one leaf. Equivalent asks and gangs are evaluated once. */
export class ObstacleFinder {
  private readonly stopsByClass = new Map<string, Stop | undefined>();
  private readonly stopsByGang = new Map<Demand, Stop | undefined>();
  private readonly reasons = new Map<Stop, Map<string, Obstacle>>();
  private readonly reservations = new Map<ReservationEntry, Obstacle["reservation"]>();
  private readonly replacements = new Map<Line, boolean>();

  constructor(private readonly view: View) {}

  /**
   * The pending reason of an ask, apart from those common to its leaf; undefined: it is
   * schedulable.
   *
   * @param atGate  the result of the start gate, if its gang waits there
   */
  find(bundle: Bundle, ask: MemberEntry, atGate?: Stop): Obstacle | undefined {
    const reason = this.findReason(bundle, ask, atGate);
    const own = ask.app.reservation === null ? undefined : findOwnReservation(demandFor(ask));
    const releaseAt = graceDeadlineOf(ask.app);
    if (reason === undefined || (own === undefined && !Number.isFinite(releaseAt))) return reason;
    return {
      ...reason,
      ...optional(
        "reservation",
        own && cached(this.reservations, own, () => describeReservation(this.view, own)),
      ),
      ...optional("releaseAt", Number.isFinite(releaseAt) ? releaseAt : undefined),
    };
  }

  /** Whether the next cycle starts a placeholder replacement for a bundle or one ahead of it. */
  mayReplace({ line }: Bundle): boolean {
    return (
      line !== null &&
      cached(this.replacements, line, () => tryEach(this.view, asksOf(line)) !== undefined)
    );
  }

  private findReason(bundle: Bundle, ask: MemberEntry, atGate?: Stop): Obstacle | undefined {
    const { view } = this;
    const course = isBackoffOver(view, bundle) ? "placement" : courseOf(bundle);
    if (course === "claim" && canMoveIn(view, ask)) return undefined;
    if (course === "takeover" && this.mayReplace(bundle)) return undefined;
    const confined = course === "takeover" ? findReplacementShortage(ask) : undefined;
    if (confined !== undefined) return describeStop(view, ask, confined);
    if (course !== "placement" && course !== "gang") return describeWait(view, bundle, ask, course);
    const stop =
      course === "placement"
        ? this.trySingle(ask)
        : isGated(bundle)
          ? atGate
          : this.tryGang(demandOf(bundle));
    if (stop === undefined) return undefined;
    const conditions = stop.at === "host" || stop.at === "reserved" ? termsOf(view, ask).key : "";
    const reasons = cached(this.reasons, stop, () => new Map<string, Obstacle>());
    return cached(reasons, `${bundle.key} ${conditions ?? ask.shape.arrival}`, () =>
      describeStop(view, ask, stop),
    );
  }

  private trySingle(ask: MemberEntry): Stop | undefined {
    const { key } = termsOf(this.view, ask);
    return this.tryOnce(demandOfAsk(ask), key === undefined ? undefined : placementKey(ask, key));
  }

  private tryGang(demand: Demand): Stop | undefined {
    return cached(this.stopsByGang, demand, () => {
      const { gangState, nominatedCount, stance, payer } = demand.app;
      const conditions =
        gangState?.live || nominatedCount > 0 || demand.asks.some(isConfined)
          ? undefined
          : conditionsKeyOf(this.view, demand);
      return this.tryOnce(
        demand,
        conditions === undefined
          ? undefined
          : `gang ${demand.key} ${stance} ${payer} ${conditions}`,
      );
    });
  }

  /** @param key  its equivalence class; undefined: it has none */
  private tryOnce(demand: Demand, key: string | undefined): Stop | undefined {
    const { view } = this;
    const run = (): Stop | undefined => {
      const outcome = demand.isGang ? tryDemand(view, demand) : tryAsk(view, demand.first);
      return isStop(outcome) ? outcome : undefined;
    };
    return key === undefined
      ? run()
      : cached(this.stopsByClass, `${reservationsKey(view, demand)} ${key}`, run);
  }
}

function isBackoffOver({ now }: View, bundle: Bundle): boolean {
  return courseOf(bundle) === "paused" && (bundle.app.life.pausedUntil ?? 0) <= now;
}
