// A subgang can often start with several different sets of asks. This file chooses a small one,
// without looking at the nodes.
//
// The choice is greedy. It first takes every ask. It then goes down the tree, and leaves out each
// group that is not needed, the largest first, and after that single asks. So no ask of the result
// can be spared, although a smaller choice may exist.
//
// For example, a gang needs one of two groups: `large` with 4 members of 8 GPUs, or `small` with 2
// members of 1 GPU. `large` is left out first, because `small` satisfies the gang. `small` then has
// to stay. If the choice does not fit the nodes, the caller chooses again with lower limits.

import { type Amounts, addTo } from "../../../model/resources/amounts.js";
import type { MemberEntry } from "../../entries.js";
import type { GroupNode } from "./group-node.js";
import type { GroupTree } from "./group-tree.js";
import { Tallies } from "./tallies.js";

/** How many asks each task group contributes to a start. */
export type Choice = ReadonlyMap<GroupNode, number>;

/** Chooses the asks that satisfy one subgang. */
export class Chooser {
  readonly nodes: readonly GroupNode[];
  /** The children of each group in the order in which they are left out. */
  private readonly largestFirst = new Map<GroupNode, readonly GroupNode[]>();

  /**
   * Decides the order in which groups are left out. Asks need several resource types, so their size
   * is first reduced to one number, their *weight*.
   */
  constructor(
    readonly tree: GroupTree,
    readonly subgang: GroupNode,
  ) {
    this.nodes = subgang.listSubtree();
    const totals: Amounts = [];
    for (const { asks } of this.nodes) for (const { size } of asks) addTo(totals, size);
    // An ask weighs its largest fraction of what all asks of the subgang need: with 8 of 32 GPUs
    // and 1 of 100 CPUs, it weighs 0.25. An ask with a nomination already has capacity, and weighs
    // nothing, so that it tends to stay in the choice.
    const weightOf = ({ size, claim }: MemberEntry): number =>
      claim?.kind === "nomination"
        ? 0
        : Math.max(0, ...size.types.map((type, i) => (size.amounts[i] ?? 0) / (totals[type] || 1)));
    // A group weighs the least that it takes to satisfy it. That is infinite if it has too few
    // asks, so such a group is left out first.
    const weights = this.listLeast(weightOf, (node) => node.available);
    for (const node of this.nodes) {
      // Two infinite weights give NaN, which counts as a tie.
      const heaviestFirst = (a: GroupNode, b: GroupNode): number =>
        Math.sign((weights.get(b) ?? 0) - (weights.get(a) ?? 0)) || 0;
      // Among equals, the group that was declared last is left out first.
      this.largestFirst.set(node, [...node.children].reverse().sort(heaviestFirst));
    }
  }

  /**
   * Chooses asks within the limits. The result has only the groups that contribute any.
   *
   * @param limitOf  how many asks a group may contribute; by default, all that could add a member
   * @param twinOf  returns a group's *twin*, an equal sibling that was declared before it, if any.
   *   Take the equal replicas a and b, where a is the twin of b. If a does not fit the nodes, the
   *   caller lowers its limit. Choosing b instead would fail in the same way. So a limit on a also
   *   holds b back.
   * @returns undefined if no choice within the limits satisfies the subgang
   */
  choose(
    limitOf: (node: GroupNode) => number = (node) => node.available,
    twinOf?: (node: GroupNode) => GroupNode | undefined,
  ): Choice | undefined {
    const draft = new Draft(this.tree, this.subgang);
    // A twin is filled before the later sibling.
    const fill = (node: GroupNode): void => {
      // The siblings of the subgang are not part of this choice, so it has no twin here.
      const twin = node === this.subgang ? undefined : twinOf?.(node);
      if (twin !== undefined && !draft.tallies.isSatisfied(twin)) return;
      const most =
        twin === undefined || node.children.length > 0 ? node.available : draft.get(twin);
      draft.set(node, Math.min(node.available, most, limitOf(node)));
      for (const child of node.children) fill(child);
    };
    fill(this.subgang);
    if (!draft.tallies.isSatisfied(this.subgang)) return undefined;
    this.trim(draft, this.subgang);
    return new Map(
      this.nodes.flatMap((node) => (draft.get(node) > 0 ? [[node, draft.get(node)] as const] : [])),
    );
  }

  /**
   * Computes, for each group, a lower bound on the total weight of the asks that would satisfy it.
   * For example, a group lacks 2 members whose asks weigh 1 each, and needs one of two children
   * with the bounds 3 and 5. Its bound is 1 + 1 + 3.
   *
   * The bound is infinite if the limits leave it too few asks for `minMember` or `minGroups`.
   *
   * @param limitOf  how many of its asks a group may use
   */
  listLeast(
    weightOf: (ask: MemberEntry) => number,
    limitOf: (node: GroupNode) => number,
  ): ReadonlyMap<GroupNode, number> {
    const impossible = Number.POSITIVE_INFINITY;
    const least = new Map<GroupNode, number>();
    // For each group with its descendants: the lightest ask, and the members that run or succeeded.
    const lightest = new Map<GroupNode, number>();
    const presentWithin = new Map<GroupNode, number>();
    // Children come before their parents here.
    for (const node of [...this.nodes].reverse()) {
      const { children, missing, minGroups } = node;
      const own = node.asks.slice(0, limitOf(node)).map(weightOf);
      const ofChildren = children.map((child) => least.get(child) ?? 0);
      // The bound from `minMember` and `minGroups`: the asks for the group's own missing members,
      // and its lightest children.
      const parts = [...own.slice(0, missing), ...ofChildren.sort(byValue).slice(0, minGroups)];
      const byParts =
        parts.length < missing + minGroups ? impossible : parts.reduce((a, b) => a + b, 0);
      // The bound from `minTotalMembers`: each member that the subtree lacks for it weighs at least
      // as much as the subtree's lightest ask.
      const lightestAsk = [
        ...own,
        ...children.map((child) => lightest.get(child) ?? impossible),
      ].reduce((a, b) => Math.min(a, b), impossible);
      const present = children.reduce(
        (sum, child) => sum + (presentWithin.get(child) ?? 0),
        node.running.size + node.succeeded,
      );
      const byTotal =
        present < node.minTotalMembers ? (node.minTotalMembers - present) * lightestAsk : 0;
      least.set(node, Math.max(byParts, byTotal));
      lightest.set(node, lightestAsk);
      presentWithin.set(node, present);
    }
    return least;
  }

  private trim(draft: Draft, node: GroupNode): void {
    const kept: GroupNode[] = [];
    for (const child of this.largestFirst.get(node) ?? [])
      if (!draft.tryWithout(child.listSubtree(), node)) kept.push(child);
    for (const child of kept) this.trim(draft, child);
    draft.dropSurplus(node);
  }
}

/** Orders numbers upwards. Unlike a subtraction, it also works for two infinite ones. */
function byValue(a: number, b: number): number {
  return a < b ? -1 : Number(a > b);
}

/** A choice that is being edited. */
class Draft {
  /** Which groups would be satisfied by the present members together with the chosen asks. */
  readonly tallies: Tallies;
  private readonly counts = new Map<GroupNode, number>();

  constructor(
    tree: GroupTree,
    private readonly subgang: GroupNode,
  ) {
    this.tallies = new Tallies(tree.present);
  }

  get(node: GroupNode): number {
    return this.counts.get(node) ?? 0;
  }

  set(node: GroupNode, count: number): void {
    this.tallies.add(node, count - this.get(node));
    this.counts.set(node, count);
  }

  /**
   * Leaves out all asks of some groups and returns true, if `parent` and its ancestors stay
   * satisfied without them. Otherwise it changes nothing, and returns false.
   */
  tryWithout(nodes: readonly GroupNode[], parent: GroupNode): boolean {
    const before = nodes.map((node) => [node, this.get(node)] as const);
    for (const node of nodes) this.set(node, 0);
    if (this.isSatisfiedFrom(parent)) return true;
    for (const [node, count] of before) this.set(node, count);
    return false;
  }

  /**
   * Lowers a group's own asks to the smallest number that keeps it and its ancestors satisfied.
   * That exceeds what the group itself is missing only if a `minTotalMembers` needs more.
   */
  dropSurplus(node: GroupNode): void {
    const most = this.get(node);
    // The present number, `most`, is always enough.
    for (let count = node.missing; count <= most; count++) {
      this.set(node, count);
      if (this.isSatisfiedFrom(node)) return;
    }
  }

  private isSatisfiedFrom(node: GroupNode): boolean {
    if (!this.tallies.isSatisfied(node)) return false;
    return node === this.subgang || node.parent === undefined || this.isSatisfiedFrom(node.parent);
  }
}
