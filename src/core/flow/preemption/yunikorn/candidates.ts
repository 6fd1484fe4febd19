import { merged } from "../../../index/collections/merged.js";
import type {
  ApplicationEntry,
  MemberEntry,
  NodeEntry,
  QueueEntry,
} from "../../../index/entries.js";
import { byNodeID } from "../../../index/nodes/node-index.js";
import { LeafVictims } from "../../../index/preemption/leaf-victims.js";
import { hasRunEnough, mayBeEvicted } from "../../../ledger/evictions.js";
import type { View } from "../../../ledger/view.js";
import { byPreemptionCost, preemptionCostOf } from "../../../policy/victim-order/victim-order.js";
import type { VictimQueues } from "../victim-queues.js";
import { GangCounts } from "./gang-counts.js";

/** The victim candidates for one ask. */
export class Candidates {
  private readonly gangs = new GangCounts();

  /** Whether `minimumRunMs` excluded a candidate. */
  isAnyTooYoung = false;

  constructor(
    private readonly view: View,
    private readonly ask: MemberEntry,
    private readonly victimQueues: VictimQueues,
  ) {}

  /** The nodes with candidates, by id. */
  get nodes(): Iterable<NodeEntry> {
    return merged(
      Array.from(this.victimQueues.keys(), (leaf) => leafVictimsOf(leaf).nodes),
      byNodeID,
    );
  }

  /** A member with the lowest preemption cost. */
  get cheapest(): readonly MemberEntry[] {
    return Array.from(this.victimQueues.keys(), (leaf) => leafVictimsOf(leaf).members.first)
      .filter((member) => member !== undefined)
      .sort((a, b) => byPreemptionCost(a.shape, b.shape))
      .slice(0, 1);
  }

  /** The candidates on one node, cheapest first. */
  on(node: NodeEntry): Iterable<MemberEntry> {
    const members = [...node.members].filter((member) => this.has(member));
    return this.gangsLast(members.sort((a, b) => byPreemptionCost(a.shape, b.shape)));
  }

  get everywhere(): Iterable<MemberEntry> {
    const lists = Array.from(this.victimQueues.keys(), (leaf) => leafVictimsOf(leaf).members);
    return this.gangsLast(merged(lists, (a, b) => byPreemptionCost(a.shape, b.shape)));
  }

  /** At equal cost, members of complete gangs come last, grouped by gang. */
  private *gangsLast(members: Iterable<MemberEntry>): Generator<MemberEntry> {
    const gangs = new Map<ApplicationEntry, MemberEntry[]>();
    const evicted = new Map<string, number>();
    let cost = 0;
    for (const member of members) {
      if (!this.has(member)) continue;
      if (preemptionCostOf(member.shape) !== cost) {
        for (const gang of gangs.values()) yield* gang;
        gangs.clear();
        cost = preemptionCostOf(member.shape);
      }
      const { app, shape } = member;
      const group = `${app.submission.sequence} ${shape.taskGroupName}`;
      const before = evicted.get(group) ?? 0;
      if (this.gangs.isBrokenWithout(member, before)) {
        gangs.getOrInsert(app, []).push(member);
        continue;
      }
      evicted.set(group, before + 1);
      yield member;
    }
    for (const gang of gangs.values()) yield* gang;
  }

  private has(member: MemberEntry): boolean {
    if (!this.mayEvict(member)) return false;
    if (hasRunEnough(this.view, member)) return true;
    this.isAnyTooYoung = true;
    return false;
  }

  private mayEvict(member: MemberEntry): boolean {
    const { app, shape, size } = member;
    const highest = this.victimQueues.get(app.queue);
    return (
      highest !== undefined &&
      shape.priority <= highest &&
      mayBeEvicted(member) &&
      size.types.some((type) => this.ask.size.types.includes(type))
    );
  }
}

function leafVictimsOf(leaf: QueueEntry): LeafVictims<MemberEntry, NodeEntry> {
  if (leaf.leafVictims !== null) return leaf.leafVictims;
  leaf.leafVictims = new LeafVictims();
  for (const { members } of leaf.applications) {
    for (const member of members.values()) {
      if (member.status === "allocated") leaf.leafVictims.enter(member);
    }
  }
  return leaf.leafVictims;
}
