import { must } from "../../../base/fail.js";
import type { Demand } from "../../../index/asks/demand.js";
import type { Domain, MemberEntry, NodeEntry } from "../../../index/entries.js";
import { freeOn } from "../../../index/nodes/capacity.js";
import { byNodeID, isOpen } from "../../../index/nodes/node-index.js";
import {
  type KeyedSum,
  maxSlotsPerNode,
  slotsIn,
  slotsOn,
} from "../../../index/nodes/node-pool.js";
import { isAwaited } from "../../../index/reservations/expected-ends.js";
import type { Survey } from "../../../ledger/view.js";
import { type Amounts, addTo, amountIn, type Sum } from "../../../model/resources/amounts.js";
import type { VictimCost } from "../../../policy/victim-order/unit-order.js";
import { allowedDomains, cohortOf } from "../../planner/cohort.js";
import type { Lead } from "./node-offers.js";
import { comparedNodes, maxSmallCluster, maxUselessNodes } from "./tuning.js";
import type { VictimSet } from "./victim-set.js";

// Upper bounds by counting: a node or domain that would be too small even without all of its
// candidates needs no search.

/** How many members of a size a node would hold if all of its candidates were evicted. */
export function potentialOn(victims: VictimSet, node: NodeEntry, size: Sum): number {
  if (!isOpen(node)) return 0;
  let freed: Amounts | undefined;
  for (const member of node.members) {
    if (!victims.isCandidate(member) && !isDeferred(victims, member, node)) continue;
    freed ??= [];
    addTo(freed, member.size);
  }
  return slotsIn((type) => freeOn(node, type) + (freed?.[type] ?? 0), size);
}

/** Whether a member is being released, which the transaction does not show on its node yet. */
export function isDeferred(
  { transaction, view }: VictimSet,
  member: MemberEntry,
  node: NodeEntry,
): boolean {
  return isAwaited(member, view.now) && transaction.deferred?.has(node) === true;
}

/**
 * The nodes on which evictions could make space for a size, by their cheapest candidate. Usually
 * the first few will do. Where they do not, a survey saves visiting the others one by one.
 */
export function* promisingNodes(victims: VictimSet, size: KeyedSum): Generator<Lead> {
  const seen = new Set<NodeEntry | null>([null]);
  // The order of candidates leaves out the number of victims.
  const floorOf = (member: MemberEntry): VictimCost | undefined =>
    victims.rules.minimizesCount ? undefined : victims.unitOf(member)?.cost;
  let misses = 0;
  for (const member of victims.candidates(({ node }) => !seen.has(node))) {
    const { node } = member;
    seen.add(node);
    if (node !== null && potentialOn(victims, node, size) > 0)
      yield { node, floor: floorOf(member) };
    else if (++misses === maxUselessNodes) break;
  }
  if (misses < maxUselessNodes) return;
  const { slots, nodes } = surveyPotential(victims, size);
  if (nodes.length <= comparedNodes)
    return yield* nodes
      .filter((node) => !seen.has(node))
      .sort(byNodeID)
      .map((node) => ({ node }));
  const isNew = (member: MemberEntry, ordinal: number): boolean =>
    slots[ordinal] !== 0 && !seen.has(member.node);
  for (const member of victims.candidates(isNew)) {
    const { node } = member;
    seen.add(node);
    if (node !== null) yield { node, floor: floorOf(member) };
  }
}

/**
 * `potentialOn` for all nodes that have candidates, by ordinal. It reads only the victim queues,
 * and leaves out the sizes that the rules refuse.
 */
export function surveyPotential(victims: VictimSet, size: KeyedSum): Survey {
  const known = findSurvey(victims, size);
  if (known !== undefined) return known;
  const survey = countPotential(victims, size);
  const surveys = victims.isUntouched ? victims.view.shared?.surveys : undefined;
  const byVictims = surveys?.get(size.key) ?? new Map<string, Survey>();
  surveys?.set(size.key, byVictims.set(victims.likely.key, survey));
  return survey;
}

/**
 * Whether a survey shows that a demand cannot fit. On a large cluster most searches are cheaper
 * than a survey, so one is made only after an earlier preemptor has needed one and failed.
 */
export function isRuledOutBySurvey(victims: VictimSet, demand: Demand): boolean {
  const { size, count } = must(demand.bounds[0], "a demand has a bound");
  const { partition, nodes } = victims.transaction;
  const mayFail = victims.isUntouched && (victims.view.shared?.surveys.size ?? 0) > 0;
  if (partition.allocationCount > maxSmallCluster && !mayFail) return false;
  const survey = surveyPotential(victims, size);
  // Nodes without candidates are not surveyed, but their releases count.
  victims.transaction.deferred?.applyOnBestNodes();
  const domains = allowedDomains(partition, cohortOf(demand), nodes.everywhere);
  const gains = new Map<Domain, number>();
  for (const node of survey.nodes) {
    const gain = (survey.slots[node.ordinal] ?? 0) - slotsOn(node, size);
    nodes.everywhere.visitAround(node, (domain) =>
      gains.set(domain, (gains.get(domain) ?? 0) + gain),
    );
  }
  return domains.every(
    (domain) => nodes.countSlots(size, domain) + (gains.get(domain) ?? 0) < count,
  );
}

function findSurvey(victims: VictimSet, { key }: KeyedSum): Survey | undefined {
  const byVictims = victims.isUntouched ? victims.view.shared?.surveys.get(key) : undefined;
  return byVictims?.get(victims.likely.key);
}

/** It reads only flat arrays, because visiting thousands of nodes would miss the CPU's caches. */
function countPotential(victims: VictimSet, { types, amounts }: Sum): Survey {
  const { nodes: pool, deferred } = victims.transaction;
  const { nodes } = pool.everywhere;
  const slots = new Float64Array(nodes.length);
  const touched: number[] = [];
  // Until the slots are known, `slots` has the row of a node in `freed`, counted from 1.
  const freed: number[] = [];
  const free = (ordinal: number, size: Sum): void => {
    if (slots[ordinal] === 0) {
      slots[ordinal] = touched.push(ordinal);
      for (const _ of types) freed.push(0);
    }
    for (let i = 0, at = ((slots[ordinal] ?? 1) - 1) * types.length; i < types.length; i++, at++)
      freed[at] = (freed[at] ?? 0) + amountIn(size, types[i] ?? 0);
  };
  for (const leaf of victims.rules.leaves.keys())
    for (const { ordinal, size } of victims.likely.listIn(leaf)) free(ordinal, size);
  for (const node of deferred?.listNodes() ?? []) {
    for (const member of slots[node.ordinal] === 0 ? [] : node.members)
      if (isDeferred(victims, member, node)) free(node.ordinal, member.size);
  }
  const columns = types.map((type) => pool.freeAmounts(type));
  const useful: NodeEntry[] = [];
  touched.forEach((ordinal, row) => {
    let count = maxSlotsPerNode;
    for (let i = 0; i < types.length; i++) {
      const amount = (columns[i]?.[ordinal] ?? 0) + (freed[row * types.length + i] ?? 0);
      count = Math.min(count, Math.floor(amount / (amounts[i] ?? 1)));
    }
    slots[ordinal] = Math.max(0, count);
    if (count > 0) useful.push(must(nodes[ordinal], "an ordinal has a node"));
  });
  return { slots, nodes: useful };
}
