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

/** A node type that an autoscaler can add. */
export interface NodeShape {
  readonly name: string;
  readonly resources: Resources;
  /** Its labels; default: none. */
  readonly attributes?: Readonly<Record<string, string>>;
}

interface AddedNode {
  readonly shape: string;
  readonly domain?: Readonly<Record<string, string>>;
}

/** How many members of a size a node may take. */
type NodeLimit = NonNullable<PlanOptions["limitOn"]>;

/** Places asks tentatively, in free capacity first and then on new nodes, until `rollback`. */
export class NewNodes {
  private readonly transaction: Transaction;
  private readonly added: AddedNode[] = [];
  /** The planned minimum of each gang with a topology request, for its surplus to join. */
  private readonly minimums = new Map<ApplicationEntry, readonly Placement[]>();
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

  /** Places a whole demand or nothing of it, without delaying the holders of `inWay`. */
  place(demand: Demand, blocking: readonly ReservationEntry[]): boolean {
    const { view, transaction, minimums } = this;
    const { app, isGang } = demand;
    const { near, fixed } = findSharedDomain(demand, minimums.get(app) ?? []);
    const domainForNewNodes = domainToGrow(view, demand, near);
    const domain = domainForNewNodes && { ...domainForNewNodes, ...fixed };
    const confinedTo = fixed ?? (near && domain);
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
    const growsWhole = domain !== undefined || demand.remainder !== undefined;
    const needsPlanner = growsWhole || demand.bounds.length > 1 || (isGang && hasHostFilter(view));
    let placements = needsPlanner ? plan() : undefined;
    if (placements === undefined && !growsWhole) return this.placeOneByOne(demand, limitOn);
    if (placements === undefined) {
      const hasGrown = this.grow(demand, domain, () => plan() !== undefined);
      if (hasGrown) placements = plan();
    }
    if (placements === undefined) return false;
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

  /** Restores the index. */
  rollback(): void {
    this.transaction.rollback();
    this.minimums.clear();
  }

  /**
   * Adds nodes of the first shape that helps. Of shapes that differ only in their attributes, such
   * as one per rack, it takes the one that needs the fewest.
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
        best ? best.count - 1 : maxNodesFor(demand, total),
        add,
        fits,
      );
      if (count !== undefined) best = { shape, count, add };
      this.transaction.rollback(checkpoint);
    }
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
 * What earlier plans for a gang mean for more of its asks: a node of the same task group or, for a
 * further group of a tree, the required domains that its ancestors have got.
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
    const level = (group.parent ? group.declared : app.submission.gang)?.topology?.required;
    if (level === undefined) return [];
    const { attributes = {} } =
      planned.find(({ ask }) => tree?.find(ask.shape.taskGroupName)?.listPath().includes(group))
        ?.node ?? {};
    return Object.entries(attributes).filter(([key]) =>
      keysDownTo(app.partition.topologyLevels, level).includes(key),
    );
  });
  return labels.length === 0 ? {} : { fixed: Object.fromEntries(labels) };
}

/** A remainder can be stated in one line, so the work that it causes needs a limit. */
const maxRemainderNodes = 10_000;

/** One node per ask. The members that a remainder stands for fill at least half of each node. */
function maxNodesFor({ asks, remainder }: Demand, capacity: Amounts): number {
  if (remainder === undefined) return asks.length;
  const counts = remainder.types.map((type) =>
    capacity[type] ? Math.ceil(amountIn(remainder, type) / capacity[type]) : 0,
  );
  return asks.length + Math.min(2 * Math.max(...counts), maxRemainderNodes);
}
