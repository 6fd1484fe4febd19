import type { ApplicationEntry, MemberEntry, NodeEntry } from "../../index/entries.js";
import { merged } from "../../index/merged.js";
import { byNodeID, tenantsOf } from "../../index/tenants.js";
import { hasRunEnough, mayBeEvicted } from "../../ledger/evictions.js";
import type { View } from "../../ledger/view.js";
import { byWorth, worthOf } from "../../policy/victim-order/victim-order.js";
import { GangCensus } from "./gang-census.js";
import type { Reach } from "./reach.js";

/** The victim candidates for one ask. */
export class Candidates {
  private readonly gangs = new GangCensus();

  /** Whether `minimumRunMs` excluded a candidate. */
  isAnyTooYoung = false;

  constructor(
    private readonly view: View,
    private readonly ask: MemberEntry,
    private readonly reach: Reach,
  ) {}

  /** The nodes with candidates, by id. */
  get nodes(): Iterable<NodeEntry> {
    return merged(
      Array.from(this.reach.keys(), (leaf) => tenantsOf(leaf).nodes),
      byNodeID,
    );
  }

  /** A member with the lowest preemption cost. */
  get cheapest(): readonly MemberEntry[] {
    return Array.from(this.reach.keys(), (leaf) => tenantsOf(leaf).members.first)
      .filter((member) => member !== undefined)
      .sort((a, b) => byWorth(a.shape, b.shape))
      .slice(0, 1);
  }

  /** The candidates on one node, cheapest first. */
  on(node: NodeEntry): Iterable<MemberEntry> {
    const members = [...node.members].filter((member) => this.has(member));
    return this.gangsLast(members.sort((a, b) => byWorth(a.shape, b.shape)));
  }

  /** The candidates on all nodes. */
  get everywhere(): Iterable<MemberEntry> {
    const lists = Array.from(this.reach.keys(), (leaf) => tenantsOf(leaf).members);
    return this.gangsLast(merged(lists, (a, b) => byWorth(a.shape, b.shape)));
  }

  /** At equal cost, members of complete gangs come last, grouped by gang. */
  private *gangsLast(members: Iterable<MemberEntry>): Generator<MemberEntry> {
    const gangs = new Map<ApplicationEntry, MemberEntry[]>();
    const gone = new Map<string, number>();
    let worth = 0;
    for (const member of members) {
      if (!this.has(member)) continue;
      if (worthOf(member.shape) !== worth) {
        for (const gang of gangs.values()) yield* gang;
        gangs.clear();
        worth = worthOf(member.shape);
      }
      const { app, shape } = member;
      const group = `${app.submission.sequence} ${shape.taskGroupName}`;
      const before = gone.get(group) ?? 0;
      if (this.gangs.isBrokenWithout(member, before)) {
        const gang = gangs.get(app);
        if (gang === undefined) gangs.set(app, [member]);
        else gang.push(member);
        continue;
      }
      gone.set(group, before + 1);
      yield member;
    }
    for (const gang of gangs.values()) yield* gang;
  }

  private has(member: MemberEntry): boolean {
    if (!this.mayGo(member)) return false;
    if (hasRunEnough(this.view, member)) return true;
    this.isAnyTooYoung = true;
    return false;
  }

  /** Source: C-161. */
  private mayGo(member: MemberEntry): boolean {
    const { app, shape, size } = member;
    const highest = this.reach.get(app.queue);
    return (
      highest !== undefined &&
      shape.priority <= highest &&
      mayBeEvicted(member) &&
      size.types.some((type) => this.ask.size.types.includes(type))
    );
  }
}
