import type { Node } from "../../model/node/node.js";

/** A domain, with its parts, which are created on first use. */
export class DomainOf<N extends Pick<Node, "attributes"> & { readonly ordinal: number }> {
  private readonly children = new Map<string, ReadonlyMap<string | undefined, DomainOf<N>>>();
  private readonly byLevel = new Map<string, readonly DomainOf<N>[]>();
  private knownOrdinals: Int32Array | null = null;

  /**
   * @param nodes  ascending by id
   * @param labels  widest level first; undefined for nodes that lack the attribute
   */
  constructor(
    readonly nodes: readonly N[],
    readonly labels: ReadonlyMap<string, string | undefined>,
  ) {}

  /** The positions of its nodes in the partition, for scans of flat arrays. */
  get ordinals(): Int32Array {
    this.knownOrdinals ??= new Int32Array(this.nodes.map(({ ordinal }) => ordinal));
    return this.knownOrdinals;
  }

  /** Visits this domain and, of the parts created so far, those that contain a node. */
  visitAround(node: N, visit: (domain: DomainOf<N>) => void): void {
    visit(this);
    if (this.children.size === 0) return;
    for (const [key, parts] of this.children)
      parts.get(node.attributes[key])?.visitAround(node, visit);
  }

  /** Its parts by the value of one attribute. Nodes without the attribute form one part. */
  split(key: string): DomainOf<N>[] {
    return this.labels.has(key) ? [this] : [...this.childrenBy(key).values()];
  }

  /**
   * Its domains at the last of `keys`. A domain is identified by its values for all keys, so
   * equally named racks of two blocks differ. A node without the last attribute is in none.
   */
  domainsAt(keys: readonly string[]): readonly DomainOf<N>[] {
    const level = JSON.stringify(keys);
    const known = this.byLevel.get(level);
    if (known !== undefined) return known;
    let parts: DomainOf<N>[] = [this];
    for (const key of keys) parts = parts.flatMap((part) => part.split(key));
    const domains = parts.filter(({ labels }) => labels.get(keys.at(-1) ?? "") !== undefined);
    if (domains.length > 0) this.byLevel.set(level, domains);
    return domains;
  }

  /** Its part at the last of `keys` whose values are those of a node. */
  findPart(keys: readonly string[], { attributes }: N): DomainOf<N> | undefined {
    let part: DomainOf<N> | undefined = this;
    for (const key of keys) {
      if (!part?.labels.has(key)) part = part?.childrenBy(key).get(attributes[key]);
      else if (part.labels.get(key) !== attributes[key]) return undefined;
    }
    return part;
  }

  private childrenBy(key: string): ReadonlyMap<string | undefined, DomainOf<N>> {
    const known = this.children.get(key);
    if (known !== undefined) return known;
    const children = new Map<string | undefined, DomainOf<N>>();
    for (const [value, nodes] of Map.groupBy(this.nodes, ({ attributes }) => attributes[key])) {
      // Keys come from users: one that no node has must leave nothing behind.
      if (value === undefined && nodes.length === this.nodes.length)
        return children.set(value, this);
      children.set(value, new DomainOf(nodes, new Map(this.labels).set(key, value)));
    }
    this.children.set(key, children);
    return children;
  }
}

/**
 * The attribute keys that identify a domain of a level, widest first. A level that the partition
 * does not list is a topology of its own, with that one key.
 */
export function keysDownTo(
  levels: readonly string[] | undefined,
  level: string,
): readonly string[] {
  // `slice` is slow on a frozen array.
  const keys: string[] = [];
  for (const key of levels ?? []) {
    keys.push(key);
    if (key === level) return keys;
  }
  return [level];
}
