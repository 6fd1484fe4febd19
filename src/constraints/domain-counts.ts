import type { Pod } from "./book.js";
import type { NodeInfo, TopologyCounts } from "./topology-counts.js";

/** Which pods to count, and how to group their nodes. */
export interface Count {
  /** The cache key. */
  readonly text: string;
  /** The domain of a node; undefined excludes the node. */
  readonly valueAt: (node: NodeInfo) => string | undefined;
  readonly counts: (pod: Pod) => boolean;
}

/** The number of matching pods in each topology domain. */
export class DomainCounts {
  private readonly nodes = new Map<string, { readonly value: string; readonly pods: number }>();
  private readonly values = new Map<string, { nodes: number; pods: number }>();
  private log: readonly string[] | undefined;
  private read = 0;
  private range: { readonly fewest: number; readonly most: number } | undefined;

  constructor(
    private readonly topology: TopologyCounts,
    private readonly count: Count,
  ) {}

  /** The count in one domain. */
  at(value: string): number {
    return this.values.get(value)?.pods ?? 0;
  }

  /** The number of domains. */
  get size(): number {
    return this.values.size;
  }

  /** The smallest count; 0 without domains. */
  get fewest(): number {
    return this.bounds().fewest;
  }

  /** The largest count. */
  get most(): number {
    return this.bounds().most;
  }

  /** Recounts the nodes that changed since the last call. */
  refresh(): this {
    const { log, nodes } = this.topology;
    if (log !== this.log) {
      this.log = log;
      this.nodes.clear();
      this.values.clear();
      this.range = undefined;
      for (const id of nodes.keys()) this.recount(id);
    } else for (; this.read < log.length; this.read++) this.recount(log[this.read] ?? "");
    this.read = log.length;
    return this;
  }

  private recount(id: string): void {
    const node = this.topology.nodes.get(id);
    const value = node === undefined ? undefined : this.count.valueAt(node);
    const pods = node === undefined ? 0 : node.pods.filter(this.count.counts).length;
    const known = this.nodes.get(id);
    if (known?.value === value && (known === undefined || known.pods === pods)) return;
    if (known !== undefined) this.shift(known.value, -1, -known.pods);
    if (value === undefined) this.nodes.delete(id);
    else {
      this.nodes.set(id, { value, pods });
      this.shift(value, 1, pods);
    }
    this.range = undefined;
  }

  private shift(value: string, nodes: number, pods: number): void {
    const total = this.values.get(value) ?? { nodes: 0, pods: 0 };
    total.nodes += nodes;
    total.pods += pods;
    if (total.nodes === 0) this.values.delete(value);
    else this.values.set(value, total);
  }

  private bounds() {
    if (this.range === undefined) {
      let [fewest, most] = [Number.POSITIVE_INFINITY, 0];
      for (const { pods } of this.values.values()) {
        fewest = Math.min(fewest, pods);
        most = Math.max(most, pods);
      }
      this.range = { fewest: this.values.size === 0 ? 0 : fewest, most };
    }
    return this.range;
  }
}
