import type { Preemption } from "../../../contract/response.js";
import type { Demand } from "../../../index/asks/demand.js";
import type { ApplicationEntry, QueueEntry } from "../../../index/entries.js";
import { queuesUp } from "../../../index/queues/find-up.js";
import { findFairShareRule } from "../../../ledger/fair-share-reclaim.js";
import { branchOf, findGuarantor } from "../../../ledger/guarantees.js";
import { isEmpty, type Sum } from "../../../model/resources/amounts.js";
import { victimQueuesFrom } from "../victim-queues.js";

/** Which allocations one preemption may take. Answers follow the open transaction. */
export interface VictimRules {
  /** The leaves that may lose allocations, each with the highest priority that it may lose. */
  readonly leaves: ReadonlyMap<QueueEntry, number>;
  /** Null: no application is entitled to the capacity. */
  readonly preemptor: ApplicationEntry | null;
  /** The resource types that are wanted. */
  readonly types: readonly number[];
  /** The rule by which a leaf may lose `size` now; undefined: it may not. */
  readonly ruleFor: (leaf: QueueEntry, size: Sum) => Preemption["rule"] | undefined;
}

/** What a demand may preempt; undefined: it is entitled to nothing. Source: B-12, B-14, B-15. */
export function victimRulesFor(demand: Demand): VictimRules | undefined {
  const {
    app,
    asks,
    total: { types },
  } = demand;
  const { queue: ownLeaf } = app;
  const guarantor = findGuarantor(demand);
  const { preemptsWithinQueue, preemptionPolicy } = ownLeaf.settings;
  const fairShare = findFairShareRule(demand);
  if (guarantor === undefined && fairShare === undefined && !preemptsWithinQueue) return undefined;
  const priority = asks.reduce(
    (lowest, { shape }) => Math.min(lowest, shape.priority),
    demand.priority,
  );
  const ruleFor: VictimRules["ruleFor"] = (leaf, size) => {
    if (leaf === ownLeaf) return "priority";
    const reclaims = guarantor !== undefined && !queuesUp(leaf).includes(guarantor);
    const branch = branchOf(leaf, ownLeaf);
    if (!branch.every((queue) => isBorrowing(queue, types, size))) return undefined;
    if (reclaims) return "guarantee";
    return fairShare?.(branch.at(-1) ?? leaf, size) ? "fair-share" : undefined;
  };
  const victimQueues = [...victimQueuesFrom(ownLeaf, priority)];
  const leaves = new Map(
    victimQueues.filter(
      ([leaf]) => !isEmpty(leaf.allocated) && ruleFor(leaf, nothing) !== undefined,
    ),
  );
  if (preemptsWithinQueue && preemptionPolicy !== "disabled") leaves.set(ownLeaf, priority - 1);
  return { leaves, preemptor: app, types, ruleFor };
}

const nothing: Sum = { types: [], amounts: [] };

/**
 * Whether a queue is above its guarantee in a wanted type or, if none is named, in the victim's.
 */
function isBorrowing(queue: QueueEntry, wanted: readonly number[], victim: Sum): boolean {
  const { guaranteed } = queue;
  if (guaranteed === null) return true;
  const isNamed = (type: number): boolean => guaranteed[type] !== undefined;
  const named = (wanted.some(isNamed) ? wanted : victim.types).filter(isNamed);
  return named.length === 0 || named.some((type) => excessOver(queue, type) > 0);
}

/** How much of a type a queue holds above its guarantee, not counting what it is releasing. */
export function excessOver(
  { allocated, preempting, guaranteed }: QueueEntry,
  type: number,
): number {
  return (allocated[type] ?? 0) - (preempting[type] ?? 0) - (guaranteed?.[type] ?? 0);
}
