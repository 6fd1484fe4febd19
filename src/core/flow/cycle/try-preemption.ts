import { type Demand, demandOfAsk } from "../../index/asks/demand.js";
import {
  eligibilityOf,
  findGangDemand,
  needsNodesAtOnce,
  usesGangPreemption,
} from "../../index/asks/eligibility.js";
import type { MemberEntry, PartitionEntry } from "../../index/entries.js";
import { findStopped } from "../../index/queues/find-up.js";
import { headroomAt } from "../../index/queues/headroom.js";
import { findGangShortage } from "../../ledger/shortages.js";
import type { View } from "../../ledger/view.js";
import type { Eviction, NoEviction } from "../preemption/eviction.js";
import { type Nomination, planNomination } from "../preemption/gang/plan-nomination.js";
import { planPreemption } from "../preemption/per-ask/plan-preemption.js";
import { planRequiredNodeEviction } from "../preemption/plan-required-node.js";
import { inSchedulingOrder } from "../preemption/scheduling-order.js";
import type { Decision } from "./decision.js";
import { isFailure } from "./failure.js";
import { tryAsk } from "./try-ask.js";

/**
 * The next preemption. This is the last stage, so it runs only if nothing can be placed. Asks
 * without victims retry later. Source: C-35, C-37, C-154.
 */
export function tryPreemption(view: View, partition: PartitionEntry): Decision | undefined {
  const { root, preemptionQueue } = partition;
  preemptionQueue.recordChange(view.now);
  const failed: MemberEntry[] = [];
  let retriesUnprompted = false;
  for (const ask of inSchedulingOrder(root, preemptionQueue.due(view.now))) {
    const eviction = findVictims(view, ask);
    if (typeof eviction === "string") {
      failed.push(ask);
      retriesUnprompted ||= eviction === "later";
    } else if (failed.length === 0) {
      return "units" in eviction
        ? { kind: "nominate", nomination: eviction }
        : { kind: "preempt", eviction };
    } else break;
  }
  return failed.length === 0
    ? undefined
    : { kind: "postponeSearch", asks: failed, retriesUnprompted };
}

/** The victims for an ask, or the reason why there are none. */
export function findVictims(view: View, ask: MemberEntry): Eviction | Nomination | NoEviction {
  if (findStopped(ask.app.queue) !== undefined) return "no-help";
  if (ask.shape.requiredNode !== null) return planRequiredNodeEviction(view, ask);
  if (usesGangPreemption(ask.app)) {
    const demand = findPreemptingDemand(ask);
    return demand === undefined ? "no-help" : planNomination(view, demand);
  }
  if (!isFree(ask) || !isWithinLimits(ask)) return "no-help";
  const failure = tryAsk(view, ask);
  if (!isFailure(failure)) return "no-help";
  if (failure.at === "quota") {
    const isFull = typeof failure.resource === "number";
    return isFull ? planPreemption(view, ask, { nodesTried: false }) : "no-help";
  }
  const nodesTried = failure.at === "nodes" || failure.at === "host";
  return nodesTried ? planPreemption(view, ask, { nodesTried }) : "no-help";
}

/**
 * Whether an ask waits only for resources. A gang's first placeholder may preempt once the start
 * gate would admit it. Source: C-221, C-223.
 */
function isFree({ app, shape }: MemberEntry): boolean {
  const { placeholder, taskGroupName: group } = shape;
  const eligibility = eligibilityOf({ app, placeholder, group, reservationStatus: "fresh" });
  // Backoff does not prevent reclaiming a guarantee.
  if (eligibility !== "gang") return eligibility === "placement" || eligibility === "paused";
  return app.partition.choices.startGate === "quota" && findGangShortage(app) === undefined;
}

/** An ask that exceeds its user or group limit does not preempt. Source: C-33. */
function isWithinLimits({ app, size }: MemberEntry): boolean {
  return app.scopes.every(
    (scope) =>
      scope.kind === "queue" ||
      size.types.every((type, i) => (size.amounts[i] ?? 0) <= headroomAt(scope, type)),
  );
}

/** The whole minimum of an ask's gang, or the ask alone. Source: B-12. */
function findPreemptingDemand(ask: MemberEntry): Demand | undefined {
  const gang = findGangDemand(ask.app);
  if (gang === undefined || !needsNodesAtOnce(gang))
    return isFree(ask) ? demandOfAsk(ask) : undefined;
  return gang.asks.some(({ claim }) => claim === null) ? gang : undefined;
}
