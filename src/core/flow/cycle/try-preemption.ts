import {
  courseOf,
  findGangDemand,
  needsNodesAtOnce,
  usesGangPreemption,
} from "../../index/course.js";
import { type Demand, demandOfAsk } from "../../index/demand.js";
import type { MemberEntry, PartitionEntry } from "../../index/entries.js";
import { findStopped } from "../../index/find-up.js";
import { roomAt } from "../../index/scarcity.js";
import { findGangShortage } from "../../ledger/accounts.js";
import type { View } from "../../ledger/view.js";
import { inTurn } from "../preemption/in-turn.js";
import { type Nomination, planNomination } from "../preemption/plan-nomination.js";
import { type Eviction, type NoEviction, planPreemption } from "../preemption/plan-preemption.js";
import { planOnOnlyNode } from "../preemption/plan-required-node.js";
import type { Decision } from "./decision.js";
import { isStop } from "./stop.js";
import { tryAsk } from "./try-ask.js";

/**
 * The next preemption. This is the last stage, so it runs only if nothing can be placed. Asks
 * without victims retry later. Source: C-35, C-37, C-154.
 */
export function tryPreemption(view: View, partition: PartitionEntry): Decision | undefined {
  const { root, search } = partition;
  search.dateChange(view.now);
  const vain: MemberEntry[] = [];
  let isHopeful = false;
  for (const ask of inTurn(root, search.due(view.now))) {
    const eviction = findVictims(view, ask);
    if (typeof eviction === "string") {
      vain.push(ask);
      isHopeful ||= eviction === "later";
    } else if (vain.length === 0) {
      return "units" in eviction
        ? { kind: "nominate", nomination: eviction }
        : { kind: "preempt", eviction };
    } else break;
  }
  return vain.length === 0 ? undefined : { kind: "seekLater", asks: vain, isHopeful };
}

/** The victims for an ask, or the reason why there are none. */
export function findVictims(view: View, ask: MemberEntry): Eviction | Nomination | NoEviction {
  if (findStopped(ask.app.queue) !== undefined) return "no-help";
  if (ask.shape.requiredNode !== null) return planOnOnlyNode(view, ask);
  if (usesGangPreemption(ask.app)) {
    const demand = findPreemptingDemand(ask);
    return demand === undefined ? "no-help" : planNomination(view, demand);
  }
  if (!isFree(ask) || !isWithinLimits(ask)) return "no-help";
  const stop = tryAsk(view, ask);
  if (!isStop(stop)) return "no-help";
  if (stop.at === "account") {
    const isFull = typeof stop.what === "number";
    return isFull ? planPreemption(view, ask, { nodesTried: false }) : "no-help";
  }
  const nodesTried = stop.at === "nodes" || stop.at === "host";
  return nodesTried ? planPreemption(view, ask, { nodesTried }) : "no-help";
}

/**
 * Whether an ask waits only for resources. A gang's first placeholder may preempt once the start
 * gate would admit it. Source: C-221, C-223.
 */
function isFree({ app, shape }: MemberEntry): boolean {
  const { placeholder, taskGroupName: group } = shape;
  const course = courseOf({ app, placeholder, group, standing: "fresh" });
  // Backoff does not prevent reclaiming a guarantee.
  if (course !== "gang") return course === "placement" || course === "paused";
  return app.partition.choices.startGate === "quota" && findGangShortage(app) === undefined;
}

/** An ask that exceeds its user or group limit does not preempt. Source: C-33. */
function isWithinLimits({ app, size }: MemberEntry): boolean {
  return app.accounts.every(
    (account) =>
      account.kind === "queue" ||
      size.types.every((type, i) => (size.amounts[i] ?? 0) <= roomAt(account, type)),
  );
}

/** The whole minimum of an ask's gang, or the ask alone. Source: B-12. */
function findPreemptingDemand(ask: MemberEntry): Demand | undefined {
  const gang = findGangDemand(ask.app);
  if (gang === undefined || !needsNodesAtOnce(gang))
    return isFree(ask) ? demandOfAsk(ask) : undefined;
  return gang.asks.some(({ claim }) => claim === null) ? gang : undefined;
}
