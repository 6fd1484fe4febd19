import type { Order } from "../base/order.js";
import { byWorth } from "../policy/victim-order/victim-order.js";
import type { MemberEntry, NodeEntry, QueueEntry } from "./entries.js";
import { OrderedList } from "./ordered.js";

/** A leaf's victim candidates by node. Built only for leaves that can be preempted. */
export class Tenants {
  /** Cheapest victim first. */
  readonly members = new OrderedList<MemberEntry>((a, b) => byWorth(a.shape, b.shape));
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
export function tenantsOf(leaf: QueueEntry): Tenants {
  if (leaf.tenants !== null) return leaf.tenants;
  leaf.tenants = new Tenants();
  for (const { members } of leaf.applications) {
    for (const member of members.values()) {
      if (member.place === "allocated") leaf.tenants.enter(member);
    }
  }
  return leaf.tenants;
}
