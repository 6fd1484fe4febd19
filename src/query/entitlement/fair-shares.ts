import type { PartitionEntry, QueueEntry } from "../../core/index/entries.js";
import { cappedDemand, usableGuarantee, weightOf } from "../../core/index/queues/weighted-share.js";
import { findPartition } from "../../core/model/partition/partition.js";
import type { Amounts, TypeNames } from "../../core/model/resources/amounts.js";
import { isSumOfParts, type Resources, roundParts } from "../../core/model/resources/resources.js";
import type { SchedulerState } from "../../core/model/state.js";
import { fillLevel } from "../../core/policy/queue-order/fill-level.js";
import { lookInto } from "../look-into.js";

/** The fair share of a queue whose siblings share by weight. */
export interface FairShare {
  /** The weight of the queue among its siblings. */
  readonly weight: number;
  /**
   * The queue's guarantee plus its weighted part of the rest, capped by its demand and maximum.
   * Each resource type is divided separately, and past usage is not counted.
   */
  readonly resources: Resources;
  /**
   * With `fairshare.halflife`: the moving average of its usage beyond the guarantee, as a fraction
   * of the parent's capacity.
   */
  readonly pastUsage?: number;
}

/** The fair shares of all weighted queues of a partition, by path; empty if it does not exist. */
export function fairSharesOf(
  state: SchedulerState,
  partitionName: string,
): ReadonlyMap<string, FairShare> {
  return lookInto(state, {}, (view) => {
    const partition = findPartition(view, partitionName);
    return partition === undefined ? new Map() : listFairShares(view.names, partition);
  });
}

/** Computes `fairSharesOf` for a query that has the index open. */
export function listFairShares(
  names: TypeNames,
  { root, total }: PartitionEntry,
): ReadonlyMap<string, FairShare> {
  const shares = new Map<string, FairShare>();
  const visit = (parent: QueueEntry, capacity: Amounts): void => {
    const divide = parent.sharesByWeight ? divideByWeight : divideByUsage;
    const parts = capacity.map((amount, type) => divide(parent, type, amount));
    // Shares are whole numbers, unless some of the queues' jobs have parts of that device.
    const hasParts = capacity.map((_, type) =>
      parent.children.some(
        ({ allocated, pending }) =>
          isSumOfParts(allocated[type] ?? 0) || isSumOfParts(pending[type] ?? 0),
      ),
    );
    const round = (amount: number, type: number): number =>
      hasParts[type] ? roundParts(amount) : Math.round(amount);
    parent.children.forEach((child, i) => {
      const part = parts.map((amounts) => amounts[i] ?? 0);
      visit(child, part);
      if (!parent.sharesByWeight) return;
      const resources = names.resourcesOf(part.map(round));
      const pastUsage = parent.usageHistory?.averageOf(child.path) ?? 0;
      const past = parent.settings.fairShareHalfLifeMs !== undefined && { pastUsage };
      shares.set(child.path, Object.freeze({ weight: weightOf(child), resources, ...past }));
    });
  };
  visit(root, total);
  return shares;
}

/**
 * Divides the capacity of one type among the children of a queue. Each first gets the part of its
 * guarantee that it needs, scaled down if those exceed the capacity. The rest goes by weight.
 */
function divideByWeight({ children }: QueueEntry, type: number, capacity: number): number[] {
  const demands = children.map((child) => {
    const demand = cappedDemand(child);
    const wanted = demand[type] ?? 0;
    const guaranteed = Math.min(wanted, usableGuarantee(child, demand, type) ?? 0);
    return { weight: weightOf(child), guaranteed, demand: wanted - guaranteed };
  });
  const guarantees = demands.reduce((sum, { guaranteed }) => sum + guaranteed, 0);
  const honoured = guarantees > capacity ? capacity / guarantees : 1;
  const level = fillLevel(capacity - guarantees, demands);
  return demands.map(
    ({ weight, guaranteed, demand }) => guaranteed * honoured + Math.min(demand, weight * level),
  );
}

/**
 * Finds how much of one type each child of a queue without weights can count on: its guarantee, or
 * what its siblings leave if that is more.
 */
function divideByUsage(
  { children, allocated }: QueueEntry,
  type: number,
  capacity: number,
): number[] {
  const free = Math.max(0, capacity - (allocated[type] ?? 0));
  return children.map((child) => {
    const available = Math.max(
      (child.allocated[type] ?? 0) + free,
      child.summedGuarantee?.[type] ?? 0,
    );
    return Math.min(available, capacity, cappedDemand(child)[type] ?? 0);
  });
}
