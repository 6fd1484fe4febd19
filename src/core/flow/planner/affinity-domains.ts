import type { NodeEntry } from "../../index/entries.js";
import type { Packing, Shape } from "./packing.js";

/**
 * Lists the sets of nodes, such as zones, to which a required pod affinity would confine a gang.
 * The host's rules are opaque, so each set is found by placing one member, and asking where the
 * other members may then run.
 */
export function* affinityDomains(
  packing: Packing,
  shapes: readonly Shape[],
  nodes: readonly NodeEntry[],
): Generator<ReadonlySet<NodeEntry>> {
  if (!shapes.some(({ hasAffinity }) => hasAffinity)) return;
  const uncovered = new Set(nodes);
  for (const node of uncovered) {
    const anchor = shapes.find(({ first }) => packing.filterFor(first).refuse(node) === undefined);
    if (anchor === undefined) continue;
    const checkpoint = packing.transaction.checkpoint();
    packing.place(anchor.first, node);
    const domain = new Set([node]);
    for (const { asks, hasAffinity } of shapes) {
      const ask = asks.at(-1);
      if (!hasAffinity || ask === undefined) continue;
      const { refuse } = packing.filterFor(ask);
      for (const other of uncovered) if (refuse(other) === undefined) domain.add(other);
    }
    packing.transaction.rollback(checkpoint);
    for (const member of domain) uncovered.delete(member);
    yield domain;
  }
}
