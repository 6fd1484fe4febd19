import type { Millis } from "../../../base/time.js";
import type { Demand } from "../../../index/asks/demand.js";
import type { MemberEntry, NodeEntry, QuotaScope } from "../../../index/entries.js";
import { freeOn } from "../../../index/nodes/capacity.js";
import { slotsIn } from "../../../index/nodes/node-pool.js";
import { headroomAt } from "../../../index/queues/headroom.js";
import { isAwaited } from "../../../index/reservations/expected-ends.js";
import { addTo, amountIn, newAmounts } from "../../../model/resources/amounts.js";
import { promptStopMs, stopTimeOf } from "./stop-time.js";
import type { Candidate } from "./victim-unit.js";

/** The resource types that a demand lacks before any victim is chosen: by quota and by node. */
export class Scarcity {
  private readonly byNode = new Map<NodeEntry, readonly number[]>();
  private readonly byGang = new Map<readonly MemberEntry[], readonly number[]>();
  private readonly byScope: readonly (readonly [QuotaScope, number])[];

  constructor(
    private readonly now: Millis,
    private readonly demand: Demand,
  ) {
    const { app, total } = demand;
    this.byScope = app.scopes.flatMap((scope) =>
      total.types
        .filter((type) => amountIn(total, type) > headroomAt(scope, type))
        .map((type) => [scope, type] as const),
    );
  }

  /**
   * The lacking types that a unit holds. Where it holds none, only a node filter can make it a
   * useful victim, and all that it holds of the wanted types counts, or else all that it holds.
   */
  typesIn({ app, members, size }: Pick<Candidate, "app" | "members" | "size">): readonly number[] {
    const { types } = this.demand.total;
    const onNodes = types.length > 1 || size.types.length > 1 ? this.lackingUnder(members) : [];
    if (size.types.length === 1) return size.types;
    const scarce = size.types.filter(
      (type) =>
        onNodes.includes(type) ||
        this.byScope.some(([scope, short]) => short === type && app.scopes.includes(scope)),
    );
    if (scarce.length > 0) return scarce;
    const wanted = size.types.filter((type) => types.includes(type));
    return wanted.length > 0 ? wanted : size.types;
  }

  /** The types that the demand lacks on any node of these members. */
  private lackingUnder(members: readonly MemberEntry[]): readonly number[] {
    const only = members.length === 1 ? members[0]?.node : undefined;
    if (only) return this.lackingOn(only);
    return this.byGang.getOrInsertComputed(members, () => {
      const lacking = new Set<number>();
      for (const { node } of members)
        if (node !== null) for (const type of this.lackingOn(node)) lacking.add(type);
      return [...lacking];
    });
  }

  /**
   * The types that the demand lacks on a node. They are cached on first use, which comes before any
   * eviction from the node.
   */
  private lackingOn(node: NodeEntry): readonly number[] {
    const known = this.byNode.get(node);
    if (known !== undefined) return known;
    const { app, total, sizes } = this.demand;
    // Slow releases on which the search counts have left the node already.
    const isFree = (member: MemberEntry): boolean =>
      (isAwaited(member, this.now) && stopTimeOf(member, this.now) <= promptStopMs) ||
      (member.app === app && member.status === "pending" && this.demand.asks.includes(member));
    const freed = newAmounts();
    for (const member of node.members) if (isFree(member)) addTo(freed, member.size);
    const lacking = total.types.filter((type) => {
      let usable = 0;
      for (const size of sizes)
        usable += amountIn(size, type) * slotsIn((each) => node.total[each] ?? 0, size);
      return (
        usable > 0 &&
        Math.min(usable, amountIn(total, type)) > freeOn(node, type) + (freed[type] ?? 0)
      );
    });
    this.byNode.set(node, lacking);
    return lacking;
  }
}
