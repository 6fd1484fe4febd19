// This file tells an autoscaler which pending asks more nodes would start, and how many nodes they
// need. Such asks are called outstanding. The others are left out, with a reason.
//
// `OutstandingPass` tries the units of `outstanding/units.ts` in turn, and each that passes takes
// quota from those after it. For example, a queue has 8 GPUs of quota left, and three asks of 4
// GPUs. The first two are outstanding, and the third is left out as `held`, which here means
// blocked by a quota. If the caller offers node types (shapes), each unit must also fit on the
// existing nodes or on new ones.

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
import { findCommon } from "./obstacles/find-obstacle.js";
import { likeliestChoice } from "./obstacles/likeliest-choice.js";
import { NewNodes, type NodeShape } from "./outstanding/new-nodes.js";
import { PlannedUsage } from "./outstanding/planned-usage.js";
import { type LeftOutReason, type Unit, unitsOf } from "./outstanding/units.js";

/** The result of `outstanding`: the pending work that an autoscaler can act on. */
export interface Outstanding {
  /** The asks that a larger cluster would run. */
  readonly asks: readonly OutstandingAsk[];
  /** The nodes that those asks need beyond the free capacity; empty if no shapes are offered. */
  readonly nodes: readonly NewNodeCount[];
  /** All other pending asks. */
  readonly leftOut: readonly LeftOutAsk[];
}

/** A pending ask that only the size of the cluster keeps from being placed. */
export interface OutstandingAsk {
  readonly partitionName: string;
  readonly applicationID: string;
  readonly allocationKey: string;
  /** The resources that the ask requests. */
  readonly resources: Resources;
}

/** How many nodes of one shape a partition needs. */
export interface NewNodeCount {
  readonly partitionName: string;
  /** The name of the shape. */
  readonly shape: string;
  /** The number of nodes to add. */
  readonly count: number;
  /** The attributes that put them in the topology domain that a gang requires. */
  readonly domain?: Readonly<Record<string, string>>;
}

/** A pending ask for which new nodes would do nothing. */
export interface LeftOutAsk extends OutstandingAsk {
  /** Why new nodes would not help. */
  readonly because: LeftOutReason;
}

/**
 * Lists the asks that more nodes would start: those that together fit every quota and limit below
 * root. The minimum of a gang counts whole or not at all. Call it after a response of `advance` in
 * which `more` is false. The result is ordered by partition and queue path, and within a queue in
 * scheduling order.
 *
 * @param shapes  the available node types, preferred first. Default: any ask is taken to fit a new
 *   node, and no nodes are counted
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
  return new OutstandingPass(view, partition, undefined, isWithdrawn).run().demands;
}

/** Decides for each pending ask of one partition whether it is outstanding. It runs only once. */
class OutstandingPass {
  /** The demands that have passed, each as the variant that took the quota. */
  private readonly demands: Demand[] = [];
  private readonly usage = new PlannedUsage();
  /** The trial placements of those demands; undefined if no shapes are offered. */
  private readonly newNodes: NewNodes | undefined;
  private readonly asks: OutstandingAsk[] = [];
  private readonly leftOut: LeftOutAsk[] = [];
  /** The flavor in which the minimum of each gang has passed. */
  private readonly plannedFlavors = new Map<ApplicationEntry, string>();
  /** The remembered results of `evaluate`, so that no unit takes its quota twice. */
  private readonly verdicts = new Map<Unit, LeftOutReason | undefined>();
  /**
   * The reservations whose holders the new nodes would start, and which therefore block nothing:
   * their quota and nodes are already taken.
   */
  private readonly servedReservations = new Set<ReservationEntry | undefined>();

  constructor(
    private readonly view: View,
    private readonly partition: PartitionEntry,
    shapes: readonly NodeShape[] | undefined,
    private readonly isWithdrawn?: IsWithdrawn,
  ) {
    this.newNodes = shapes === undefined ? undefined : new NewNodes(view, partition, shapes);
  }

  run(): Outstanding & { readonly demands: readonly Demand[] } {
    const { name: partitionName, queues } = this.partition;
    const leaves = [...queues.values()].filter(({ applications }) => applications.size > 0);
    const units = leaves.sort(byPath).flatMap((leaf) => {
      const because = findCommon(this.partition, leaf);
      const inLeaf = unitsOf(leaf, this.chooseGroups);
      // A cluster without capacity is the other common reason, and new nodes do remove that one.
      if (because?.kind !== "stopped") return inLeaf;
      return inLeaf.map(({ asks }): Unit => ({ asks, because }));
    });
    // The units that are evaluated first get the quota. So the holders go first, in the order of
    // their reservations, and the surplus units last.
    const holderUnits = units.filter(({ asks }) => asks[0]?.app.reservation);
    for (const { demand } of this.partition.reservations.all) {
      const holder = holderUnits.find(({ asks }) => asks.includes(originalOf(demand.first)));
      if (holder !== undefined) this.evaluate(holder);
    }
    // Only a surplus unit, which may also be a further optional group, has a `minimum`. Its entry
    // in `verdicts` is never read.
    const verdicts = units.map((unit) => (unit.minimum ? undefined : this.evaluate(unit)));
    units.forEach((unit, i) => {
      this.addToResult(unit.asks, unit.minimum ? this.evaluate(unit) : verdicts[i]);
    });
    const nodes = (this.newNodes?.count() ?? []).map((each) =>
      Object.freeze({ partitionName, ...each }),
    );
    this.newNodes?.rollback();
    return { asks: this.asks, nodes, leftOut: this.leftOut, demands: this.demands };
  }

  /**
   * For a gang with optional groups, chooses the groups with which it would start: the likeliest
   * choice or else another, provided that quotas allow it and new nodes can hold it, taken alone.
   * Falls back to the likeliest choice. Any other demand is returned as it is.
   */
  private readonly chooseGroups = (first: Demand): Demand => {
    const { view, newNodes } = this;
    // A gang that has preempted for these groups keeps them.
    const isNominated = first.asks.some(({ claim }) => claim?.kind === "nomination");
    if (isNominated || !hasAlternatives(first)) return first;
    const succeeds = (demand: Demand): boolean => {
      // A demand that has yet to get a flavor succeeds if it does in any one.
      if (needsFlavor(demand)) return variantsOf(demand).some(succeeds);
      // New nodes can remove a shortage of the cluster, but not one of a queue, user or group.
      if (findDemandShortage(demand)?.scope.isCluster === false) return false;
      // The rollback loses no other placement, because groups are chosen before any unit is
      // evaluated.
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

  /**
   * Returns why a unit is left out, or undefined if it is outstanding. In that case it has now
   * taken its quota and nodes. A surplus unit is left out if its minimum is.
   */
  private evaluate(unit: Unit): LeftOutReason | undefined {
    const app = unit.asks[0]?.app;
    // `run` visits a holder twice, and each surplus unit visits its gang's minimum again. Any other
    // unit is evaluated only once, so its verdict need not be remembered.
    if (!app?.gangState && !app?.reservation) return unit.because ?? this.tryUnit(unit);
    return this.verdicts.getOrInsertComputed(unit, () => {
      const minimumVerdict = unit.minimum && this.evaluate(unit.minimum);
      // The minimum has preempted, and waits for its victims to stop (`nominated`). That frees no
      // nodes for the surplus, whose reason is therefore that it waits for its own application.
      if (minimumVerdict?.kind === "nominated") return { kind: "own-application" };
      return unit.because ?? minimumVerdict ?? this.tryUnit(unit);
    });
  }

  /**
   * Takes quota and nodes for a unit, in the first variant that passes, and returns undefined. If
   * no variant passes, returns the reason.
   */
  private tryUnit({ asks: [first], minimum, demand: chosen }: Unit): LeftOutReason | undefined {
    if (first === undefined) return undefined;
    const demand =
      chosen ?? (minimum === undefined ? demandFor(this.view, first) : demandOfAsk(first));
    let reason: LeftOutReason | undefined;
    // `demandFor` may have picked a flavor, but all are to be considered.
    for (const variant of this.variantsToTry(baseOf(demand))) {
      const variantReason = this.tryVariant(variant);
      if (variantReason === undefined) return undefined;
      // If the variants fail for different reasons, the first blocking quota is reported.
      if (reason?.kind !== "held") reason = variantReason;
    }
    return reason;
  }

  private variantsToTry(demand: Demand): readonly Demand[] {
    const all = guaranteedFirst(demand);
    const planned = this.plannedFlavors.get(demand.app);
    const likely = all.filter((each) => {
      // Surplus members join their minimum in its flavor.
      if (planned) return each.flavor === planned;
      // With shapes (`newNodes`), every flavor is tried. Without them, new nodes are taken to be
      // like those that exist, so `otherFlavor` is tried only if such nodes exist.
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

function describe({ app, shape, size }: MemberEntry): OutstandingAsk {
  return {
    partitionName: app.partition.name,
    applicationID: app.submission.id,
    allocationKey: shape.key,
    resources: size.resources,
  };
}
