import type {
  ApplicationEntry,
  MemberEntry,
  NodeEntry,
  PartitionEntry,
  QueueEntry,
} from "../../index/entries.js";
import { usesGangPreemption } from "../../index/preemption/preemptor-rules.js";
import { evictableNow } from "../../ledger/evictions.js";
import { findShortageFor } from "../../ledger/shortages.js";
import { tentatively } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import type { NoEviction } from "../../model/obstacle.js";
import { nodeFilterOf } from "../member/node-filter.js";
import type { Eviction, NoVictims, QuotaEviction } from "./eviction.js";
import { unitsForAsk, unitsForSet } from "./units/preemptor-set.js";
import { unitsForQuota, unitsForRequiredNode } from "./units/unit-victims.js";
import type { Nomination } from "./units/victim-search.js";
import { type FindShortfall, victimsForAsk } from "./yunikorn/plan-preemption.js";
import { excessOf, planForQuota } from "./yunikorn/plan-quota.js";
import { victimsForRequiredNode } from "./yunikorn/required-node.js";

type Search = (
  view: View,
  ask: MemberEntry,
  findShortfall: FindShortfall,
) => Eviction | Nomination | NoVictims;

/** One way to choose victims. No search changes anything. */
export interface PreemptionStrategy {
  /** Finds the victims for one ask, or for the gang minimum that it belongs to. */
  readonly forAsk: Search;
  /** For the first ask of a preemptor set, or another ask of that set. */
  readonly forSet: Search;
  /** Finds the victims on the one node that an ask requires, such as a DaemonSet's pod. */
  forRequiredNode(
    view: View,
    ask: MemberEntry,
    node: NodeEntry,
  ): readonly MemberEntry[] | NoEviction;
  /**
   * Finds the victims that bring a queue back to its maximum. Apply each eviction before reading
   * the next, so that it counts against the eviction limits.
   */
  forQuota(view: View, partition: PartitionEntry, queue: QueueEntry): Iterable<QuotaEviction>;
}

/** Evicts tasks, surplus members and whole gangs, for a whole demand. */
const byUnits: PreemptionStrategy = {
  forAsk: unitsForAsk,
  forSet: unitsForSet,
  forRequiredNode: unitsForRequiredNode,
  forQuota(view, partition, queue) {
    const found = unitsForQuota(view, partition, queue);
    return [{ ...found, amount: excessOf(queue), ready: found.victims }];
  },
};

/** Evicts single allocations for one ask on one node, as Apache YuniKorn does. */
const byAllocations: PreemptionStrategy = {
  forAsk: victimsForAsk,
  forSet: victimsForAsk,
  forRequiredNode: victimsForRequiredNode,
  *forQuota(view, _, queue) {
    for (const { leaf, amount, victims } of planForQuota(queue)) {
      const ready = evictableNow(view, leaf, victims);
      yield { amount, victims, ready, isPostponed: ready.length < victims.length };
    }
  },
};

/** The strategy of an application, or of a partition for required nodes and quotas. */
export function strategyFor(subject: ApplicationEntry | PartitionEntry): PreemptionStrategy {
  return usesGangPreemption(subject) ? byUnits : byAllocations;
}

/** Plans the preemption for a required-node ask on its reserved node. */
export function planRequiredNodeEviction(view: View, ask: MemberEntry): Eviction | NoEviction {
  const node = ask.claim?.node ?? null;
  if (node === null || findShortageFor(ask) !== undefined) return "no-help";
  // Earlier preemptors start there first, and may take its host port.
  const refusal = tentatively(ask.app.partition, (transaction) => {
    for (const other of usesGangPreemption(ask.app.partition) ? node.claims : [])
      if (other !== ask && other.claim?.kind === "preemption") transaction.allocate(other, node);
    return nodeFilterOf(view, ask).refuse(node);
  });
  if (refusal !== undefined) return "no-help";
  const victims = strategyFor(ask.app.partition).forRequiredNode(view, ask, node);
  return typeof victims === "string" ? victims : { ask, node, victims };
}
