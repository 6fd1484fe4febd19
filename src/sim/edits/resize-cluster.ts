// Changes the nodes of a workload, to answer questions such as "what would four more nodes gain?".
//
// An added node is a copy of an existing node, its model, so that it has the labels that jobs
// select. The "largest" node is the one with the most of the resource that the workload counts,
// such as GPUs.
//
// Copies form new domains of the same size as existing ones, since bought nodes would not join a
// rack that is full. For example, if racks have 4 nodes, 6 copies are in the racks `new-rack-1` (4
// nodes) and `new-rack-2` (2 nodes).

import { refuseLabels } from "../../constraints/node-rules.js";
import { constraintTagIn, readPod } from "../../constraints/tags.js";
import { labelsBy } from "../../constraints/topology-counts.js";
import { must } from "../../core/base/fail.js";
import { optional } from "../../core/base/optional.js";
import { flavorOfNode } from "../../core/model/partition/flavor.js";
import {
  amountOf,
  type Resources,
  renderResources,
  typesOf,
} from "../../core/model/resources/resources.js";
import { renderAmount } from "../../query/render-amount.js";
import { DomainNumbering } from "../domains.js";
import { flavorsOf } from "../flavors.js";
import { gpuModelOf, isPartitionAttribute, partitionsOf } from "../logs/partitions.js";
import { hasAccelerators } from "../main-resource.js";
import { plural } from "../row-account.js";
import type { MemberPlan, NodePlan, Workload } from "../workload.js";

/** A node to add. Its resources and attributes override those of its model. */
export interface NewNode extends Partial<NodePlan> {
  /**
   * The node to copy. Default: the largest node that is in all Slurm partitions that `attributes`
   * names. If `capacity` has `gpu=0`, a node without GPUs is preferred.
   */
  readonly model?: NodePlan;
}

/**
 * Returns the workload with further nodes.
 *
 * @param added  the nodes to add, or a number of copies of the largest node
 */
export function addNodes(workload: Workload, added: number | readonly NewNode[]): Workload {
  const candidates = largestFirst(workload, workload.nodes);
  const largest = largestNodeOf(workload);
  const plans: readonly NewNode[] =
    typeof added === "number" ? Array.from({ length: added }, () => ({})) : added;
  const numbering = new DomainNumbering();
  // Consecutive new nodes that name the same model, or none, are a batch. Each batch starts new
  // domains, with the sizes of that model's domains, or else of those of the largest node.
  let domainSizes: Record<string, number> = {};
  let batchStart = 0;
  const nodes = plans.map(({ capacity = {}, attributes = {}, model: named }, i): NodePlan => {
    // These are Slurm partitions.
    const partitions = Object.keys(attributes).filter(isPartitionAttribute);
    const inPartitions = (node: NodePlan): boolean =>
      partitions.every((key) => node.attributes?.[key]);
    // True for `gpu=0`: `hasAccelerators` looks only at the keys, even if their amount is zero.
    const wantsNoGpus = hasAccelerators(capacity) && !hasAccelerators(withoutZeros(capacity));
    const model =
      named ??
      candidates.find(
        (node) => inPartitions(node) && !(wantsNoGpus && hasAccelerators(node.capacity)),
      ) ??
      candidates.find(inPartitions) ??
      largest;
    if (i === 0 || named !== plans[i - 1]?.model) {
      domainSizes = domainSizesOf(named ?? largest, workload);
      batchStart = i;
    }
    const inherited = Object.entries(model.attributes ?? {}).filter(
      ([key]) => partitions.length === 0 || !isPartitionAttribute(key),
    );
    const numbered = numbering.next(domainSizes, i - batchStart);
    // The prefix keeps a copy out of the existing domains, even if its attributes name one.
    const domains = Object.entries(numbered).map(([level, name]) => [
      level,
      `new-${attributes[level] ?? name}`,
    ]);
    const id = `${model.id}-new-${i + 1}`;
    // The host name is replaced, so that pod anti-affinity sees each copy as a different host.
    const labels = [
      ...inherited,
      ...Object.entries(attributes),
      ...domains,
      ["kubernetes.io/hostname", id],
    ];
    return {
      id,
      capacity: withoutZeros({ ...model.capacity, ...capacity }),
      attributes: Object.fromEntries(labels),
    };
  });
  return { ...workload, nodes: [...workload.nodes, ...nodes] };
}

function withoutZeros(capacity: Resources): Resources {
  return Object.fromEntries(Object.entries(capacity).filter(([, amount]) => amount > 0));
}

/** The largest node; among equals, the first. */
export function largestNodeOf(workload: Workload): NodePlan {
  return must(largestFirst(workload, workload.nodes)[0], "a workload has nodes");
}

/**
 * Returns a function that finds the best node to copy for a task group. Among the nodes that the
 * group's constraints and flavors allow, that is the node that holds the most members. A group
 * without GPUs prefers nodes without any. The function returns undefined if no such node holds a
 * member.
 */
export function nodeFinder(workload: Workload): (group: MemberPlan) => NodePlan | undefined {
  const nodes = largestFirst(workload, workload.nodes);
  const settings = flavorsOf(workload);
  // For each combination of flavors and constraints: one allowed node of each capacity.
  const known = new Map<string, NodePlan[]>();
  return ({ size, tags = {}, flavors }) => {
    const text = constraintTagIn(tags);
    const kinds = known.getOrInsertComputed(`${flavors} ${text}`, () => {
      const constraints = readPod(text).constraints ?? {};
      const allowed = nodes.filter(
        ({ id, attributes = {} }) =>
          !refuseLabels(constraints, { id, labels: labelsBy(id, attributes) }) &&
          (flavors?.includes(flavorOfNode(settings, attributes)) ?? true),
      );
      const byCapacity = Map.groupBy(allowed, ({ capacity }) => renderResources(capacity));
      return [...byCapacity.values()].flatMap((same) => same.slice(0, 1));
    });
    // How many members fit on a node, with a fraction.
    const membersOn = ({ capacity }: NodePlan): number =>
      Math.min(...typesOf(size).map((type) => amountOf(capacity, type) / amountOf(size, type)));
    const wastes = ({ capacity }: NodePlan): number =>
      Number(hasAccelerators(capacity) && !hasAccelerators(size));
    return kinds
      .filter((node) => membersOn(node) >= 1)
      .sort((a, b) => wastes(a) - wastes(b) || membersOn(b) - membersOn(a))[0];
  };
}

/**
 * Returns the number of nodes in a node's domain at each topology level, such as `{ rack: 4 }`. A
 * level is left out if the node lacks its label, or if the domain is the whole cluster.
 */
function domainSizesOf(model: NodePlan, { config, nodes }: Workload): Record<string, number> {
  const sizes: [string, number][] = [];
  let domain = nodes;
  // The levels are listed widest first, so each domain is searched within the previous one.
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

/**
 * Describes the nodes by which two clusters differ, such as `adds 2 nodes of 8 gpu`. Undefined if
 * they have the same numbers of each kind of node.
 */
export function describeResize(before: Workload, after: Workload): string | undefined {
  // For each kind of node, its number after the change minus its number before.
  const changes = new Map<string, number>();
  for (const kind of before.nodes.map(describeNode))
    changes.set(kind, (changes.get(kind) ?? 0) - 1);
  for (const kind of after.nodes.map(describeNode)) changes.set(kind, (changes.get(kind) ?? 0) + 1);
  const parts = [...changes]
    .filter(([, count]) => count !== 0)
    .map(
      ([kind, count]) =>
        `${count > 0 ? "adds" : "removes"} ${plural(Math.abs(count), "node")} ${kind}`,
    );
  return parts.join("; ") || undefined;
}

/** Describes a kind of node, such as `of 8 gpu (h100) in partition train`. */
function describeNode(node: NodePlan): string {
  const amounts = Object.keys(node.capacity)
    .sort()
    .map((type) => `${renderAmount(type, amountOf(node.capacity, type))} ${type}`);
  const partitions = partitionsOf(node).sort().join(" and ");
  const model = gpuModelOf(node);
  return `of ${amounts.join(", ")}${model ? ` (${model})` : ""}${partitions && ` in partition ${partitions}`}`;
}

function largestFirst({ resource }: Workload, nodes: readonly NodePlan[]): NodePlan[] {
  return [...nodes].sort((a, b) => amountOf(b.capacity, resource) - amountOf(a.capacity, resource));
}
