import { type Demand, demandOfAsk } from "../../index/asks/demand.js";
import {
  eligibilityOf,
  findGangDemand,
  needsNodesAtOnce,
  usesGangPreemption,
} from "../../index/asks/eligibility.js";
import type { MemberEntry, PartitionEntry } from "../../index/entries.js";
import { DuePreemptors } from "../../index/preemption/due-preemptors.js";
import { entitledAt } from "../../index/preemption/preemptor-rules.js";
import { findStopped } from "../../index/queues/find-up.js";
import { headroomAt } from "../../index/queues/headroom.js";
import { findGangShortage } from "../../ledger/shortages.js";
import type { View } from "../../ledger/view.js";
import { hasHostFilter, nodeFilterOf } from "../member/node-filter.js";
import type { Eviction, NoEviction } from "../preemption/eviction.js";
import { planNomination } from "../preemption/gang/plan-nomination.js";
import type { Nomination } from "../preemption/gang/victim-search.js";
import { planPreemption } from "../preemption/per-ask/plan-preemption.js";
import { planRequiredNodeEviction } from "../preemption/plan-required-node.js";
import type { Decision } from "./decision.js";
import { isFailure } from "./failure.js";
import { tryAsk } from "./try-ask.js";

/**
 * The next preemption. This is the last stage, so it runs only if nothing can be placed. Asks
 * without victims retry later. Source: C-35, C-37, C-154.
 */
export function tryPreemption(view: View, partition: PartitionEntry): Decision | undefined {
  const { preemptionQueue } = partition;
  preemptionQueue.recordChange(view.now);
  if (!preemptionQueue.hasDue(view.now)) return undefined;
  if (view.duePreemptors?.partition !== partition)
    view.duePreemptors = new DuePreemptors(partition, view.now);
  const failed: MemberEntry[] = [];
  let retriesUnprompted = false;
  for (const ask of view.duePreemptors.inOrder()) {
    const eviction = findVictimsInSet(view, ask);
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

/** How many asks of a preemptor set are read, and how many different node filters are tried. */
const maxComparedAsks = 256;
const maxFilters = 8;

/** The asks of a preemptor set are equal, but the host may allow them different nodes. */
function findVictimsInSet(view: View, first: MemberEntry): Eviction | Nomination | NoEviction {
  const outcome = findVictims(view, first);
  const { app, preemptorSet } = first;
  if (outcome !== "short" && outcome !== "no-help") return outcome;
  if (!hasHostFilter(view) || !usesGangPreemption(app) || findGangDemand(app) !== undefined)
    return outcome;
  const tried = new Set<string | MemberEntry>();
  let compared = 0;
  for (const ask of preemptorSet?.asks ?? []) {
    if (++compared > maxComparedAsks || tried.size === maxFilters) break;
    const filter = nodeFilterOf(view, ask).key ?? ask;
    if (tried.has(filter)) continue;
    tried.add(filter);
    if (ask === first) continue;
    const other = entitledAt(ask) > view.now ? "later" : findVictims(view, ask);
    if (typeof other !== "string" || other === "later") return other;
  }
  return outcome;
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
