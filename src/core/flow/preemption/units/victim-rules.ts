import type { Preemption } from "../../../contract/response.js";
import type { Demand } from "../../../index/asks/demand.js";
import type { ApplicationEntry, QueueEntry } from "../../../index/entries.js";
import { queuesUp } from "../../../index/queues/find-up.js";
import { findFairShareRule } from "../../../ledger/entitlement/fair-share.js";
import { branchOf, excessOver } from "../../../ledger/entitlement/guarantees.js";
import type { View } from "../../../ledger/view.js";
import { acceleratorTypes } from "../../../model/partition/default-node-sort.js";
import { amountIn, isEmpty, type Sum } from "../../../model/resources/amounts.js";
import { victimQueuesFrom } from "../victim-queues.js";

/** Which allocations one preemption may take. Answers follow the open transaction. */
export interface VictimRules {
  /** The leaves that may lose allocations, each with the highest priority that it may lose. */
  readonly leaves: ReadonlyMap<QueueEntry, number>;
  /** Null: no application is entitled to the capacity. */
  readonly preemptor: ApplicationEntry | null;
  /** The resource types by which queues are compared with their guarantees. */
  readonly types: readonly number[];
  /** Whether the fewest victims are wanted rather than the cheapest, to meet an eviction limit. */
  readonly minimizesCount?: boolean;
  /** The rule by which a leaf may lose `size` now; undefined: it may not. */
  readonly ruleFor: (leaf: QueueEntry, size: Sum) => Preemption["rule"] | undefined;
}

/** What a demand may preempt; undefined: it is entitled to nothing. Source: B-12, B-14, B-15. */
export function victimRulesFor(
  { names }: View,
  demand: Demand,
  guarantor: QueueEntry | undefined,
): VictimRules | undefined {
  const {
    app,
    asks,
    total: { types },
  } = demand;
  const { queue: ownLeaf } = app;
  const { preemptsWithinQueue, preemptionPolicy } = ownLeaf.settings;
  const fairShare = findFairShareRule(demand);
  if (guarantor === undefined && fairShare === undefined && !preemptsWithinQueue) return undefined;
  const priority = asks.reduce(
    (lowest, { shape }) => Math.min(lowest, shape.priority),
    demand.priority,
  );
  const isAccelerator = (type: number): boolean => acceleratorTypes.includes(names.nameOf(type));
  const accelerators = types.filter(isAccelerator);
  const owned = accelerators.filter((type) => guarantor?.guaranteed?.[type] !== undefined);
  // A guarantee of only CPU and memory does not protect accelerators from their owner.
  const borrowsAccelerators = ({ guaranteed }: QueueEntry, size: Sum): boolean =>
    owned.some((type) => size === nothing || size.types.includes(type)) &&
    !guaranteed?.some((amount, type) => amount !== undefined && isAccelerator(type));
  // Nor does it reclaim them from their owner, which would preempt back.
  const keepsAccelerators = (queue: QueueEntry, size: Sum): boolean =>
    owned.length > 0 ||
    accelerators.every(
      (type) =>
        queue.guaranteed?.[type] === undefined ||
        amountIn(size, type) <= Math.max(0, excessOver(queue, type)),
    );
  const ruleFor: VictimRules["ruleFor"] = (leaf, size) => {
    if (leaf === ownLeaf) return "priority";
    const reclaims = guarantor !== undefined && !queuesUp(leaf).includes(guarantor);
    const branch = branchOf(leaf, ownLeaf);
    const isReclaimable = (queue: QueueEntry): boolean =>
      (isBorrowing(queue, types, size) || borrowsAccelerators(queue, size)) &&
      keepsAccelerators(queue, size);
    if (reclaims) return branch.every(isReclaimable) ? "guarantee" : undefined;
    if (!branch.every((queue) => isBorrowing(queue, types, size))) return undefined;
    return fairShare?.(branch.at(-1) ?? leaf, size) ? "fair-share" : undefined;
  };
  const victimQueues = [...victimQueuesFrom(ownLeaf, priority)];
  const leaves = new Map(
    victimQueues.filter(
      ([leaf]) => !isEmpty(leaf.allocated) && ruleFor(leaf, nothing) !== undefined,
    ),
  );
  if (preemptsWithinQueue && preemptionPolicy !== "disabled") leaves.set(ownLeaf, priority - 1);
  return { leaves, preemptor: app, types: accelerators.length > 0 ? accelerators : types, ruleFor };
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
