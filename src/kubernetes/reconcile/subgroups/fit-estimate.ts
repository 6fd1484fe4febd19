import { refusePorts } from "../../../constraints/host-ports.js";
import { refuseNode } from "../../../constraints/index.js";
import { labelOf, matchesLabels } from "../../../constraints/selectors.js";
import { groupBy } from "../../../core/base/group-by.js";
import { ascending } from "../../../core/base/order.js";
import { fits, minus, type Resources } from "../../../core/model/resources/resources.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Pod } from "../../cache/entries.js";
import { isSchedulable } from "../../cache/pod-state.js";
import { VolumePlan } from "../../filters/volume-plan.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";
import type { NodeFacts } from "../../objects/read-node.js";
import { attributesOf } from "../gangs/topology.js";
import { fillQuorums, type GroupNode, podsWithin } from "./group-tree.js";
import { isComplete } from "./progress.js";
import { smallestFirst } from "./select-children.js";
import { domainAround, nodesIn, requiredKeysOf, type SharedDomain } from "./shared-domain.js";

/** Bounds on one estimate: nodes visited, and orders in which the children of a group are tried. */
const [maxSteps, maxOrders] = [200_000, 8];

/** Whether a group could start with different children, of which the smallest may not fit. */
export function hasAlternatives(node: GroupNode): boolean {
  const { children } = node;
  if (children.some(hasAlternatives)) return true;
  if (fillQuorums(node, children).chosen.size === children.length) return false;
  const pods = children.flatMap(podsWithin);
  const differ = (values: readonly unknown[]): boolean =>
    new Set([...new Set(values)].map((value) => JSON.stringify(value))).size > 1;
  return (
    children.some((child) => child.children.length > 0) ||
    pods.some(({ facts }) => facts.claims) ||
    differ(children.map(({ topology }) => topology)) ||
    differ(pods.map(({ facts }) => facts.resources)) ||
    differ(pods.map(({ facts }) => facts.hostPorts)) ||
    differ(pods.map(({ facts }) => facts.constraints))
  );
}

/**
 * Descendants with which a group probably fits in a domain now, or else once that is idle. The
 * core plans only a fixed set of members, so this decides which set it is given.
 */
export function findFittingGroups(
  book: ClusterBook,
  group: GroupNode,
  domain: SharedDomain,
): ReadonlySet<GroupNode> {
  const nodes = nodesIn(book, domain);
  return new Set(
    // Quotas are not estimated, and the smallest are likeliest to be within them.
    new FirstFit(book, { takes: "smallest" }).tryGroup(group, nodes) ??
      new FirstFit(book).tryGroup(group, nodes) ??
      new FirstFit(book, { isIdle: true }).tryGroup(group, nodes),
  );
}

/** Required domains in which a group probably fits now with all its complete descendants. */
export function findDomainsForAll(
  book: ClusterBook,
  group: GroupNode,
  domain: SharedDomain,
): ReadonlyMap<GroupNode, SharedDomain> | undefined {
  const fit = new FirstFit(book, { takes: "all" });
  if (!fit.tryGroup(group, nodesIn(book, domain))) return undefined;
  const domains = new Map<GroupNode, SharedDomain>();
  const visit = (node: GroupNode, outer: SharedDomain): void => {
    const own = domainAround(book, node, outer, fit.anchors.get(node)?.labels);
    domains.set(node, own);
    for (const child of node.children) visit(child, own);
  };
  visit(group, domain);
  return domains;
}

/** The pods on a node, and what they leave free. */
interface NodeLoad {
  readonly pods: readonly PodFacts[];
  readonly free: Resources;
}

/** Whether host ports or a required anti-affinity keep a pod off the node of other pods. */
function conflictsWith(
  { hostPorts = [], constraints, namespace }: PodFacts,
  pods: readonly PodFacts[],
): boolean {
  const terms =
    constraints?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  return (
    refusePorts(hostPorts, pods) !== undefined ||
    terms.some(({ labelSelector }) =>
      pods.some((pod) => pod.namespace === namespace && matchesLabels(labelSelector, pod.labels)),
    )
  );
}

/** Places minimums within their required domains, looking at one node at a time. */
class FirstFit {
  /** A node in the domain of each placed group. */
  readonly anchors = new Map<GroupNode, NodeFacts | undefined>();
  private readonly loads = new Map<NodeFacts, NodeLoad>();
  private readonly undo: (readonly [NodeFacts, NodeLoad])[] = [];
  private steps = 0;

  constructor(
    private readonly book: ClusterBook,
    private readonly options: {
      readonly isIdle?: boolean;
      readonly takes?: "all" | "smallest";
    } = {},
  ) {}

  /** Returns the groups that were placed. On failure nothing stays placed. */
  tryGroup(group: GroupNode, nodes: readonly NodeFacts[]): GroupNode[] | undefined {
    const pods = group.pods
      .filter((pod) => isSchedulable(this.book, pod))
      .slice(0, group.minMember);
    if (pods.length < group.minMember || this.steps > maxSteps) return undefined;
    const all = smallestFirst(group.children);
    const children = this.options.takes === "smallest" ? [...fillQuorums(group, all).chosen] : all;
    const checkpoint = this.undo.length;
    for (const domain of this.domainsOf(group, nodes)) {
      this.anchors.set(group, domain[0]);
      for (let first = 0; first < Math.min(maxOrders, children.length || 1); first++) {
        const order = [...children.slice(first), ...children.slice(0, first)];
        const placed =
          pods.every((pod) => this.tryPod(pod, domain)) && this.tryChildren(group, order, domain);
        if (placed) return [group, ...placed];
        for (const [node, load] of this.undo.splice(checkpoint).reverse())
          this.loads.set(node, load);
        if (this.steps > maxSteps) return undefined;
      }
    }
    return undefined;
  }

  private tryChildren(
    group: GroupNode,
    order: readonly GroupNode[],
    nodes: readonly NodeFacts[],
  ): GroupNode[] | undefined {
    const placed: GroupNode[] = [];
    const tryChild = (child: GroupNode): boolean => {
      const groups = this.tryGroup(child, nodes);
      placed.push(...(groups ?? []));
      return groups !== undefined;
    };
    const isPlaced =
      this.options.takes === "all"
        ? order.every((child) => !isComplete(this.book, child) || tryChild(child))
        : fillQuorums(group, order, tryChild).shortfall === null;
    return isPlaced ? placed : undefined;
  }

  private initialOf({ name, allocatable }: NodeFacts): NodeLoad {
    const bound = this.options.isIdle ? [] : [...(this.book.nodes.get(name)?.pods ?? [])];
    const pods = bound.map(({ facts }) => facts);
    return {
      pods,
      free: pods.reduce((free, { resources }) => minus(free, resources), allocatable),
    };
  }

  private tryPod({ facts }: Pod, nodes: readonly NodeFacts[]): boolean {
    const { resources, constraints, claims } = facts;
    const volumes = claims && this.book.storage.resolve(facts);
    if (typeof volumes === "string") return false;
    for (const node of nodes) {
      this.steps++;
      const load = this.loads.get(node) ?? this.initialOf(node);
      this.loads.set(node, load);
      if (!fits(load.free, resources) || conflictsWith(facts, load.pods)) continue;
      if (refuseNode(constraints ?? {}, { id: node.name, ...node })) continue;
      if (volumes && typeof new VolumePlan(this.book).tryNode(volumes, node) === "string") continue;
      this.undo.push([node, load]);
      this.loads.set(node, { pods: [...load.pods, facts], free: minus(load.free, resources) });
      return true;
    }
    return false;
  }

  private domainsOf(group: GroupNode, nodes: readonly NodeFacts[]): Iterable<readonly NodeFacts[]> {
    const keys = requiredKeysOf(this.book, group);
    if (keys.length === 0) return [nodes];
    this.steps += nodes.length;
    const domains = groupBy(nodes, ({ labels }) => {
      const attributes = attributesOf(this.book, labels);
      const values = keys.map((key) => labelOf(attributes, key));
      return values.includes(undefined) ? undefined : values.join();
    });
    domains.delete(undefined);
    return [...domains.values()].sort(ascending(({ length }) => length));
  }
}
