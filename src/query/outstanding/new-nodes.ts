import { pickNode } from "../../core/flow/member/pick-node.js";
import { termsOf } from "../../core/flow/member/terms.js";
import type { MemberEntry, NodeEntry, PartitionEntry } from "../../core/index/entries.js";
import { couldHold } from "../../core/index/scarcity.js";
import { Transaction } from "../../core/ledger/transaction.js";
import type { View } from "../../core/ledger/view.js";
import type { Amounts } from "../../core/model/resources/amounts.js";
import type { Resources } from "../../core/model/resources/resources.js";

/** A kind of node that an autoscaler can bring. */
export interface NodeShape {
  readonly name: string;
  readonly resources: Resources;
  /** What the host is shown of it; absent: none. */
  readonly attributes?: Readonly<Record<string, string>>;
}

/**
 * Where asks would stand if nodes came: in what is free first, then on new nodes. Everything is as
 * it was after `rewind`.
 */
export class NewNodes {
  private readonly transaction: Transaction;
  private readonly names: string[] = [];
  private readonly shapes: readonly { readonly shape: NodeShape; readonly total: Amounts }[];

  constructor(
    private readonly view: View,
    private readonly partition: PartitionEntry,
    shapes: readonly NodeShape[],
  ) {
    this.shapes = shapes.map((shape) => {
      return { shape, total: view.names.amountsOf(shape.resources) };
    });
    this.transaction = new Transaction(partition);
  }

  /** Finds a place for all of some asks, or for none. */
  place(asks: readonly MemberEntry[]): boolean {
    const checkpoint = this.transaction.checkpoint();
    const before = this.names.length;
    const isPlaced = asks.every((ask) => {
      const node = this.findNode(ask);
      if (node !== undefined) this.transaction.allocate(ask, node);
      return node !== undefined;
    });
    if (isPlaced) return true;
    this.transaction.rollback(checkpoint);
    this.names.length = before;
    return false;
  }

  /** How many new nodes that took, by the name of their shape. */
  count(): ReadonlyMap<string, number> {
    const counts = new Map<string, number>();
    for (const name of this.names) counts.set(name, (counts.get(name) ?? 0) + 1);
    return counts;
  }

  /** Sets the nodes right. */
  rewind(): void {
    this.transaction.rollback();
  }

  private findNode(ask: MemberEntry): NodeEntry | undefined {
    const { nodeIndex } = this.partition;
    const known = pickNode(nodeIndex, ask, termsOf(this.view, ask));
    if (known !== undefined) return known;
    for (const { shape, total } of this.shapes) {
      if (!couldHold({ total, occupied: [] }, ask.size)) continue;
      const checkpoint = this.transaction.checkpoint();
      const node = this.transaction.addNode(this.view.names, shape.resources, shape.attributes);
      this.names.push(shape.name);
      if (termsOf(this.view, ask).refuse(node) === undefined) return node;
      this.transaction.rollback(checkpoint);
      this.names.pop();
    }
    return undefined;
  }
}
