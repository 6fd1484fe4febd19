import type { Millis } from "../../core/base/time.js";
import type { Quantity } from "../../core/model/resources/resources.js";
import type { Columns } from "./page-data.js";

/** The columns of a page that tell of nodes. */
type NodeColumns = Pick<
  Columns,
  "nodeCapacity" | "capacity" | "capacityAt" | Extract<keyof Columns, `away${string}`>
>;

/** A node of which somebody has heard. */
interface Known {
  readonly number: number;
  /** The most that it ever had. */
  capacity: Quantity;
  /** Null while it is there. */
  awaySince: Millis | null;
}

/** A time for which a node was not there. */
interface Absence {
  readonly node: number;
  readonly from: Millis;
  /** -1: it never came back. */
  readonly lasts: Millis;
}

/** Which nodes there were, and when they were away. */
export class NodeTimes {
  private readonly nodes = new Map<string, Known>();
  private readonly absences: Absence[] = [];
  private readonly current = new Map<string, Quantity>();
  private total: Quantity = 0;
  private readonly totals = new Map<Millis, Quantity>();

  /** In the order in which they came for the first time. */
  get names(): readonly string[] {
    return [...this.nodes.keys()];
  }

  /** A node comes, or has another capacity from now on. One that is new was away until now. */
  come(id: string, capacity: Quantity, now: Millis): void {
    const node = this.nodes.get(id) ?? { number: this.nodes.size, capacity, awaySince: 0 };
    this.nodes.set(id, node);
    node.capacity = Math.max(node.capacity, capacity);
    const { number, awaySince: from } = node;
    if (from !== null && from < now) {
      this.absences.push({ node: number, from, lasts: now - from });
    }
    node.awaySince = null;
    this.setCapacity(id, capacity, now);
  }

  /** A node goes. */
  go(id: string, now: Millis): void {
    const node = this.nodes.get(id);
    if (node !== undefined) node.awaySince ??= now;
    this.setCapacity(id, 0, now);
  }

  /** The place of a node in the list; one of which nobody has told was always there. */
  numberOf(id: string): number {
    if (!this.nodes.has(id)) this.come(id, 0, 0);
    return this.nodes.get(id)?.number ?? -1;
  }

  /** What the page is told of them. */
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
