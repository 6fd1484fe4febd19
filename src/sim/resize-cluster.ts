import { must } from "../core/base/fail.js";
import { optional } from "../core/base/optional.js";
import { amountOf } from "../core/model/resources/resources.js";
import { renderAmount } from "../query/render-amount.js";
import { DomainNumbering } from "./domains.js";
import { isPartitionAttribute, partitionsOf } from "./logs/partitions.js";
import { plural } from "./row-account.js";
import type { NodePlan, Workload } from "./workload.js";

/**
 * Adds nodes modelled on the largest node, or on the largest of the Slurm partitions they name.
 *
 * @param added  a number of copies, or nodes whose resources and attributes override the model's
 */
export function addNodes(workload: Workload, added: number | readonly NodePlan[]): Workload {
  const candidates = largestFirst(workload, workload.nodes);
  const largest = must(candidates[0], "a workload has nodes");
  const plans: readonly Partial<NodePlan>[] =
    typeof added === "number" ? Array.from({ length: added }, () => ({})) : added;
  const sizes = domainSizesOf(largest, workload);
  const numbering = new DomainNumbering();
  const nodes = plans.map(({ capacity, attributes = {} }, i): NodePlan => {
    const partitions = Object.keys(attributes).filter(isPartitionAttribute);
    const model =
      candidates.find((node) => partitions.every((key) => node.attributes?.[key])) ?? largest;
    const inherited = Object.entries(model.attributes ?? {}).filter(
      ([key]) => partitions.length === 0 || !isPartitionAttribute(key),
    );
    const domains = Object.entries(numbering.next(sizes, i)).map(([level, name]) => [
      level,
      `new-${attributes[level] ?? name}`,
    ]);
    const id = `${model.id}-new-${i + 1}`;
    // Pod anti-affinity must see each copy as a different host.
    const labels = [
      ...inherited,
      ...Object.entries(attributes),
      ...domains,
      ["kubernetes.io/hostname", id],
    ];
    return {
      id,
      capacity: { ...model.capacity, ...capacity },
      attributes: Object.fromEntries(labels),
    };
  });
  return { ...workload, nodes: [...workload.nodes, ...nodes] };
}

/** The size of a node's domain at each level, except for domains that span the whole cluster. */
function domainSizesOf(model: NodePlan, { config, nodes }: Workload): Record<string, number> {
  const sizes: [string, number][] = [];
  let domain = nodes;
  for (const level of config.partitions[0]?.topologyLevels ?? []) {
    const name = model.attributes?.[level];
    domain = domain.filter(({ attributes }) => attributes?.[level] === name);
    if (name !== undefined && domain.length < nodes.length) sizes.push([level, domain.length]);
  }
  return Object.fromEntries(sizes);
}

/** Removes the `count` largest nodes; among equals, those listed last. */
export function removeNodes(workload: Workload, count: number): Workload {
  const removed = new Set(largestFirst(workload, [...workload.nodes].reverse()).slice(0, count));
  return replaceNodes(
    workload,
    workload.nodes.filter((node) => !removed.has(node)),
  );
}

/** Replaces the cluster, and drops the failures of nodes that are no longer in it. */
export function replaceNodes(workload: Workload, nodes: readonly NodePlan[]): Workload {
  const ids = new Set(nodes.map(({ id }) => id));
  const faults = workload.faults?.filter(({ nodeID }) => ids.has(nodeID));
  return { ...workload, nodes, ...optional("faults", faults) };
}

/** Describes the nodes by which two clusters differ, such as `adds 2 nodes of 8 gpu`. */
export function describeResize(before: Workload, after: Workload): string | undefined {
  const changes = new Map<string, number>();
  for (const [{ nodes }, sign] of [
    [before, -1],
    [after, 1],
  ] as const) {
    for (const kind of nodes.map(describeNode)) changes.set(kind, (changes.get(kind) ?? 0) + sign);
  }
  const parts = [...changes]
    .filter(([, count]) => count !== 0)
    .map(
      ([kind, count]) =>
        `${count > 0 ? "adds" : "removes"} ${plural(Math.abs(count), "node")} ${kind}`,
    );
  return parts.join("; ") || undefined;
}

function describeNode(node: NodePlan): string {
  const amounts = Object.keys(node.capacity)
    .sort()
    .map((type) => `${renderAmount(type, amountOf(node.capacity, type))} ${type}`);
  const partitions = partitionsOf(node).sort().join(" and ");
  return `of ${amounts.join(", ")}${partitions && ` in partition ${partitions}`}`;
}

function largestFirst({ resource }: Workload, nodes: readonly NodePlan[]): NodePlan[] {
  return [...nodes].sort((a, b) => amountOf(b.capacity, resource) - amountOf(a.capacity, resource));
}
