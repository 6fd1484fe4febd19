import type { MemberEntry, NodeEntry } from "../../../index/entries.js";
import { couldHold } from "../../../index/nodes/capacity.js";
import type { View } from "../../../ledger/view.js";
import { preemptionCostOf } from "../../../policy/victim-order/victim-order.js";
import type { Candidates } from "./candidates.js";
import { extendForHost, isHostConstrained } from "./host-victims.js";
import { Lack, withoutSpare } from "./lack.js";
import { Promises } from "./promises.js";

/** A node and the victims whose eviction lets an ask fit there. */
export interface NodeVictims {
  readonly node: NodeEntry;
  readonly victims: readonly MemberEntry[];
  /** Further candidates, in case the host needs more. Source: C-170. */
  readonly spare: readonly MemberEntry[];
  /** The host accepts the ask there without exactly these victims. */
  readonly isHostAccepted: boolean;
}

/** The number of nodes compared, so that the cost per ask does not grow with the cluster. */
const maxComparedNodes = 50;

/**
 * The cheapest node to preempt on: by the victims' preemption cost, their number, then node id.
 * Source: C-165, C-172 to C-176.
 */
export function findNodeVictims(
  view: View,
  ask: MemberEntry,
  candidates: Candidates,
): NodeVictims | undefined {
  const isHostAsked = isHostConstrained(view, ask);
  const least = costOf(candidates.cheapest);
  let best: NodeVictims | undefined;
  let lowest = Number.POSITIVE_INFINITY;
  let compared = 0;
  for (const node of candidates.nodes) {
    const cleared = isOpenTo(ask, node) ? clear(ask, node, candidates, isHostAsked) : undefined;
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

/** The weight of preemption cost, which outweighs any number of victims. Source: C-173. */
const costWeight = 2 ** 32;

function costOf(victims: readonly MemberEntry[]): number {
  const cost = victims.reduce((all, { shape }) => all | preemptionCostOf(shape), 0);
  return victims.length + costWeight * cost;
}

/** Whether a node is large enough for an ask and not reserved for another. */
function isOpenTo(ask: MemberEntry, node: NodeEntry): boolean {
  if (!node.schedulable || !couldHold(node, ask.size)) return false;
  for (const other of node.claims) if (other !== ask) return false;
  return true;
}

/**
 * Selects victims on a node, in order, until the ask fits. Skips those larger than the remaining
 * guarantee of the ask's queue. Source: C-168, C-169.
 */
function clear(
  ask: MemberEntry,
  node: NodeEntry,
  candidates: Candidates,
  wantsSpare: boolean,
): NodeVictims | undefined {
  const lack = Lack.on(node, ask);
  if (lack.isMet) return undefined;
  const promises = new Promises(ask);
  const victims: MemberEntry[] = [];
  const others: MemberEntry[] = [];
  for (const candidate of candidates.on(node)) {
    if (lack.isMet && !wantsSpare) break;
    if (lack.isHelpedBy(candidate) && promises.handOver(candidate)) {
      victims.push(candidate);
      lack.remove(candidate);
    } else if (promises.mayEvict(candidate)) others.push(candidate);
  }
  if (!lack.isMet) return undefined;
  const needed = withoutSpare(victims, [lack], () => lack.isMet);
  const spared = victims.filter((victim) => !needed.includes(victim));
  return { node, victims: needed, spare: [...spared, ...others], isHostAccepted: false };
}
