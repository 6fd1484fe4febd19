import type { Demand } from "../../../index/asks/demand.js";
import type { MemberEntry, NodeEntry, QuotaScope } from "../../../index/entries.js";
import { freeOn } from "../../../index/nodes/capacity.js";
import { isOpen } from "../../../index/nodes/node-index.js";
import { type KeyedSum, slotsIn } from "../../../index/nodes/node-pool.js";
import { headroomAt } from "../../../index/queues/headroom.js";
import {
  type Amounts,
  addTo,
  amountIn,
  newAmounts,
  type Sum,
} from "../../../model/resources/amounts.js";
import type { VictimCost } from "../../../policy/victim-order/unit-order.js";
import { surveyPotential } from "../shortcuts/survey.js";
import type { Lead } from "./node-offers.js";
import { comparedNodes, maxUselessNodes } from "./tuning.js";
import type { VictimSet } from "./victim-set.js";

// Upper bounds by counting: a quota, node or domain that would be too small even without all of its
// candidates needs no search.

/**
 * Whether evicting all candidates could free every quota and limit that a demand lacks. For
 * example, no other user's job frees a user's limit.
 */
export function mayFreeQuotas(victims: VictimSet, { app, total }: Demand): boolean {
  const mayFree = (scope: QuotaScope, type: number): boolean => {
    let lacking = amountIn(total, type) - headroomAt(scope, type);
    for (const leaf of lacking > 0 ? victims.rules.leaves.keys() : []) {
      if (!`${leaf.path}.`.startsWith(`${scope.path}.`)) continue;
      for (const { member, size } of victims.listOf(leaf).victims) {
        if (!member.app.scopes.includes(scope) || !victims.isCandidate(member)) continue;
        lacking -= amountIn(size, type);
        if (lacking <= 0) return true;
      }
    }
    return lacking <= 0;
  };
  return app.scopes.every(
    (scope) => scope.isCluster || !scope.max || total.types.every((type) => mayFree(scope, type)),
  );
}

/** How many members of a size a node would hold if all of its candidates were evicted. */
export function potentialOn(victims: VictimSet, node: NodeEntry, size: Sum): number {
  if (!isOpen(node)) return 0;
  let freed: Amounts | undefined;
  for (const member of node.members) {
    if (!victims.isCandidate(member) && !victims.isDeferred(member, node)) continue;
    freed ??= newAmounts();
    addTo(freed, member.size);
  }
  return slotsIn((type) => freeOn(node, type) + (freed?.[type] ?? 0), size);
}

/** The nodes on which evictions could make space for a size, by their cheapest candidate. */
export function* promisingNodes(victims: VictimSet, size: KeyedSum): Generator<Lead> {
  const seen = new Set<NodeEntry | null>([null]);
  // The order of candidates leaves out the number of victims.
  const floorOf = (member: MemberEntry): VictimCost | undefined =>
    victims.rules.minimizesCount ? undefined : victims.unitOf(member)?.cost;
  // A search that starts from a given victim has already paid for a part of its nodes.
  for (const { node } of victims.chosen()[0]?.members ?? []) {
    if (node !== null && !seen.has(node)) yield { node };
    seen.add(node);
  }
  let misses = 0;
  for (const member of victims.candidates(({ node }) => !seen.has(node))) {
    const { node } = member;
    seen.add(node);
    if (node !== null && potentialOn(victims, node, size) > 0)
      yield { node, floor: floorOf(member) };
    else if (++misses === maxUselessNodes) break;
  }
  if (misses < maxUselessNodes) return;
  const { slots, ordinals } = surveyPotential(victims, size);
  if (ordinals.length <= comparedNodes) {
    const { nodes } = victims.transaction.nodes.everywhere;
    for (const ordinal of [...ordinals].sort((a, b) => a - b)) {
      const node = nodes[ordinal];
      if (node !== undefined && !seen.has(node)) yield { node };
    }
    return;
  }
  const isNew = (member: MemberEntry, ordinal: number): boolean =>
    slots[ordinal] !== 0 && !seen.has(member.node);
  for (const member of victims.candidates(isNew)) {
    const { node } = member;
    seen.add(node);
    if (node !== null) yield { node, floor: floorOf(member) };
  }
}
