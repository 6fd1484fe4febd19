import type { GangState } from "../../../index/asks/gang-state.js";
import type { GroupTree } from "../../../index/asks/tree/group-tree.js";
import { TreeLosses } from "../../../index/asks/tree/tree-losses.js";
import type { MemberEntry } from "../../../index/entries.js";

/** What the gangs that have surplus members lose in a search for victims. */
export class GangLosses {
  private readonly byGroup = new Map<string, number>();
  private readonly byTree = new Map<GroupTree, TreeLosses>();

  /** Counts a member in or out of the losses. */
  count(member: MemberEntry, one: 1 | -1): void {
    const { gangState: gang } = member.app;
    if (!gang?.hasSurplus || member.status === "held") return;
    if (gang.tree !== undefined) this.ofTree(gang.tree).count(member, one);
    else this.byGroup.set(groupKeyOf(member), this.countBeside(member) + one);
  }

  /** How many members the task group of a member has lost; 0 in a group tree. */
  countBeside(member: MemberEntry): number {
    return member.app.gangState?.hasSurplus ? (this.byGroup.get(groupKeyOf(member)) ?? 0) : 0;
  }

  ofTree(tree: GroupTree): TreeLosses {
    return this.byTree.getOrInsertComputed(tree, () => new TreeLosses(tree));
  }

  /** The surplus members that a gang has left. */
  listSurplus(gang: GangState): MemberEntry[] {
    if (gang.tree !== undefined) return [...this.ofTree(gang.tree).surplus];
    return gang
      .listSurplus()
      .flatMap((members) => members.slice(members[0] && this.countBeside(members[0])));
  }
}

function groupKeyOf({ app, shape }: MemberEntry): string {
  return `${app.submission.sequence} ${shape.taskGroupName}`;
}
