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
import type { NamedMember } from "./what-if/outcome.js";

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
  const startIn = (which: Case): Start => findStart(state, runtimes, which, target, host);
  const { at: likely, isRange, endless, overdue } = startIn("likely");
  return Object.freeze({
    best: isRange ? startIn("best").at : likely,
    likely,
    worst: isRange ? startIn("worst").at : likely,
    endless: Object.freeze([...endless].sort()),
    overdue: Object.freeze([...overdue].sort()),
  });
}

/** What is to be placed. */
interface Target extends Omit<NamedMember, "allocationKey"> {
  readonly allocationKeys: readonly string[];
  /** They belong to a subgang, which has started once any of them is placed. */
  readonly needsAny: boolean;
}

interface Start {
  at: Millis | null;
  /** Whether some member may run for a shorter or a longer time. */
  isRange: boolean;
  readonly endless: Set<string>;
  readonly overdue: Set<string>;
}

function findStart(
  state: SchedulerState,
  runtimes: RunTimes,
  which: Case,
  { partitionName, applicationID, allocationKeys, needsAny }: Target,
  host: HostCallbacks,
): Start {
  const start: Start = { at: null, isRange: false, endless: new Set(), overdue: new Set() };
  const missing = new Set(allocationKeys);
  const isOwn = (member: NamedMember): boolean =>
    member.partitionName === partitionName && member.applicationID === applicationID;
  const run = new FastForward(state, host, {
    endOf(member, placedAt, limitMs) {
      const runtime = runtimes(member) ?? limitMs;
      if (runtime === undefined) {
        if (!isOwn(member)) start.endless.add(member.applicationID);
        return undefined;
      }
      start.isRange ||= typeof runtime !== "number";
      const guess = typeof runtime === "number" ? runtime : runtime[which];
      const at = placedAt + Math.min(guess, limitMs ?? guess);
      if (at < state.now) start.overdue.add(member.applicationID);
      return at;
    },
    onResponse({ newAllocations }) {
      for (const placed of newAllocations)
        if (isOwn(placed) && missing.delete(placed.allocationKey) && needsAny) missing.clear();
    },
  });
  while (missing.size > 0) {
    const [next = ""] = missing;
    const app = findPartition(run.state, partitionName)?.applications.get(applicationID);
    if (!app?.asks.has(next) || !run.step()) return start;
  }
  return { ...start, at: run.state.now };
}

function keysOf({ asks }: Application, wanted: string | undefined): readonly string[] {
  if (wanted === undefined) return [...asks.keys()];
  return asks.has(wanted) ? [wanted] : [];
}
