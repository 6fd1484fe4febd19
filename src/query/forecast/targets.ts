import { findGangDemand } from "../../core/index/asks/eligibility.js";
import type { View } from "../../core/ledger/view.js";
import { findPartition } from "../../core/model/partition/partition.js";
import type { SchedulerState } from "../../core/model/state.js";
import type { Question } from "../explain.js";
import { countSurplus } from "../obstacles/find-obstacle.js";

/** The asks whose placement counts as the start of a job. */
export interface Target {
  readonly partitionName: string;
  readonly applicationID: string;
  /** The keys of the asks that are not placed yet. */
  readonly missing: Set<string>;
  /** Whether the placement of any one of those asks is enough. */
  readonly needsAny: boolean;
  /** The job already runs with its minimum. */
  readonly isSurplus: boolean;
}

/** A question for each application that has asks. */
export function listWaiting({ partitions }: SchedulerState): Question[] {
  return partitions.flatMap(({ name: partitionName, applications }) =>
    [...applications.rows()].flatMap(({ id, asks }) =>
      asks.size > 0 ? { partitionName, applicationID: id } : [],
    ),
  );
}

/**
 * The named ask, the minimum of a declared gang, or else all asks of the application. Undefined if
 * nothing matching is pending.
 *
 * @param isFirstEnough  a job that is no gang starts with its first member
 */
export function findTarget(
  view: View,
  { applicationID, allocationKey, partitionName }: Question,
  isFirstEnough: boolean,
): Target | undefined {
  const partition = findPartition(view.state, partitionName);
  const app = partition?.applications.get(applicationID);
  if (partition === undefined || app === undefined) return undefined;
  const entry = findPartition(view, partitionName)?.applications.get(applicationID);
  const isSurplus = entry !== undefined && countSurplus(entry) !== undefined;
  const job = { partitionName: partition.name, applicationID, isSurplus };
  const targetOf = (keys: readonly string[], needsAny: boolean): Target | undefined =>
    keys.length === 0 ? undefined : { ...job, missing: new Set(keys), needsAny };
  if (allocationKey !== undefined)
    return targetOf(app.asks.has(allocationKey) ? [allocationKey] : [], false);
  const demand = app.submission.gang && entry && findGangDemand(entry);
  if (demand === undefined) {
    const hasPlaceholders = [...app.asks.rows()].some(({ shape }) => shape.placeholder);
    return targetOf([...app.asks.keys()], isFirstEnough && !hasPlaceholders);
  }
  // A subgang has started once any of its asks is placed.
  const asks = demand.subgang?.listPending() ?? demand.asks;
  return targetOf(asks.map(({ shape }) => shape.key).sort(), Boolean(demand.subgang));
}
