import type { MemberEntry } from "../../entries.js";
import type { GroupNode } from "./group-node.js";
import type { GroupTree } from "./group-tree.js";
import { Tallies } from "./tallies.js";

/** What a tree loses if one member is evicted. */
export interface TreeLoss {
  /** The group that goes with all its descendants; undefined: only the member goes. */
  readonly unit: GroupNode | undefined;
  /** Whether the gang's minimum can do without what is lost. */
  readonly isSurplus: boolean;
}

/** A group tree as it would be without the victims that a search has chosen so far. */
export class TreeLosses {
  private readonly tallies: Tallies;
  private readonly gone = new Set<MemberEntry>();
  private readonly goneByGroup = new Map<GroupNode, number>();
  knownSurplus: ReadonlySet<MemberEntry> | null = null;

  constructor(private readonly tree: GroupTree) {
    this.tallies = new Tallies(tree.present);
  }

  /** Takes a live member out (1) or puts it back (-1). */
  count(member: MemberEntry, one: 1 | -1): void {
    const group = this.tree.find(member.shape.taskGroupName);
    if (group === undefined) return;
    this.gone[one > 0 ? "add" : "delete"](member);
    this.goneByGroup.set(group, (this.goneByGroup.get(group) ?? 0) + one);
    this.tallies.add(group, -one);
    this.knownSurplus = null;
  }

  /** The smallest loss that includes one more member of a group. */
  findLoss(group: GroupNode): TreeLoss {
    const after = new Tallies(this.tallies);
    if (group.unit !== undefined) {
      for (const node of group.unit.listSubtree())
        after.add(node, (this.goneByGroup.get(node) ?? 0) - node.running.size);
      return { unit: group.unit, isSurplus: !after.needs(group.unit, true) };
    }
    after.add(group, -1);
    // If the gang is useless below its minimum, a group that the loss leaves unsatisfied goes
    // whole. An ancestor that was unsatisfied before is affected only if its child goes.
    let unit: GroupNode | undefined;
    for (const node of group.isWhole ? group.listPath() : []) {
      const isAffected = node === group || unit?.parent === node || this.tallies.isSatisfied(node);
      if (isAffected && !after.isSatisfied(node)) unit = node;
    }
    return { unit, isSurplus: !after.needs(unit ?? group, unit !== undefined) };
  }

  /** As many of the youngest remaining members as could all go, without harm to the minimum. */
  get surplus(): ReadonlySet<MemberEntry> {
    const cache = this.gone.size > 0 ? this : this.tree;
    cache.knownSurplus ??= this.findSurplus();
    return cache.knownSurplus;
  }

  private findSurplus(): ReadonlySet<MemberEntry> {
    const surplus = new Set<MemberEntry>();
    const needed = new Set<GroupNode>();
    for (const member of this.tree.root.listLive().reverse()) {
      const group = this.tree.find(member.shape.taskGroupName);
      if (group === undefined || this.gone.has(member) || needed.has(group.unit ?? group)) continue;
      const { unit, isSurplus } = this.findLoss(group);
      if (!isSurplus) needed.add(group.unit ?? group);
      for (const each of isSurplus ? (unit?.listLive() ?? [member]) : []) {
        if (this.gone.has(each)) continue;
        surplus.add(each);
        this.count(each, 1);
      }
    }
    // The members were taken out only so that each test saw the earlier losses.
    for (const member of surplus) this.count(member, -1);
    return surplus;
  }
}
