import type { Pod } from "./book.js";
import { addCount } from "./placed-pods.js";
import type { NodeInfo, TopologyCounts } from "./topology-counts.js";

/** Which pods to count, and how to group their nodes. */
export interface Count {
  /** The cache key. */
  readonly text: string;
  /** The domain of a node; undefined excludes the node. */
  readonly valueAt: (node: NodeInfo) => string | undefined;
  readonly counts: (pod: Pod) => boolean;
  /** The nodes that have such pods at present, and perhaps others. */
  readonly findNodes: () => ReadonlyMap<string, unknown>;
}

/** The number of matching pods in each topology domain that has any. */
export class DomainCounts {
  private readonly nodes = new Map<string, { readonly value: string; readonly pods: number }>();
  private readonly values = new Map<string, number>();
  private log: readonly string[] | undefined;
  private read = 0;
  private range: { readonly fewest: number; readonly most: number } | undefined;

  constructor(
    private readonly topology: TopologyCounts,
    private readonly count: Count,
  ) {}

  at(value: string): number {
    return this.values.get(value) ?? 0;
  }

  get size(): number {
    return this.values.size;
  }

  /** The smallest count; 0 without domains. */
  get fewest(): number {
    return this.bounds().fewest;
  }

  get most(): number {
    return this.bounds().most;
  }

  /** Recounts the nodes that changed since the last call. */
  refresh(): this {
    const { log } = this.topology;
    const nodes = this.count.findNodes();
    // A full recount is also cheaper if the unread log is longer than the list of nodes to count.
    if (log !== this.log || log.length - this.read > nodes.size) {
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
    const pods = node === undefined ? 0 : node.pods.filter(this.count.counts).length;
    const value = node === undefined || pods === 0 ? undefined : this.count.valueAt(node);
    const known = this.nodes.get(id);
    if (known?.value === value && (known === undefined || known.pods === pods)) return;
    if (known !== undefined) addCount(this.values, known.value, -known.pods);
    if (value === undefined) this.nodes.delete(id);
    else {
      this.nodes.set(id, { value, pods });
      addCount(this.values, value, pods);
    }
    this.range = undefined;
  }

  private bounds() {
    if (this.range === undefined) {
      let [fewest, most] = [Number.POSITIVE_INFINITY, 0];
      for (const pods of this.values.values()) {
        fewest = Math.min(fewest, pods);
        most = Math.max(most, pods);
      }
      this.range = { fewest: this.values.size === 0 ? 0 : fewest, most };
    }
    return this.range;
  }
}
