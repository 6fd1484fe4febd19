import type { MemberEntry, NodeEntry } from "../../index/entries.js";
import { couldHold } from "../../index/scarcity.js";
import type { View } from "../../ledger/view.js";
import { worthOf } from "../../policy/victim-order/victim-order.js";
import type { Candidates } from "./candidates.js";
import { agreeWithHost, hasSay } from "./host-agreement.js";
import { Lack, withoutSpare } from "./lack.js";
import { Promises } from "./promises.js";

/** A node, and who has to go there so that an ask has room. */
export interface Site {
  readonly node: NodeEntry;
  readonly victims: readonly MemberEntry[];
  /** Who may go as well, should the host ask for more. Source: C-170. */
  readonly spare: readonly MemberEntry[];
  /** The host accepts the ask there without exactly these victims. */
  readonly isAgreed: boolean;
}

/** So many nodes are compared: what one ask costs must not grow with the cluster. */
const enough = 50;

/**
 * The node that costs least to empty for an ask: where nobody has to go who is dear, then where the
 * fewest go, then the first by id. Source: C-165, C-172 to C-176.
 */
export function findSite(view: View, ask: MemberEntry, candidates: Candidates): Site | undefined {
  const isHostAsked = hasSay(view, ask);
  const least = costOf(candidates.cheapest);
  let best: Site | undefined;
  let lowest = Number.POSITIVE_INFINITY;
  let compared = 0;
  for (const node of candidates.nodes) {
    const cleared = isOpenTo(ask, node) ? clear(ask, node, candidates, isHostAsked) : undefined;
    const site = isHostAsked && cleared ? agreeWithHost(view, ask, cleared) : cleared;
    if (site === undefined) continue;
    const cost = costOf(site.victims);
    if (cost < lowest) {
      best = site;
      lowest = cost;
    }
    compared += 1;
    if (lowest <= least || compared === enough) break;
  }
  return best;
}

/** Nobody is as dear because of how many have to go. Source: C-173. */
const dear = 2 ** 32;

function costOf(victims: readonly MemberEntry[]): number {
  const worth = victims.reduce((all, { shape }) => all | worthOf(shape), 0);
  return victims.length + dear * worth;
}

/** Whether a node may be emptied for an ask: it is kept for nobody else, and large enough. */
function isOpenTo(ask: MemberEntry, node: NodeEntry): boolean {
  if (!node.schedulable || !couldHold(node, ask.size)) return false;
  for (const other of node.claims) if (other !== ask) return false;
  return true;
}

/**
 * Who goes from a node, in order, until an ask fits there. Whoever is too large for what the ask's
 * queue is promised is passed over. Source: C-168, C-169.
 */
function clear(
  ask: MemberEntry,
  node: NodeEntry,
  candidates: Candidates,
  wantsSpare: boolean,
): Site | undefined {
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
    } else if (promises.mayGo(candidate)) others.push(candidate);
  }
  if (!lack.isMet) return undefined;
  const needed = withoutSpare(victims, [lack], () => lack.isMet);
  const spared = victims.filter((victim) => !needed.includes(victim));
  return { node, victims: needed, spare: [...spared, ...others], isAgreed: false };
}
