import type { Order } from "../../base/order.js";
import { byPreemptionCost } from "../../policy/victim-order/victim-order.js";
import { OrderedList } from "../collections/ordered.js";
import type { MemberEntry, NodeEntry, QueueEntry } from "../entries.js";

/** A leaf's victim candidates by node. Built only for leaves that can be preempted. */
export class LeafVictims {
  /** Cheapest victim first. */
  readonly members = new OrderedList<MemberEntry>((a, b) => byPreemptionCost(a.shape, b.shape));
  readonly nodes = new OrderedList<NodeEntry>(byNodeID);
  private readonly counts = new Map<NodeEntry, number>();

  /** Adds an allocation. */
  enter(member: MemberEntry): void {
    this.members.insert(member);
    this.count(member, 1);
  }

  /** Removes an allocation, before its node is cleared. */
  leave(member: MemberEntry): void {
    this.members.remove(member);
    this.count(member, -1);
  }

  private count({ node }: MemberEntry, one: 1 | -1): void {
    if (node === null) return;
    const before = this.counts.get(node) ?? 0;
    if (before === 0) this.nodes.insert(node);
    if (before + one === 0) {
      this.nodes.remove(node);
      this.counts.delete(node);
    } else this.counts.set(node, before + one);
  }
}

/** The tie-breaking order of nodes. */
export const byNodeID: Order<NodeEntry> = (a, b) => (a.id < b.id ? -1 : Number(a.id > b.id));

/** A leaf's victim candidates, built on first use. */
export function leafVictimsOf(leaf: QueueEntry): LeafVictims {
  if (leaf.leafVictims !== null) return leaf.leafVictims;
  leaf.leafVictims = new LeafVictims();
  for (const { members } of leaf.applications) {
    for (const member of members.values()) {
      if (member.status === "allocated") leaf.leafVictims.enter(member);
    }
  }
  return leaf.leafVictims;
}
