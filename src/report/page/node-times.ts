import type { Millis } from "../../core/base/time.js";
import type { Quantity } from "../../core/model/resources/resources.js";
import type { Columns } from "./page-data.js";

type NodeColumns = Pick<
  Columns,
  "nodeCapacity" | "capacity" | "capacityAt" | Extract<keyof Columns, `away${string}`>
>;

interface NodeEntry {
  readonly number: number;
  /** Its peak capacity. */
  capacity: Quantity;
  /** Null while the node is present. */
  awaySince: Millis | null;
}

interface Absence {
  readonly node: number;
  readonly from: Millis;
  /** -1 if the node never returned. */
  readonly lasts: Millis;
}

/** Records the nodes of a run, their absences and the total capacity. */
export class NodeTimes {
  private readonly nodes = new Map<string, NodeEntry>();
  private readonly absences: Absence[] = [];
  private readonly current = new Map<string, Quantity>();
  private total: Quantity = 0;
  private readonly totals = new Map<Millis, Quantity>();

  /** In order of first appearance. */
  get names(): readonly string[] {
    return [...this.nodes.keys()];
  }

  /** Adds or resizes a node. A new node counts as absent until now. */
  come(id: string, capacity: Quantity, now: Millis): void {
    const node = this.nodes.getOrInsertComputed(id, () => ({
      number: this.nodes.size,
      capacity,
      awaySince: 0,
    }));
    node.capacity = Math.max(node.capacity, capacity);
    const { number, awaySince: from } = node;
    if (from !== null && from < now) {
      this.absences.push({ node: number, from, lasts: now - from });
    }
    node.awaySince = null;
    this.setCapacity(id, capacity, now);
  }

  /** Removes a node. */
  go(id: string, now: Millis): void {
    const node = this.nodes.get(id);
    if (node !== undefined) node.awaySince ??= now;
    this.setCapacity(id, 0, now);
  }

  /** The index of a node. An unknown node counts as present from the start. */
  numberOf(id: string): number {
    if (!this.nodes.has(id)) this.come(id, 0, 0);
    return this.nodes.get(id)?.number ?? -1;
  }

  /** The recorded data as page columns. */
  columns(): NodeColumns {
    const gone = [...this.nodes.values()].flatMap(({ number, awaySince: from }) =>
      from === null ? [] : [{ node: number, from, lasts: -1 }],
    );
    const absences = [...this.absences, ...gone];
    return {
      nodeCapacity: Float64Array.from(this.nodes.values(), ({ capacity }) => capacity),
      capacityAt: Float64Array.from(this.totals.keys()),
      capacity: Float64Array.from(this.totals.values()),
      awayNode: Float64Array.from(absences, ({ node }) => node),
      awayFrom: Float64Array.from(absences, ({ from }) => from),
      awayLasts: Float64Array.from(absences, ({ lasts }) => lasts),
    };
  }

  private setCapacity(id: string, capacity: Quantity, now: Millis): void {
    const change = capacity - (this.current.get(id) ?? 0);
    if (change === 0) return;
    this.current.set(id, capacity);
    this.total += change;
    this.totals.set(now, this.total);
  }
}
