import type { Millis } from "../../../base/time.js";
import { totalOf } from "../../../index/asks/demand.js";
import type { GroupNode } from "../../../index/asks/tree/group-node.js";
import type { TreeLoss } from "../../../index/asks/tree/tree-losses.js";
import type { ApplicationEntry, MemberEntry } from "../../../index/entries.js";
import type { GangLosses } from "./gang-losses.js";
import { groupCostOf } from "./victim-cost.js";
import type { VictimUnit } from "./victim-unit.js";

/** The victim units of group trees, which depend on the victims chosen so far. */
export class TreeVictims {
  private readonly groups = new Map<GroupNode, Omit<VictimUnit, "rule"> | null>();

  constructor(
    private readonly now: Millis,
    private readonly losses: GangLosses,
    private readonly isCandidate: (member: MemberEntry) => boolean,
  ) {}

  /**
   * Finds what a tree would lose with a member. Undefined for a held place, and for a member that
   * is in no tree.
   */
  findLoss({ app, shape, status }: MemberEntry): TreeLoss | undefined {
    const tree = app.gangState?.tree;
    const group = status === "held" ? undefined : tree?.find(shape.taskGroupName);
    return tree && group && this.losses.ofTree(tree).findLoss(group);
  }

  /** A group with its descendants. Null if one of their members may not be evicted. */
  unitOf(
    app: ApplicationEntry,
    group: GroupNode,
    isSurplus: boolean,
  ): Omit<VictimUnit, "rule"> | null {
    if (!this.groups.has(group)) {
      const members = group.listLive();
      const cost = groupCostOf(app, group, members, this.now);
      const isLegal = members.every(this.isCandidate);
      this.groups.set(group, isLegal ? { app, members, size: totalOf(members), cost } : null);
    }
    const unit = this.groups.get(group) ?? null;
    return unit && isSurplus ? { ...unit, cost: { ...unit.cost, isSurplus } } : unit;
  }
}
