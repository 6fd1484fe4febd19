import type { Millis } from "../core/base/time.js";
import type { HostCallbacks } from "../core/contract/host.js";
import { findGangDemand } from "../core/index/asks/eligibility.js";
import type { Application } from "../core/model/application/application.js";
import { findPartition } from "../core/model/partition/partition.js";
import type { SchedulerState } from "../core/model/state.js";
import { FastForward } from "./estimate-start/fast-forward.js";
import type { Case, RunTimes } from "./estimate-start/run-times.js";
import type { Question } from "./explain.js";
import { lookInto } from "./look-into.js";

/** The start time of a job, given the assumed run times. */
export interface StartEstimate {
  /** The timestamp with the shortest run times; null: it never starts. */
  readonly best: Millis | null;
  readonly likely: Millis | null;
  /** The timestamp with the longest run times. */
  readonly worst: Millis | null;
  /** Other applications with neither a run time nor a limit. They are assumed never to end. */
  readonly endless: readonly string[];
  /** Applications with a member past its run time, which is assumed to end now. */
  readonly overdue: readonly string[];
}

/**
 * Simulates when an ask is placed. For an application, that is the minimum of its declared gang, or
 * else all its asks. Returns undefined if nothing matching is pending.
 *
 * A member runs for the shorter of `runtimes` and its run-time limit. The simulation assumes no new
 * submissions or node changes, immediate confirmations, and a member for each placed placeholder.
 *
 * @param host  the same callbacks as for `advance`
 */
export function estimateStart(
  state: SchedulerState,
  { applicationID, allocationKey, partitionName }: Question,
  { runtimes = () => undefined }: { readonly runtimes?: RunTimes } = {},
  host: HostCallbacks = {},
): StartEstimate | undefined {
  const partition = findPartition(state, partitionName);
  const app = partition?.applications.get(applicationID);
  const isWholeGang = allocationKey === undefined && app?.submission.gang !== undefined;
  const minimum = !isWholeGang
    ? undefined
    : lookInto(state, host, (view) => {
        const entry = findPartition(view, partitionName)?.applications.get(applicationID);
        const demand = entry && findGangDemand(entry);
        if (demand === undefined) return undefined;
        const asks = demand.subgang?.listPending() ?? demand.asks;
        return {
          keys: asks.map(({ shape }) => shape.key).sort(),
          needsAny: Boolean(demand.subgang),
        };
      });
  const keys = minimum?.keys ?? (app === undefined ? [] : keysOf(app, allocationKey));
  if (partition === undefined || keys.length === 0) return undefined;
  const target = {
    partitionName: partition.name,
    applicationID,
    allocationKeys: keys,
    needsAny: minimum?.needsAny === true,
  };
  const startIn = (which: Case) => {
    const run = new FastForward(state, runtimes, which, target, host);
    return { at: run.findStart(), run };
  };
  const { at: likely, run } = startIn("likely");
  const { isRange, endless, overdue } = run;
  return Object.freeze({
    best: isRange ? startIn("best").at : likely,
    likely,
    worst: isRange ? startIn("worst").at : likely,
    endless: Object.freeze([...endless].sort()),
    overdue: Object.freeze([...overdue].sort()),
  });
}

function keysOf({ asks }: Application, wanted: string | undefined): readonly string[] {
  if (wanted === undefined) return [...asks.keys()];
  return asks.has(wanted) ? [wanted] : [];
}
