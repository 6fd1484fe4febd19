// Holds the state of one run of the planner, which looks for nodes on which some asks fit together.
// First fit (`pack.ts`), the choice of topology domains (`place-cohort.ts`) and the backtracking
// search (`search.ts`) all test and place asks through one `Packing`.
//
// Placements are tentative. They are made in a transaction, so later asks see the capacity as used,
// and a rollback undoes them.
//
// The planner works on shapes. A gang of one launcher and 64 workers has two shapes, so a search
// need not try the workers in different orders.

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
  /** Limits how many members of a size a node may take. Default: as many as fit. */
  readonly limitOn?: ((node: NodeEntry, size: Sum) => number) | undefined;
  /** Nodes to fill first, where there is no topology request. */
  readonly preferred?: readonly NodeEntry[];
  /** Forbids backtracking, so that a failure is cheap but proves nothing. Default: false. */
  readonly isGreedy?: boolean;
  /** Ignores node filters, and the domains that running members have fixed. Default: false. */
  readonly isHypothetical?: boolean;
}

/** Asks that can be exchanged for each other, because their sizes and node filters are equal. */
export interface Shape {
  readonly asks: readonly MemberEntry[];
  /** The first of `asks`, which stands for all of them in tests of a node. */
  readonly first: MemberEntry;
  /** Whether placing another member may make the host accept a node that it refuses now. */
  readonly hasAffinity: boolean;
}

/** A shape while `shapesOf` collects its asks. `conditions` names its filter and required node. */
type GrowingShape = Shape & { readonly asks: MemberEntry[]; readonly conditions: string };

/** One run of the planner: its placements, and what the caller needs to explain a failure. */
export class Packing {
  /** A rollback of the transaction removes the placements that it undoes. */
  readonly placements: Placement[] = [];
  /** The filters that have refused a node with enough free capacity, by their keys. */
  readonly refusals = new Map<string | undefined, NodeFilter>();
  /** Whether any ask that was looked at has a node filter. */
  hasConditions = false;
  /** The work done so far, which budgets limit. A placement is one step, and scans add more. */
  steps = 0;
  /**
   * Whether a budget, a size limit or `isGreedy` has cut the search short, so that a failure proves
   * nothing. Under node filters, the search also leaves out some orders of asks without setting it.
   */
  isExhausted = false;
  /** Undoes the record of a placement. One function serves all, which saves a closure for each. */
  private readonly dropLast = (): void => void this.placements.pop();

  constructor(
    readonly view: View,
    readonly transaction: Transaction,
    readonly options: PlanOptions = {},
  ) {}

  /**
   * Allocates an ask on a node in the transaction. The caller has checked that the node accepts it.
   */
  place(ask: MemberEntry, node: NodeEntry): void {
    this.steps += 1;
    this.transaction.allocate(ask, node);
    this.placements.push({ ask, node });
    this.transaction.onRollback(this.dropLast);
  }

  /**
   * Whether the search may undo a choice to try another, given its budget of steps. If it may not,
   * the packing is marked as exhausted.
   */
  mayBacktrack(budget: number): boolean {
    const isAllowed = this.steps <= budget && !this.options.isGreedy;
    this.isExhausted ||= !isAllowed;
    return isAllowed;
  }

  /** Gives up on a problem that is too large to search. */
  giveUp(): false {
    this.isExhausted = true;
    return false;
  }

  /**
   * Returns an ask's node filter, and sets `hasConditions` unless it accepts every node. The filter
   * is valid until the next placement or request for a filter.
   */
  filterFor(ask: MemberEntry): NodeFilter {
    const filter = this.options.isHypothetical ? anyNode : nodeFilterOf(this.view, ask);
    this.hasConditions ||= filter !== anyNode;
    return filter;
  }

  /** Returns how many asks like this one a node has capacity for. Node filters are not applied. */
  slotsFor({ size, shape }: MemberEntry, node: NodeEntry): number {
    if ((shape.requiredNode ?? node.id) !== node.id) return 0;
    // The free capacity of a deferred node is outdated, so it gets no slots.
    if (this.transaction.deferred?.has(node)) return 0;
    const slots = slotsOn(node, size);
    const { limitOn } = this.options;
    return slots === 0 || limitOn === undefined ? slots : Math.min(slots, limitOn(node, size));
  }

  /** Whether a node has a slot for an ask and passes its filter. Records a filter that refuses. */
  accepts(ask: MemberEntry, filter: NodeFilter, node: NodeEntry): boolean {
    if (this.slotsFor(ask, node) === 0) return false;
    if (filter.refuse(node) === undefined) return true;
    this.refusals.set(filter.key, filter);
    return false;
  }

  /**
   * Finds the best accepting node by the host's score and the node sort policy; undefined if none.
   */
  pick(ask: MemberEntry, filter: NodeFilter): NodeEntry | undefined {
    const { nodes } = this.transaction;
    if (filter.score === undefined)
      return nodes.firstFit(ask.size, (node) => this.accepts(ask, filter, node));
    return pickNode(nodes, ask, {
      ...filter,
      // The reason is not read here.
      refuse: (node) => (this.accepts(ask, filter, node) ? undefined : ""),
    });
  }

  /**
   * Groups asks into shapes, and sorts them by the size of one ask, largest first.
   *
   * @param keepsOrder  whether asks of one size must stay in their order. Three such asks with the
   * filters A, B and A then form three shapes, and otherwise two.
   */
  shapesOf(asks: readonly MemberEntry[], keepsOrder = false): Shape[] {
    const all: Shape[] = [];
    const latestByName = new Map<string, GrowingShape>();
    let last: GrowingShape | undefined;
    for (const ask of asks) {
      const { key, hasAffinity } = this.filterFor(ask);
      const { requiredNode, taskGroupName, tags } = ask.shape;
      // Describe the ask's conditions as a text, which is empty if it has none. There are three
      // cases:
      // - The filter has a key. That is the text.
      // - It has no key, and so may treat every ask differently. The text is then the ask's unique
      //   `ask.shape.key`, which gives the ask a shape of its own.
      // - It has no key, but there are many asks. So many shapes would make the search too slow, so
      //   asks of one task group with equal tags count as alike.
      const filterKey =
        key ??
        (asks.length > maxDistinctAsks ? JSON.stringify([taskGroupName, tags]) : ask.shape.key);
      const conditions = requiredNode === null ? filterKey : `${filterKey} on ${requiredNode}`;
      // With `keepsOrder`, a shape's name is its size alone. In the example, the second A then
      // finds the shape of B, cannot join it, and starts a third shape.
      const name = keepsOrder || conditions === "" ? ask.size.key : `${ask.size.key} ${conditions}`;
      // Most asks are like the one before. `last` is then right already, which saves a lookup.
      if (last?.conditions !== conditions || last.first.size.key !== ask.size.key)
        last = latestByName.get(name);
      if (last?.conditions === conditions) {
        last.asks.push(ask);
        continue;
      }
      last = { asks: [ask], first: ask, hasAffinity, conditions };
      latestByName.set(name, last);
      all.push(last);
    }
    const { total } = this.transaction.partition;
    // Sizes are compared by their dominant share of the cluster, and their text breaks ties.
    return all.sort(
      ({ first: { size: a } }, { first: { size: b } }) =>
        shareOf(b, total) - shareOf(a, total) ||
        compare(JSON.stringify(b.resources), JSON.stringify(a.resources)),
    );
  }
}
