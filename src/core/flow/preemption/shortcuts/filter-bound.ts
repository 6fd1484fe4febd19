// Counting cannot see that anti-affinity, a host port or a shared device keeps a demand off a node,
// but the planner can. If it fails with all candidates gone, it fails for every subset of them too,
// unless the demand needs one of them as a neighbour. A filter declares that with its requeue hint;
// for one that does not, it shows as a node that is accepted again once the candidates are back.

import type { Demand } from "../../../index/asks/demand.js";
import type { MemberEntry, NodeEntry } from "../../../index/entries.js";
import type { View } from "../../../ledger/view.js";
import { nodeFilterOf } from "../../member/node-filter.js";
import { Packing } from "../../planner/packing.js";
import { dependsOnNeighbours, isPlan, planPlacement } from "../../planner/plan.js";
import type { VictimSet } from "../units/victim-set.js";

interface Refusal {
  readonly ask: MemberEntry;
  readonly nodes: readonly NodeEntry[];
}

/**
 * Plans a demand while the transaction has removed the candidates `gone`.
 *
 * @returns those of their nodes that are refused now; undefined: the demand may fit
 */
export function findRefusals(
  { view, transaction }: VictimSet,
  demand: Demand,
  gone: readonly MemberEntry[],
): Refusal[] | undefined {
  if (!view.shortcuts.filterBound || !dependsOnNeighbours(view, demand)) return undefined;
  const asks = new Packing(view, transaction).shapesOf(demand.asks).map(({ first }) => first);
  if (asks.some((ask) => gone.some(nodeFilterOf(view, ask).requeueHint))) return undefined;
  const plan = planPlacement(view, transaction, demand);
  if (isPlan(plan) || (plan.at !== "nodes" && plan.isExhausted === true)) return undefined;
  const nodes = [...new Set(gone.flatMap(({ node }) => node ?? []))];
  return asks.map((ask) => {
    const { refuse } = nodeFilterOf(view, ask);
    return { ask, nodes: nodes.filter((node) => refuse(node) !== undefined) };
  });
}

/** Whether the return of the candidates has made none of the refused nodes acceptable. */
export function areStillRefused(view: View, refusals: readonly Refusal[]): boolean {
  return refusals.every(({ ask, nodes }) => {
    const { refuse } = nodeFilterOf(view, ask);
    return nodes.every((node) => refuse(node) !== undefined);
  });
}
