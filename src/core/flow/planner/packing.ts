import { compare } from "../../base/order.js";
import type { MemberEntry, NodeEntry } from "../../index/entries.js";
import { slotsOn } from "../../index/nodes/node-pool.js";
import type { Transaction } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import type { Sum } from "../../model/resources/amounts.js";
import { shareOf } from "../../policy/node-order/packing.js";
import { anyNode, type NodeFilter, nodeFilterOf } from "../member/node-filter.js";
import { pickNode } from "../member/pick-node.js";
import { maxDistinctAsks } from "./tuning.js";

/** An ask and the node that takes it. */
export interface Placement {
  readonly ask: MemberEntry;
  readonly node: NodeEntry;
}

/** What distinguishes one use of the planner from another, besides the state of the transaction. */
export interface PlanOptions {
  /** How many members of a size a node may take at most. Default: as many as fit. */
  readonly limitOn?: ((node: NodeEntry, size: Sum) => number) | undefined;
  /** Nodes to fill first, where there is no topology request. */
  readonly preferred?: readonly NodeEntry[];
  /** Never goes back on a choice, so a failure is cheap but proves nothing. */
  readonly isGreedy?: boolean;
  /** Ignores the host's conditions and the members that already run. */
  readonly isHypothetical?: boolean;
}

/** Asks that can be exchanged for each other. */
export interface Shape {
  readonly asks: readonly MemberEntry[];
  readonly first: MemberEntry;
  /** Placing another member may make the host accept a node that it refuses now. */
  readonly hasAffinity: boolean;
}

type GrowingShape = Shape & { readonly asks: MemberEntry[]; readonly conditions: string };

/** One run of the planner: the placements so far, the steps spent, and what was in the way. */
export class Packing {
  /** They follow the rollbacks of the transaction. */
  readonly placements: Placement[] = [];
  /** The conditions that refused a node, one for each key. */
  readonly refusals = new Map<string | undefined, NodeFilter>();
  /** The host has conditions for one of the asks. */
  hasConditions = false;
  steps = 0;
  /** The search was cut short, so a failure proves nothing. */
  isExhausted = false;
  private readonly dropLast = (): void => void this.placements.pop();

  constructor(
    readonly view: View,
    readonly transaction: Transaction,
    readonly options: PlanOptions = {},
  ) {}

  place(ask: MemberEntry, node: NodeEntry): void {
    this.steps += 1;
    this.transaction.allocate(ask, node);
    this.placements.push({ ask, node });
    this.transaction.onRollback(this.dropLast);
  }

  /** Whether the search may go back on a choice. Source: B-11. */
  mayBacktrack(budget: number): boolean {
    const isAllowed = this.steps <= budget && !this.options.isGreedy;
    this.isExhausted ||= !isAllowed;
    return isAllowed;
  }

  giveUp(): false {
    this.isExhausted = true;
    return false;
  }

  /** The host's conditions for an ask. They hold until the next change or question. */
  filterFor(ask: MemberEntry): NodeFilter {
    const filter = this.options.isHypothetical ? anyNode : nodeFilterOf(this.view, ask);
    this.hasConditions ||= filter !== anyNode;
    return filter;
  }

  /** How many asks like this one a node has capacity for. */
  slotsFor({ size, shape }: MemberEntry, node: NodeEntry): number {
    if ((shape.requiredNode ?? node.id) !== node.id) return 0;
    if (this.transaction.deferred?.has(node)) return 0;
    const slots = slotsOn(node, size);
    const { limitOn } = this.options;
    return slots === 0 || limitOn === undefined ? slots : Math.min(slots, limitOn(node, size));
  }

  accepts(ask: MemberEntry, filter: NodeFilter, node: NodeEntry): boolean {
    if (this.slotsFor(ask, node) === 0) return false;
    if (filter.refuse(node) === undefined) return true;
    this.refusals.set(filter.key, filter);
    return false;
  }

  /** The best node for an ask by the host's score and the node sort policy. */
  pick(ask: MemberEntry, filter: NodeFilter): NodeEntry | undefined {
    const { nodes } = this.transaction;
    if (filter.score === undefined)
      return nodes.firstFit(ask.size, (node) => this.accepts(ask, filter, node));
    return pickNode(nodes, ask, {
      ...filter,
      refuse: (node) => (this.accepts(ask, filter, node) ? undefined : ""),
    });
  }

  /**
   * Groups asks into shapes, largest first.
   *
   * @param keepsOrder  merges only neighbours, so that asks of one size stay in rank order
   */
  shapesOf(asks: readonly MemberEntry[], keepsOrder = false): Shape[] {
    const all: Shape[] = [];
    const shapes = new Map<string, GrowingShape>();
    let last: GrowingShape | undefined;
    for (const ask of asks) {
      const { key, hasAffinity } = this.filterFor(ask);
      const { requiredNode, taskGroupName, tags } = ask.shape;
      const filterKey =
        key ??
        (asks.length > maxDistinctAsks ? JSON.stringify([taskGroupName, tags]) : ask.shape.key);
      const conditions = requiredNode === null ? filterKey : `${filterKey} on ${requiredNode}`;
      const name = keepsOrder || conditions === "" ? ask.size.key : `${ask.size.key} ${conditions}`;
      // Most asks are like the one before, which saves hashing a long name.
      if (last?.conditions !== conditions || last.first.size.key !== ask.size.key)
        last = shapes.get(name);
      if (last?.conditions === conditions) {
        last.asks.push(ask);
        continue;
      }
      last = { asks: [ask], first: ask, hasAffinity, conditions };
      shapes.set(name, last);
      all.push(last);
    }
    const { total } = this.transaction.partition;
    return all.sort(
      ({ first: { size: a } }, { first: { size: b } }) =>
        shareOf(b, total) - shareOf(a, total) ||
        compare(JSON.stringify(b.resources), JSON.stringify(a.resources)),
    );
  }
}
