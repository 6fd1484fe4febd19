import type { GroupNode } from "./group-node.js";

/** What a group has towards each of its three minimums. */
export interface Tally {
  /** Its own members. */
  own: number;
  /** Its satisfied children. */
  groups: number;
  /** Its own members, and the totals of its satisfied children. */
  total: number;
}

/**
 * Tells which groups of a tree some count of members satisfies. A change costs one step per level.
 * Tallies on top of a base answer "what if" without changing that base.
 */
export class Tallies {
  private readonly byNode = new Map<GroupNode, Tally>();

  /** @param base  must not change while this one is used */
  constructor(private readonly base?: Tallies) {}

  static ofEmpty(root: GroupNode): Tallies {
    const tallies = new Tallies();
    for (const node of root.listSubtree().reverse())
      if (node.parent && tallies.isSatisfied(node)) tallies.edit(node.parent).groups += 1;
    return tallies;
  }

  get(node: GroupNode): Readonly<Tally> {
    return this.byNode.get(node) ?? this.base?.get(node) ?? { own: 0, groups: 0, total: 0 };
  }

  isSatisfied(node: GroupNode): boolean {
    return satisfies(this.get(node), node);
  }

  /** Adds members to a group, or takes them away. */
  add(group: GroupNode, count: number): void {
    // These are the changes that each level passes to its parent.
    let own = count;
    let groups = 0;
    let total = count;
    for (let node: GroupNode | undefined = group; node && (groups || total); node = node.parent) {
      const tally = this.edit(node);
      const was = satisfies(tally, node);
      const before = tally.total;
      tally.own += own;
      tally.groups += groups;
      tally.total += total;
      const is = satisfies(tally, node);
      own = 0;
      groups = Number(is) - Number(was);
      total = (is ? tally.total : 0) - (was ? before : 0);
    }
  }

  /**
   * Whether one more member of a group would bring the root closer to its minimum.
   *
   * @param isAnywhere  the member may also be in any descendant
   */
  needs(group: GroupNode, isAnywhere = false): boolean {
    let helps = isAnywhere ? !this.isSatisfied(group) : this.get(group).own < group.minMember;
    for (const node of group.listPath()) {
      const { groups, total } = this.get(node);
      helps =
        total < node.minTotalMembers || (helps && (node === group || groups < node.minGroups));
    }
    return helps;
  }

  private edit(node: GroupNode): Tally {
    return this.byNode.getOrInsertComputed(node, () => ({ ...this.get(node) }));
  }
}

function satisfies({ own, groups, total }: Readonly<Tally>, node: GroupNode): boolean {
  return own >= node.minMember && groups >= node.minGroups && total >= node.minTotalMembers;
}
