import { OrderedList } from "../../base/ordered-list.js";
import type { MemberShape } from "../../model/application/ask.js";
import { byPreemptionCost } from "../../policy/victim-order/victim-order.js";
import { byNodeID, type IndexedNode } from "../nodes/node-index.js";

interface Victim<N> {
  readonly shape: MemberShape;
  readonly node: N | null;
}

/** A leaf's victim candidates by node. Built only for leaves that can be preempted. */
export class LeafVictims<M extends Victim<N>, N extends IndexedNode> {
  /** Cheapest victim first. */
  readonly members = new OrderedList<M>((a, b) => byPreemptionCost(a.shape, b.shape));
  readonly nodes = new OrderedList<N>(byNodeID);
  private readonly counts = new Map<N, number>();

  enter(member: M): void {
    this.members.insert(member);
    this.count(member, 1);
  }

  /** Removes an allocation, before its node is cleared. */
  leave(member: M): void {
    this.members.remove(member);
    this.count(member, -1);
  }

  private count({ node }: M, one: 1 | -1): void {
    if (node === null) return;
    const before = this.counts.get(node) ?? 0;
    if (before === 0) this.nodes.insert(node);
    if (before + one === 0) {
      this.nodes.remove(node);
      this.counts.delete(node);
    } else this.counts.set(node, before + one);
  }
}
