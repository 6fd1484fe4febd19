import type { Millis } from "../../../base/time.js";
import type { GangTaskGroup } from "../../../model/application/gang.js";
import type { MemberEntry } from "../../entries.js";
import type { Demand } from "../demand.js";
import { selectionOrder } from "../rank-order.js";

/**
 * A task group of a tree, with its own members. The root stands for the gang, and has no members.
 */
export class GroupNode {
  readonly name: string;
  readonly minMember: number;
  readonly minTotalMembers: number;
  /** In the declared order. */
  readonly children: GroupNode[] = [];
  /** The outermost group around it, or itself, that is only ever preempted as one unit. */
  readonly unit: GroupNode | undefined;
  /** Whether it is useless below its minimum, and so is repaired and released whole. */
  readonly isWhole: boolean;
  readonly pending = new Set<MemberEntry>();
  /** Its own live members. */
  readonly running = new Set<MemberEntry>();
  pendingPlaceholders = 0;
  /** How many of its placed placeholders can be replaced, because their release has not begun. */
  freePlaceholders = 0;
  succeeded = 0;
  /** How many members are running, and how many are pending, in it and its descendants. */
  liveWithin = 0;
  pendingWithin = 0;
  degradedSince: Millis | null = null;
  /** Whether it has lost a member against its will since the tree was last reconciled. */
  hasLost = false;
  /**
   * Whether the asks within it depended on it when they were last indexed, and so need reindexing
   * when it changes.
   */
  affectsAsks = false;
  /** Caches that last until a member within it changes; null: not computed. */
  knownDemand: Demand | null = null;
  knownAlternatives: boolean | null = null;
  knownAsks: readonly MemberEntry[] | null = null;

  /** @param isGangWhole  whether the disruption of its gang is `gang` */
  constructor(
    readonly declared: GangTaskGroup,
    readonly parent: GroupNode | undefined,
    isGangWhole: boolean,
  ) {
    this.name = declared.name;
    this.minMember = declared.minMember;
    this.minTotalMembers = declared.minTotalMembers ?? 0;
    this.unit = parent?.unit ?? (declared.disruption && !isGangWhole ? this : undefined);
    this.isWhole = isGangWhole || this.unit !== undefined;
    parent?.children.push(this);
  }

  /** How many of its children must be satisfied. */
  get minGroups(): number {
    return this.declared.minGroups ?? this.children.length;
  }

  /** How many of its own members it lacks. */
  get missing(): number {
    return Math.max(0, this.minMember - this.running.size - this.succeeded);
  }

  /** How many asks could add a member. While a placeholder is free, a real ask only replaces it. */
  get available(): number {
    return this.freePlaceholders > 0 ? this.pendingPlaceholders : this.pending.size;
  }

  /** The asks that could add a member, in the order in which they are chosen. */
  get asks(): readonly MemberEntry[] {
    this.knownAsks ??= [...this.pending].sort(selectionOrder).slice(0, this.available);
    return this.knownAsks;
  }

  /** Itself and its descendants, parents first. */
  listSubtree(into: GroupNode[] = []): GroupNode[] {
    into.push(this);
    for (const child of this.children) child.listSubtree(into);
    return into;
  }

  /** Itself and its ancestors, up to the root. */
  listPath(): GroupNode[] {
    const path: GroupNode[] = [];
    for (let node: GroupNode | undefined = this; node; node = node.parent) path.push(node);
    return path;
  }

  listPending(): MemberEntry[] {
    return this.listSubtree().flatMap(({ pending }) => [...pending]);
  }

  /** Its live members and those of its descendants, in order of allocation. */
  listLive(): MemberEntry[] {
    return this.listSubtree()
      .flatMap(({ running }) => [...running])
      .sort((a, b) => a.order - b.order);
  }
}
