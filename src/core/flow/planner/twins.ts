import { isConfined } from "../../index/asks/eligibility.js";
import type { GroupNode } from "../../index/asks/tree/group-node.js";
import type { ApplicationEntry, MemberEntry } from "../../index/entries.js";
import { heldPlacesOf } from "../../ledger/held-places.js";
import type { View } from "../../ledger/view.js";
import { nodeFilterOf } from "../member/node-filter.js";

/** Finds the groups of a subgang that can be exchanged for each other, such as replicas. */
export class Twins {
  /** Whether placing one of the asks may make the host accept another. */
  hasAffinity = false;
  /** A number for each distinct description of an ask, a group or a kind. */
  private readonly numbers = new Map<string, number>();
  /** By group, a number that is equal for groups whose subtrees are alike. */
  private readonly shapes = new Map<GroupNode, number>();
  private readonly kinds = new Map<GroupNode, number>();
  private readonly earlier = new Map<GroupNode, GroupNode>();

  constructor(
    private readonly view: View,
    private readonly app: ApplicationEntry,
    subgang: GroupNode,
  ) {
    const nodes = subgang.listSubtree();
    const held = new Set(heldPlacesOf(app).map(({ shape }) => shape.taskGroupName));
    for (const node of [...nodes].reverse())
      this.shapes.set(node, this.numberOf(this.describe(node, held.has(node.name))));
    for (const node of nodes) {
      const last = new Map<number | undefined, GroupNode>();
      for (const child of node.children) {
        const shape = this.shapes.get(child);
        const twin = last.get(shape);
        if (twin !== undefined) this.earlier.set(child, twin);
        last.set(shape, child);
        this.kinds.set(child, this.numberOf([this.kindOf(node), shape]));
      }
    }
  }

  /** Equal for sibling subgangs that are alike. */
  get key(): string {
    return [...this.numbers.keys()].join();
  }

  /** The closest earlier sibling that is like a group. */
  readonly twinOf = (node: GroupNode): GroupNode | undefined => this.earlier.get(node);

  /** Equal for groups that are alike, and whose ancestors are. */
  kindOf(node: GroupNode): number {
    return this.kinds.get(node) ?? -1;
  }

  /**
   * Lists what must be equal for two groups to be exchanged. A group that has running members or
   * held places, or that shares segments, includes its name, and so is like no other.
   */
  private describe(node: GroupNode, isHeld: boolean): unknown[] {
    const { name, declared, missing, succeeded, minGroups, minTotalMembers, children } = node;
    const scope = this.app.gangState?.scopes?.byGroup.get(name);
    // Segments that span task groups depend on their positions.
    const sharesSegments = scope?.request.segment !== undefined && scope.groups.length > 1;
    return [
      node.liveWithin > 0 || isHeld || sharesSegments ? name : null,
      [missing, succeeded, minGroups, minTotalMembers, declared.topology],
      children.map((child) => this.shapes.get(child)),
      node.asks.map((ask) => this.numberOf(this.describeAsk(ask))),
    ];
  }

  private describeAsk(ask: MemberEntry): unknown[] {
    const { size, shape, claim } = ask;
    const { key, hasAffinity } = nodeFilterOf(this.view, ask);
    this.hasAffinity ||= hasAffinity;
    const { requiredNode, priority, preemptionPolicy } = shape;
    const terms = [requiredNode, priority, preemptionPolicy.allowPreemptOther, isConfined(ask)];
    return [size.key, key ?? shape.arrival, claim === null, ...terms];
  }

  private numberOf(description: readonly unknown[]): number {
    const text = JSON.stringify(description);
    return this.numbers.getOrInsertComputed(text, () => this.numbers.size);
  }
}
