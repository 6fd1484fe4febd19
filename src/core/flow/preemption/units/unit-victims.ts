import { must } from "../../../base/fail.js";
import { totalOf } from "../../../index/asks/demand.js";
import type { MemberEntry, NodeEntry, PartitionEntry, QueueEntry } from "../../../index/entries.js";
import { fitsOn } from "../../../index/nodes/capacity.js";
import { headroomAt } from "../../../index/queues/headroom.js";
import { isAwaited } from "../../../index/reservations/expected-ends.js";
import { branchOf, excessOver } from "../../../ledger/entitlement/guarantees.js";
import { findFull } from "../../../ledger/shortages.js";
import { tentatively } from "../../../ledger/transaction.js";
import type { View } from "../../../ledger/view.js";
import type { NoEviction } from "../../../model/obstacle.js";
import { listOf } from "../../../model/resources/amounts.js";
import { freeingOn } from "../freeing-capacity.js";
import { chooseBehindFences } from "./fences.js";
import { findOffer } from "./node-offers.js";
import type { VictimRules } from "./victim-rules.js";
import { VictimSet } from "./victim-set.js";
import { checkEvictionLimits } from "./victim-unit.js";

/** The victim units that make space for an ask on its required node. */
export function unitsForRequiredNode(
  view: View,
  ask: MemberEntry,
  node: NodeEntry,
): readonly MemberEntry[] | NoEviction {
  const { app, shape, size } = ask;
  if (lacksHeadroom(ask)) return "no-help";
  const freeing = freeingOn(node, ask, (member) => isAwaited(member, view.now));
  const leaves = new Map([...node.members].map((member) => [member.app.queue, shape.priority]));
  return tentatively(app.partition, (transaction) => {
    transaction.charge(node.allocated, listOf(freeing), -1);
    const victims = new VictimSet(view, transaction, {
      leaves,
      preemptor: null,
      types: size.types,
      ruleFor: () => "required-node",
    });
    const fits = (): boolean => fitsOn(node, size);
    const search = (): boolean => {
      const offer = findOffer(victims, node, size, fits);
      for (const unit of offer?.units ?? []) victims.evict(unit);
      victims.spareUnneeded(fits);
      return offer !== undefined;
    };
    if (!search()) return victims.isAnyTooYoung ? "later" : "short";
    chooseBehindFences(victims, search);
    const units = victims.chosen();
    const when = checkEvictionLimits(view, units, shape.arrival);
    return when === "now" ? units.flatMap(({ members }) => members) : when;
  });
}

/**
 * The victim units that bring a queue back to its maximum, as far as the eviction limits allow now.
 */
export function unitsForQuota(
  view: View,
  partition: PartitionEntry,
  queue: QueueEntry,
): { readonly victims: readonly MemberEntry[]; readonly isPostponed: boolean } {
  const isOver = (type: number): boolean =>
    headroomAt(queue, type) + (queue.nominated[type] ?? 0) + (queue.preempting[type] ?? 0) < 0;
  const types = listOf(queue.allocated).types.filter(isOver);
  const leaves = new Map(leavesBelow(queue).map((leaf) => [leaf, Number.POSITIVE_INFINITY]));
  const ruleFor: VictimRules["ruleFor"] = ({ app: { queue: leaf }, size }) =>
    size.types.some(
      (type) => isOver(type) && branchOf(leaf, queue).every((each) => excessOver(each, type) > 0),
    )
      ? "quota"
      : undefined;
  return tentatively(partition, (transaction) => {
    const victims = new VictimSet(view, transaction, { leaves, preemptor: null, types, ruleFor });
    const search = (): boolean => {
      for (const member of victims.candidates())
        victims.evict(must(victims.unitOf(member), "a candidate has a unit"));
      victims.spareUnneeded(({ size }) => !size.types.some(isOver));
      return !types.some(isOver);
    };
    search();
    chooseBehindFences(victims, search);
    const all = victims.chosen();
    let count = all.length;
    while (count > 0 && checkEvictionLimits(view, all.slice(0, count)) !== "now") count -= 1;
    const isPostponed = count < all.length || (victims.isAnyTooYoung && types.some(isOver));
    return { victims: all.slice(0, count).flatMap(({ members }) => members), isPostponed };
  });
}

/**
 * Whether a quota is too small for a required-node ask, together with the other such asks that wait
 * for their victims. Those have set no quota aside, but will use some first.
 */
function lacksHeadroom(ask: MemberEntry): boolean {
  const { scopes, partition } = ask.app;
  return scopes.some((scope) => {
    if (scope.isCluster || scope.max === null) return false;
    const ahead = [...partition.preemptionQueue.nominees].filter(
      (other) =>
        other !== ask && other.claim?.kind === "preemption" && other.app.scopes.includes(scope),
    );
    return findFull([scope], totalOf([ask, ...ahead])) !== undefined;
  });
}

function leavesBelow(queue: QueueEntry): QueueEntry[] {
  return queue.settings.kind === "leaf" ? [queue] : queue.children.flatMap(leavesBelow);
}
