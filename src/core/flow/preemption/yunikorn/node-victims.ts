import type { MemberEntry, NodeEntry } from "../../../index/entries.js";
import { couldHold, fitsOn, freeOn } from "../../../index/nodes/capacity.js";
import type { View } from "../../../ledger/view.js";
import { preemptionCostOf } from "../../../policy/victim-order/victim-order.js";
import type { Candidates } from "./candidates.js";
import type { GuaranteeRules } from "./guarantee-rules.js";
import { extendForHost, isHostConstrained } from "./host-victims.js";
import { type NodeVictims, neededVictims, relieves } from "./victims.js";

/** The number of nodes compared, so that the cost per ask does not grow with the cluster. */
const maxComparedNodes = 50;

/** The cheapest node to preempt on: by the victims' preemption cost, their number, then node id. */
export function findNodeVictims(
  view: View,
  rules: GuaranteeRules,
  candidates: Candidates,
): NodeVictims | undefined {
  const { ask } = rules;
  const isHostAsked = isHostConstrained(view, ask);
  const least = costOf(candidates.cheapest);
  let best: NodeVictims | undefined;
  let lowest = Number.POSITIVE_INFINITY;
  let compared = 0;
  for (const node of candidates.nodes) {
    const cleared = isOpenTo(ask, node) ? clear(rules, node, candidates, isHostAsked) : undefined;
    const target = isHostAsked && cleared ? extendForHost(view, ask, cleared) : cleared;
    if (target === undefined) continue;
    const cost = costOf(target.victims);
    if (cost < lowest) {
      best = target;
      lowest = cost;
    }
    compared += 1;
    if (lowest <= least || compared === maxComparedNodes) break;
  }
  return best;
}

/** The weight of preemption cost, which outweighs any number of victims. */
const costWeight = 2 ** 32;

function costOf(victims: readonly MemberEntry[]): number {
  const cost = victims.reduce((all, { shape }) => all | preemptionCostOf(shape), 0);
  return victims.length + costWeight * cost;
}

function isOpenTo(ask: MemberEntry, node: NodeEntry): boolean {
  if (!node.schedulable || !couldHold(node, ask.size)) return false;
  for (const other of node.claims) if (other !== ask) return false;
  return true;
}

/**
 * Selects victims on a node, in order, until the ask fits. Skips those larger than the remaining
 * guarantee of the ask's queue.
 */
function clear(
  rules: GuaranteeRules,
  node: NodeEntry,
  candidates: Candidates,
  wantsSpare: boolean,
): NodeVictims | undefined {
  const { ask, transaction } = rules;
  const fits = (): boolean => fitsOn(node, ask.size);
  if (fits()) return undefined;
  const checkpoint = transaction.checkpoint();
  const victims: MemberEntry[] = [];
  const others: MemberEntry[] = [];
  for (const candidate of candidates.on(node)) {
    if (fits() && !wantsSpare) break;
    const helps = relieves(candidate, ask, (type) => freeOn(node, type));
    if (helps && rules.transfer(candidate)) victims.push(candidate);
    else if (rules.mayEvict(candidate)) others.push(candidate);
  }
  const needed = fits() ? neededVictims(transaction, victims, fits) : undefined;
  transaction.rollback(checkpoint);
  if (needed === undefined) return undefined;
  const spared = victims.filter((victim) => !needed.includes(victim));
  return { node, victims: needed, spare: [...spared, ...others], isHostAccepted: false };
}
