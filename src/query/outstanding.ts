import { ascending } from "../core/base/order.js";
import type { HostCallbacks } from "../core/contract/host.js";
import { searchChoices } from "../core/flow/planner/choose-groups.js";
import { maxCostlyTrials } from "../core/flow/planner/tuning.js";
import { blockingReservations, findReservedHeadroom } from "../core/flow/reservation/backfill.js";
import { findOwnReservation } from "../core/flow/reservation/precedence.js";
import { type Demand, demandOfAsk } from "../core/index/asks/demand.js";
import { hasAlternatives } from "../core/index/asks/tree/subgang-demand.js";
import {
  baseOf,
  hasNodes,
  needsFlavor,
  originalOf,
  variantsOf,
} from "../core/index/asks/variants.js";
import type {
  ApplicationEntry,
  MemberEntry,
  PartitionEntry,
  QueueEntry,
} from "../core/index/entries.js";
import { noFlavor } from "../core/index/flavors.js";
import { findStopped } from "../core/index/queues/find-up.js";
import { accountName } from "../core/index/queues/usage.js";
import type { ReservationEntry } from "../core/index/reservations/reservation-entry.js";
import { guaranteedFirst } from "../core/ledger/entitlement/guarantees.js";
import { findDemandShortage } from "../core/ledger/shortages.js";
import type { View } from "../core/ledger/view.js";
import { otherFlavor } from "../core/model/partition/flavor.js";
import type { Resources } from "../core/model/resources/resources.js";
import type { SchedulerState } from "../core/model/state.js";
import { lookInto } from "./look-into.js";
import { demandFor } from "./obstacles/describe-failure.js";
import { likeliestChoice } from "./obstacles/likeliest-choice.js";
import { NewNodes, type NodeShape } from "./outstanding/new-nodes.js";
import { PlannedUsage } from "./outstanding/planned-usage.js";
import { type LeftOutReason, type Unit, unitsOf } from "./outstanding/units.js";

/** The demand that an autoscaler can act on. */
export interface Outstanding {
  /** The asks that a larger cluster would run. */
  readonly asks: readonly OutstandingAsk[];
  /** The nodes they need beyond the free capacity; empty if no shapes are offered. */
  readonly nodes: readonly NewNodeCount[];
  /** All other pending asks. */
  readonly leftOut: readonly LeftOutAsk[];
}

/** A pending ask that only the size of the cluster keeps from being placed. */
export interface OutstandingAsk {
  readonly partitionName: string;
  readonly applicationID: string;
  readonly allocationKey: string;
  readonly resources: Resources;
}

/** How many nodes of one shape a partition needs. */
export interface NewNodeCount {
  readonly partitionName: string;
  /** The name of the shape. */
  readonly shape: string;
  readonly count: number;
  /** The attributes that put them in the topology domain that a gang requires. */
  readonly domain?: Readonly<Record<string, string>>;
}

/** A pending ask for which new nodes would do nothing. */
export interface LeftOutAsk extends OutstandingAsk {
  readonly because: LeftOutReason;
}

/**
 * The asks that more nodes would start: those that together fit every quota and limit below root.
 * The minimum of a gang counts whole or not at all. Call it when `advance` has nothing `more` to
 * do. Ordered by partition, queue path, application and ask. Source: C-84, C-85, C-86, C-87, G-37,
 *
 *
 * @param shapes  the available node types, preferred first; default: any
 * @param host  the same callbacks as for `advance`
 */
export function outstanding(
  state: SchedulerState,
  shapes?: readonly NodeShape[],
  host: HostCallbacks = {},
): Outstanding {
  return lookInto(state, host, (view) => {
    const found = view.partitions.map((partition) =>
      new OutstandingPass(view, partition, shapes).run(),
    );
    return Object.freeze({
      asks: Object.freeze(found.flatMap(({ asks }) => asks)),
      nodes: Object.freeze(found.flatMap(({ nodes }) => nodes)),
      leftOut: Object.freeze(found.flatMap(({ leftOut }) => leftOut)),
    });
  });
}

/**
 * Whether a shim has stopped requesting nodes for an application in a flavor. The application then
 * leaves its quota to the work behind it.
 */
export type IsWithdrawn = (applicationID: string, flavor: string | undefined) => boolean;

/**
 * The pending asks that more nodes would not start, because a quota or limit is used up, reserved,
 * or needed by the asks before them.
 *
 * @param host  the same callbacks as for `advance`
 * @param isWithdrawn  if given, the asks that are not withdrawn also take application slots
 */
export function asksOverQuota(
  state: SchedulerState,
  host: HostCallbacks,
  isWithdrawn?: IsWithdrawn,
): readonly LeftOutAsk[] {
  return lookInto(state, host, (view) =>
    view.partitions.flatMap(
      (each) => new OutstandingPass(view, each, undefined, isWithdrawn).run().leftOut,
    ),
  ).filter(({ because }) => because.kind === "held");
}

/**
 * The demands that more nodes would start, each in the flavor whose quota it takes. Withdrawn
 * demands take no quota, and the others also take application slots.
 */
export function outstandingDemands(
  view: View,
  partition: PartitionEntry,
  isWithdrawn: IsWithdrawn,
): readonly Demand[] {
  const pass = new OutstandingPass(view, partition, undefined, isWithdrawn);
  pass.run();
  return pass.demands;
}

/** One pass over what is pending in a partition. */
class OutstandingPass {
  readonly demands: Demand[] = [];
  private readonly usage = new PlannedUsage();
  private readonly newNodes: NewNodes | undefined;
  private readonly asks: OutstandingAsk[] = [];
  private readonly leftOut: LeftOutAsk[] = [];
  private readonly plannedFlavors = new Map<ApplicationEntry, string>();
  private readonly verdicts = new Map<Unit, LeftOutReason | undefined>();
  /** The reservations whose holders the new nodes would start, so that they block nothing. */
  private readonly servedReservations = new Set<ReservationEntry | undefined>();

  constructor(
    private readonly view: View,
    private readonly partition: PartitionEntry,
    shapes: readonly NodeShape[] | undefined,
    private readonly isWithdrawn?: IsWithdrawn,
  ) {
    this.newNodes = shapes === undefined ? undefined : new NewNodes(view, partition, shapes);
  }

  run(): Outstanding {
    const { name: partitionName, queues } = this.partition;
    const leaves = [...queues.values()].filter(({ applications }) => applications.size > 0);
    const units = leaves.sort(byPath).flatMap((leaf) => {
      const because = whyStopped(this.partition, leaf);
      const inLeaf = unitsOf(leaf, this.chooseGroups);
      return because === undefined ? inLeaf : inLeaf.map(({ asks }): Unit => ({ asks, because }));
    });
    // Holders take quota first, and the minimum of a gang takes it before the surplus of another.
    const holderUnits = units.filter(({ asks }) => asks[0]?.app.reservation);
    for (const { demand } of this.partition.reservations.all) {
      const holder = holderUnits.find(({ asks }) => asks.includes(originalOf(demand.first)));
      if (holder !== undefined) this.evaluate(holder);
    }
    const verdicts = units.map((unit) => (unit.minimum ? undefined : this.evaluate(unit)));
    units.forEach((unit, i) => {
      this.addToResult(unit.asks, unit.minimum ? this.evaluate(unit) : verdicts[i]);
    });
    const nodes = (this.newNodes?.count() ?? []).map((each) =>
      Object.freeze({ partitionName, ...each }),
    );
    this.newNodes?.rollback();
    return { asks: this.asks, nodes, leftOut: this.leftOut };
  }

  /** The smallest choice that quotas allow and that new nodes can hold, taken alone. */
  private readonly chooseGroups = (first: Demand): Demand => {
    const { view, newNodes } = this;
    const isNominated = first.asks.some(({ claim }) => claim?.kind === "nomination");
    if (isNominated || !hasAlternatives(first)) return first;
    const succeeds = (demand: Demand): boolean => {
      if (needsFlavor(demand)) return variantsOf(demand).some(succeeds);
      if (findDemandShortage(demand)?.scope.isCluster === false) return false;
      const isPlaced = newNodes?.place(demand, []) ?? true;
      newNodes?.rollback();
      return isPlaced;
    };
    const likeliest = likeliestChoice(view, first).demand;
    if (succeeds(likeliest)) return likeliest;
    const found = searchChoices(view, first, { budget: maxCostlyTrials, succeeds });
    return typeof found === "string" ? likeliest : found;
  };

  private addToResult(asks: readonly MemberEntry[], because: LeftOutReason | undefined): void {
    for (const ask of asks) {
      const outstanding = describe(ask);
      if (because === undefined) this.asks.push(Object.freeze(outstanding));
      else this.leftOut.push(Object.freeze({ ...outstanding, because }));
    }
  }

  private evaluate(unit: Unit): LeftOutReason | undefined {
    const app = unit.asks[0]?.app;
    // Only holders and gangs are evaluated more than once.
    if (!app?.gangState && !app?.reservation) return unit.because ?? this.tryUnit(unit);
    return this.verdicts.getOrInsertComputed(unit, () => {
      const minimumVerdict = unit.minimum && this.evaluate(unit.minimum);
      if (minimumVerdict?.kind === "nominated") return { kind: "own-application" };
      return unit.because ?? minimumVerdict ?? this.tryUnit(unit);
    });
  }

  /** Takes quota and nodes for a unit after those before it, or returns what it lacks. */
  private tryUnit({ asks: [first], minimum, demand: chosen }: Unit): LeftOutReason | undefined {
    if (first === undefined) return undefined;
    const demand =
      chosen ?? (minimum === undefined ? demandFor(this.view, first) : demandOfAsk(first));
    let reason: LeftOutReason | undefined;
    for (const variant of this.variantsToTry(baseOf(demand))) {
      const variantReason = this.tryVariant(variant);
      if (variantReason === undefined) return undefined;
      if (reason?.kind !== "held") reason = variantReason;
    }
    return reason;
  }

  /** Surplus members join their minimum. Without shapes, new nodes are like those that exist. */
  private variantsToTry(demand: Demand): readonly Demand[] {
    const all = guaranteedFirst(demand);
    const planned = this.plannedFlavors.get(demand.app);
    const likely = all.filter((each) => {
      if (planned) return each.flavor === planned;
      return this.newNodes || each.flavor !== otherFlavor || hasNodes(each);
    });
    return likely.length > 0 ? likely : all;
  }

  private tryVariant(demand: Demand): LeftOutReason | undefined {
    const { first, flavor } = demand;
    if (flavor === noFlavor || this.isWithdrawn?.(demand.app.submission.id, flavor))
      return { kind: "no-shape" };
    const blocking = blockingReservations(this.view, demand).filter(
      (entry) => !this.servedReservations.has(entry),
    );
    const full =
      this.usage.findFull(first.app, demand.total) ??
      findReservedHeadroom(demand, blocking)?.scope ??
      (this.isWithdrawn && this.usage.takeSlots(first.app));
    if (full) return { kind: "held", at: accountName(full) };
    if (this.newNodes?.place(demand, blocking) === false) return { kind: "no-shape" };
    this.demands.push(demand);
    this.usage.take(first.app, demand.total);
    if (demand.isGang && flavor !== undefined) this.plannedFlavors.set(first.app, flavor);
    this.servedReservations.add(findOwnReservation(demand));
    return undefined;
  }
}

const byPath = ascending<QueueEntry>(({ path }) => path);

/** Nodes do not help below a stopped queue or partition. Source: Q-72. */
function whyStopped({ state }: PartitionEntry, leaf: QueueEntry): LeftOutReason | undefined {
  if (state === "Stopped") return { kind: "stopped", path: "root" };
  const stopped = findStopped(leaf);
  return stopped === undefined ? undefined : { kind: "stopped", path: stopped.path };
}

function describe({ app, shape, size }: MemberEntry): OutstandingAsk {
  return {
    partitionName: app.partition.name,
    applicationID: app.submission.id,
    allocationKey: shape.key,
    resources: size.resources,
  };
}
