// Do the members that a gang has make up its minimum? The simulator and the reports ask this after
// every change, so the answer is kept up to date member by member.

import { GroupTree } from "../core/index/asks/tree/group-tree.js";
import type { GangMinimum, GangSpec } from "../core/model/application/gang.js";

type Member = { readonly group: { readonly name: string } };

/**
 * Compares the members of a gang with its minimum, as the scheduler does: a member counts from its
 * placement until it is lost or chosen as a victim, and also after it has succeeded.
 */
export class Minimum {
  private readonly groups = new Map<string, { needed: number; readonly present: Set<Member> }>();
  private readonly tree: GroupTree | undefined;

  /** @param treeSpec  the declaration of the gang, if it has optional groups */
  constructor(groups: readonly GangMinimum[] = [], treeSpec?: GangSpec) {
    this.tree = treeSpec && new GroupTree(treeSpec, { disruption: "member", isGrowing: false });
    for (const { name, minMember } of groups) this.raise(name, minMember);
  }

  /** Adds members to the minimum of a task group. */
  raise(name: string, count: number): void {
    const { needed = 0, present = new Set<Member>() } = this.groups.get(name) ?? {};
    this.groups.set(name, { needed: needed + count, present });
  }

  add(member: Member): void {
    const present = this.groups.get(member.group.name)?.present;
    if (!present?.has(member)) this.countInTree(member, 1);
    present?.add(member);
  }

  delete(member: Member): void {
    if (this.groups.get(member.group.name)?.present.delete(member)) this.countInTree(member, -1);
  }

  get isMet(): boolean {
    if (this.tree) return this.tree.present.isSatisfied(this.tree.root);
    for (const { needed, present } of this.groups.values()) if (present.size < needed) return false;
    return true;
  }

  private countInTree({ group }: Member, count: number): void {
    const node = this.tree?.find(group.name);
    if (node) this.tree?.present.add(node, count);
  }
}
