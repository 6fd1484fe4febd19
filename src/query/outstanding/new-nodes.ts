// `NewNodes` works out how many nodes an autoscaler has to add. It places one demand after another
// in a transaction, first in free capacity and then on imaginary new nodes. The caller reads
// `count`, and undoes everything with `rollback`. For example, three asks of 4 GPUs meet a cluster
// with 4 free, and the only node type (shape) has 8. The first ask takes the free GPUs, the second
// adds a node, and the third joins it.
//
// Most demands are placed ask by ask (`placeOneByOne`). A gang that needs one topology domain, or
// has a remainder, is planned as a whole: `grow` adds the fewest nodes with which the planner
// succeeds.

import { optional } from "../../core/base/optional.js";
import { hasHostFilter, nodeFilterOf } from "../../core/flow/member/node-filter.js";
import { pickNode } from "../../core/flow/member/pick-node.js";
import { expectedAsk } from "../../core/flow/planner/assumed-members.js";
import type { Placement, PlanOptions } from "../../core/flow/planner/packing.js";
import { isPlan, planPlacement } from "../../core/flow/planner/plan.js";
import { spreadRemainder } from "../../core/flow/planner/remainder.js";
import type { Demand } from "../../core/index/asks/demand.js";
import type {
  ApplicationEntry,
  MemberEntry,
  NodeEntry,
  PartitionEntry,
} from "../../core/index/entries.js";
import { couldHold } from "../../core/index/nodes/capacity.js";
import { keysDownTo } from "../../core/index/nodes/domain.js";
import type { ReservationEntry } from "../../core/index/reservations/reservation-entry.js";
import { Transaction } from "../../core/ledger/transaction.js";
import type { View } from "../../core/ledger/view.js";
import { type Amounts, amountIn } from "../../core/model/resources/amounts.js";
import { isSame, type Resources } from "../../core/model/resources/resources.js";
import { addFewestNodes } from "../add-fewest-nodes.js";
import { domainToGrow, isInDomain } from "../obstacles/topology.js";
import type { NewNodeCount } from "../outstanding.js";

/** A node type that an autoscaler can add. */
export interface NodeShape {
  /** The name by which the result of `outstanding` refers to this type. */
  readonly name: string;
  /** The capacity of one node. */
  readonly resources: Resources;
  /** The labels of such a node. Default: none. */
  readonly attributes?: Readonly<Record<string, string>>;
}

/** An imaginary node: the name of its shape, and the domain that it has to be in, if any. */
type AddedNode = Pick<NewNodeCount, "shape" | "domain">;

/** Returns how many members of a size a node may take. */
type NodeLimit = NonNullable<PlanOptions["limitOn"]>;

/** The trial placements of one partition, which last until `rollback`. */
export class NewNodes {
  private readonly transaction: Transaction;
  private readonly added: AddedNode[] = [];
  /**
   * The placements so far of each gang that requires a domain. Its later demands must join them.
   */
  private readonly minimums = new Map<ApplicationEntry, readonly Placement[]>();
  /** The offered shapes, preferred first. */
  private readonly shapes: readonly { readonly shape: NodeShape; readonly total: Amounts }[];

  constructor(
    private readonly view: View,
    private readonly partition: PartitionEntry,
    shapes: readonly NodeShape[],
  ) {
    this.shapes = shapes.map((shape) => ({
      shape,
      total: partition.flavors.describeNode(shape.resources, shape.attributes ?? {}).total,
    }));
    this.transaction = new Transaction(partition);
  }

  /**
   * Places a whole demand, and adds nodes where it needs them. Returns false, with nothing changed,
   * if no shape helps.
   *
   * @param blocking  the reservations of other jobs, whose capacity the demand must leave alone
   */
  place(demand: Demand, blocking: readonly ReservationEntry[]): boolean {
    const { view, transaction, minimums } = this;
    const { app, isGang } = demand;
    const { near, fixed } = findSharedDomain(demand, minimums.get(app) ?? []);
    const domainForNewNodes = domainToGrow(view, demand, near);
    const domain = domainForNewNodes && { ...domainForNewNodes, ...fixed };
    // Suppose that a gang requires one rack, and its minimum was placed in rack 2. A surplus member
    // must then use rack 2 on existing nodes too. Without `near` or `fixed`, `confinedTo` is
    // undefined, and the planner chooses among the domains.
    const confinedTo = fixed ?? (near && domain);
    // If no reservation blocks the demand, `Math.min()` is Infinity, which means no limit.
    const limitOn: NodeLimit = (node, size) =>
      confinedTo && !isInDomain(node, confinedTo)
        ? 0
        : Math.min(...blocking.map((entry) => entry.spareSlotsOn(node, size)));
    const plan = (): readonly Placement[] | undefined => {
      const outcome = planPlacement(
        view,
        transaction,
        demand,
        confinedTo || blocking.length > 0 ? { limitOn } : {},
      );
      return isPlan(outcome) ? outcome : undefined;
    };
    // Placing ask by ask can neither keep a domain nor make space for a remainder, so such a demand
    // gets its new nodes as a whole.
    const growsWhole = domain !== undefined || demand.remainder !== undefined;
    // Placing ask by ask may also miss a packing on the existing nodes, if members differ in size
    // (several `bounds`) or have node filters, such as selectors. So the planner tries those
    // demands too before any node is added.
    const needsPlanner = growsWhole || demand.bounds.length > 1 || (isGang && hasHostFilter(view));
    let placements = needsPlanner ? plan() : undefined;
    if (placements === undefined && !growsWhole) return this.placeOneByOne(demand, limitOn);
    if (placements === undefined) {
      const hasGrown = this.grow(demand, domain, () => plan() !== undefined);
      if (hasGrown) placements = plan();
    }
    if (placements === undefined) return false;
    // The planner takes no capacity, so it is taken here, and later demands cannot use it.
    for (const { ask, node } of placements) transaction.allocate(ask, node);
    for (const place of spreadRemainder(view, demand, placements))
      transaction.allocate(expectedAsk(place), place.node);
    if (isGang && domain) minimums.set(app, [...(minimums.get(app) ?? []), ...placements]);
    return true;
  }

  /** The nodes added so far, by shape and domain. */
  count(): (AddedNode & { readonly count: number })[] {
    const groups = Map.groupBy(this.added, (node) => JSON.stringify(node));
    return [...groups.values()].flatMap((same) =>
      same[0] ? [{ ...same[0], count: same.length }] : [],
    );
  }

  /** Undoes all placements, and removes the imaginary nodes from the partition. */
  rollback(): void {
    this.transaction.rollback();
    this.minimums.clear();
  }

  /**
   * Adds the fewest nodes with which `fits` holds, of the first shape that helps. Of shapes that
   * differ only in their attributes, such as one per rack, it takes the one that needs the fewest.
   * Returns false if no shape helps.
   *
   * @param closest  the domain for the new nodes, except where a shape has its own value of a label
   */
  private grow(demand: Demand, closest: AddedNode["domain"], fits: () => boolean): boolean {
    const checkpoint = this.transaction.checkpoint();
    let best: { shape: NodeShape; count: number; add: () => void } | undefined;
    for (const { shape, total } of this.shapes) {
      if (best !== undefined && !isSame(shape.resources, best.shape.resources)) continue;
      const labels = Object.entries(closest ?? {}).map(
        ([key, value]) => [key, shape.attributes?.[key] ?? value] as const,
      );
      const add = (): NodeEntry =>
        this.addNode(shape, closest && Object.freeze(Object.fromEntries(labels)));
      const count = addFewestNodes(
        this.transaction,
        // To replace the best shape, this one must need fewer.
        best ? best.count - 1 : maxNodesFor(demand, total),
        add,
        fits,
      );
      if (count !== undefined) best = { shape, count, add };
      this.transaction.rollback(checkpoint);
    }
    // Each trial was rolled back, so the nodes of the best one are added again.
    for (let i = 0; best !== undefined && i < best.count; i++) best.add();
    return best !== undefined;
  }

  private placeOneByOne({ asks }: Demand, limitOn: NodeLimit): boolean {
    const checkpoint = this.transaction.checkpoint();
    const isPlaced = asks.every((ask) => {
      const node = this.findNode(ask, limitOn);
      if (node !== undefined) this.transaction.allocate(ask, node);
      return node !== undefined;
    });
    if (!isPlaced) this.transaction.rollback(checkpoint);
    return isPlaced;
  }

  /**
   * Finds a node for an ask among those that exist or were added. Otherwise it adds one of the
   * first shape that is large enough and passes the ask's filters. Returns undefined if no shape
   * does.
   */
  private findNode(ask: MemberEntry, limitOn: NodeLimit): NodeEntry | undefined {
    const filter = nodeFilterOf(this.view, ask);
    const refuse = (node: NodeEntry): string | undefined =>
      limitOn(node, ask.size) > 0 ? filter.refuse(node) : "reserved";
    const existing = pickNode(this.partition.nodeIndex, ask, { ...filter, refuse });
    if (existing !== undefined) return existing;
    for (const { shape, total } of this.shapes) {
      if (!couldHold({ total, occupied: [] }, ask.size)) continue;
      const checkpoint = this.transaction.checkpoint();
      const node = this.addNode(shape);
      if (nodeFilterOf(this.view, ask).refuse(node) === undefined) return node;
      this.transaction.rollback(checkpoint);
    }
    return undefined;
  }

  private addNode(
    { name, resources, attributes }: NodeShape,
    domain?: AddedNode["domain"],
  ): NodeEntry {
    this.added.push({ shape: name, ...optional("domain", domain) });
    this.transaction.onRollback(() => this.added.pop());
    return this.transaction.addNode(this.view.names, resources, { ...attributes, ...domain });
  }
}

/**
 * Finds what the earlier placements of a gang require of a further demand. The result is empty if
 * they require nothing.
 *
 * - `near` is the node of a placed member of the same task group, whose domain the demand joins.
 * - `fixed`, for a nested group of a tree, is the attributes of the domains that its ancestors
 *   require and have already got.
 */
function findSharedDomain(
  { app, first, subgang }: Demand,
  planned: readonly Placement[],
): { readonly near?: NodeEntry | undefined; readonly fixed?: AddedNode["domain"] } {
  if (subgang?.parent === undefined) {
    const { taskGroupName } = first.shape;
    return { near: planned.find(({ ask }) => ask.shape.taskGroupName === taskGroupName)?.node };
  }
  const { tree } = app.gangState ?? {};
  const labels = subgang.parent.listPath().flatMap((group) => {
    // The root of the tree has its topology request in the gang's declaration.
    const level = (group.parent ? group.declared : app.submission.gang)?.topology?.required;
    if (level === undefined) return [];
    // Any placed member below this ancestor shows which domain the ancestor has got.
    const { attributes = {} } =
      planned.find(({ ask }) => tree?.find(ask.shape.taskGroupName)?.listPath().includes(group))
        ?.node ?? {};
    return Object.entries(attributes).filter(([key]) =>
      keysDownTo(app.partition.topologyLevels, level).includes(key),
    );
  });
  return labels.length === 0 ? {} : { fixed: Object.fromEntries(labels) };
}

/**
 * The most nodes that are tried for a remainder. A job can declare a huge `minResources` at no
 * cost, so the work that it causes needs a limit.
 */
const maxRemainderNodes = 10_000;

/**
 * The most nodes of one capacity that a demand can need: one per ask, plus twice as many as its
 * remainder would fill. Twice is enough, because the members that a remainder stands for fill at
 * least half of each node.
 */
function maxNodesFor({ asks, remainder }: Demand, capacity: Amounts): number {
  if (remainder === undefined) return asks.length;
  const counts = remainder.types.map((type) =>
    capacity[type] ? Math.ceil(amountIn(remainder, type) / capacity[type]) : 0,
  );
  return asks.length + Math.min(2 * Math.max(...counts), maxRemainderNodes);
}
