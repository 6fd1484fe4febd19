import { optional } from "../../core/base/optional.js";
import type { GroupNode } from "../../core/index/asks/tree/group-node.js";
import type { GroupTree } from "../../core/index/asks/tree/group-tree.js";
import type { View } from "../../core/ledger/view.js";
import type { GangMinimum } from "../../core/model/application/gang.js";
import type { Obstacle } from "../../core/model/obstacle.js";
import { noResources } from "../../core/model/resources/resources.js";

/** What a group needs before it could start, with the children that are closest to complete. */
interface Lack {
  readonly members: readonly GangMinimum[];
  readonly groups: readonly { readonly name: string; readonly minGroups: number }[];
  /** The sum of `members`. */
  readonly count: number;
  /** The members that it would then have. */
  readonly total: number;
}

/** The reason of each incomplete group, cached per view, because thousands of asks may share it. */
const known = new WeakMap<View, Map<GroupNode, Obstacle>>();

/** The pending reason of the asks of a task group that a tree cannot start yet. */
export function describeIncomplete(view: View, tree: GroupTree, name: string | null): Obstacle {
  const subgang = tree.findSubgang(name) ?? tree.root;
  const incomplete = tree.findIncomplete(subgang, name) ?? subgang;
  const reasons = known.getOrInsertComputed(view, () => new Map());
  return reasons.getOrInsertComputed(incomplete, () => {
    const { members, groups } = lackOf(tree, incomplete);
    return {
      kind: "gang-incomplete",
      missing: noResources,
      members,
      ...optional("groups", groups.length > 0 ? groups : undefined),
    };
  });
}

function lackOf(tree: GroupTree, node: GroupNode): Lack {
  const { name, minMember, minGroups, minTotalMembers, children } = node;
  const tally = tree.possible.get(node);
  const closest = children
    .filter((child) => tally.groups < minGroups && !tree.possible.isSatisfied(child))
    .map((child) => lackOf(tree, child))
    .sort((a, b) => a.groups.length - b.groups.length || a.count - b.count)
    .slice(0, minGroups - tally.groups);
  const own = Math.max(0, minMember - tally.own);
  const total = closest.reduce((sum, each) => sum + each.total, tally.total + own);
  const more = Math.max(0, minTotalMembers - total);
  const members = [
    ...(own + more > 0 ? [{ name, minMember: own + more }] : []),
    ...closest.flatMap((each) => each.members),
  ];
  const undeclared = minGroups - children.length;
  return {
    members,
    groups: [
      ...(undeclared > 0 ? [{ name, minGroups: undeclared }] : []),
      ...closest.flatMap((each) => each.groups),
    ],
    count: members.reduce((sum, each) => sum + each.minMember, 0),
    total: total + more,
  };
}
