import { type Amounts, addTo } from "../../../model/resources/amounts.js";
import type { MemberEntry } from "../../entries.js";
import type { GroupNode } from "./group-node.js";
import type { GroupTree } from "./group-tree.js";
import { Tallies } from "./tallies.js";

/** How many asks each task group contributes to a start. */
export type Choice = ReadonlyMap<GroupNode, number>;

/** Chooses the asks that satisfy a subgang, without looking at the nodes. Source: B-51. */
export class Chooser {
  /** The subgang and its descendants, parents first. */
  readonly nodes: readonly GroupNode[];
  /** The children of each group in the order in which they are left out. */
  private readonly largestFirst = new Map<GroupNode, readonly GroupNode[]>();

  constructor(
    readonly tree: GroupTree,
    readonly subgang: GroupNode,
  ) {
    this.nodes = subgang.listSubtree();
    const totals: Amounts = [];
    for (const { asks } of this.nodes) for (const { size } of asks) addTo(totals, size);
    // An ask weighs its largest share of what all asks need. A nominated one has its capacity.
    const weightOf = ({ size, claim }: MemberEntry): number =>
      claim?.kind === "nomination"
        ? 0
        : Math.max(0, ...size.types.map((type, i) => (size.amounts[i] ?? 0) / (totals[type] || 1)));
    const weights = this.listLeast(weightOf, (node) => node.available);
    for (const node of this.nodes) {
      const heaviestFirst = (a: GroupNode, b: GroupNode): number =>
        Math.sign((weights.get(b) ?? 0) - (weights.get(a) ?? 0)) || 0;
      this.largestFirst.set(node, [...node.children].reverse().sort(heaviestFirst));
    }
  }

  /**
   * Takes every ask within the limits, and then leaves out what is not needed, the largest first.
   * No ask of the result can be spared.
   *
   * @param limitOf  how many asks a group may contribute
   * @param twinOf  an earlier sibling that must be chosen before a group can be
   * @returns undefined if no choice within the limits satisfies the subgang
   */
  choose(
    limitOf: (node: GroupNode) => number = (node) => node.available,
    twinOf?: (node: GroupNode) => GroupNode | undefined,
  ): Choice | undefined {
    const draft = new Draft(this.tree, this.subgang);
    const fill = (node: GroupNode): void => {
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
   * For each group, a lower bound on what the asks that satisfy it weigh; infinite if it cannot be
   * satisfied within the limits.
   */
  listLeast(
    weightOf: (ask: MemberEntry) => number,
    limitOf: (node: GroupNode) => number,
  ): ReadonlyMap<GroupNode, number> {
    const impossible = Number.POSITIVE_INFINITY;
    const least = new Map<GroupNode, number>();
    const lightest = new Map<GroupNode, number>();
    const presentWithin = new Map<GroupNode, number>();
    for (const node of [...this.nodes].reverse()) {
      const { children, missing, minGroups } = node;
      const own = node.asks.slice(0, limitOf(node)).map(weightOf);
      const ofChildren = children.map((child) => least.get(child) ?? 0);
      const parts = [...own.slice(0, missing), ...ofChildren.sort(byValue).slice(0, minGroups)];
      const lightestAsk = [
        ...own,
        ...children.map((child) => lightest.get(child) ?? impossible),
      ].reduce((a, b) => Math.min(a, b), impossible);
      const count = children.reduce(
        (sum, child) => sum + (presentWithin.get(child) ?? 0),
        node.running.size + node.succeeded,
      );
      const byParts =
        parts.length < missing + minGroups ? impossible : parts.reduce((a, b) => a + b, 0);
      const byTotal =
        count < node.minTotalMembers ? (node.minTotalMembers - count) * lightestAsk : 0;
      least.set(node, Math.max(byParts, byTotal));
      lightest.set(node, lightestAsk);
      presentWithin.set(node, count);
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

function byValue(a: number, b: number): number {
  return a < b ? -1 : Number(a > b);
}

/** A choice in the making, with the groups that it satisfies. */
class Draft {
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

  /** Leaves out the asks of some groups, if their parent can do without them. */
  tryWithout(nodes: readonly GroupNode[], parent: GroupNode): boolean {
    const before = nodes.map((node) => [node, this.get(node)] as const);
    for (const node of nodes) this.set(node, 0);
    if (this.isSatisfiedFrom(parent)) return true;
    for (const [node, count] of before) this.set(node, count);
    return false;
  }

  /** Leaves out the asks above a group's own minimum that no total needs. */
  dropSurplus(node: GroupNode): void {
    const most = this.get(node);
    for (let count = node.missing; count <= most; count++) {
      this.set(node, count);
      if (this.isSatisfiedFrom(node)) return;
    }
  }

  /** Whether a group and its ancestors up to the subgang are satisfied. */
  private isSatisfiedFrom(node: GroupNode): boolean {
    if (!this.tallies.isSatisfied(node)) return false;
    return node === this.subgang || node.parent === undefined || this.isSatisfiedFrom(node.parent);
  }
}
