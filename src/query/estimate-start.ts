import type { Millis } from "../core/base/time.js";
import type { HostCallbacks } from "../core/contract/host.js";
import { findGangDemand } from "../core/index/course.js";
import type { Application } from "../core/model/application/application.js";
import { findPartition } from "../core/model/partition/partition.js";
import type { SchedulerState } from "../core/model/state.js";
import { FastForward } from "./estimate-start/fast-forward.js";
import type { Case, RunTimes } from "./estimate-start/run-times.js";
import type { Question } from "./explain.js";
import { lookInto } from "./look-into.js";

/** When something starts, if its guess of how long members run is right. */
export interface StartEstimate {
  /** An instant, if all members run as short as they may; null: it never starts as things are. */
  readonly best: Millis | null;
  readonly likely: Millis | null;
  /** The same if all run as long as they may. */
  readonly worst: Millis | null;
  /** Others of which nobody says how long they run: they are taken to run for ever. */
  readonly endless: readonly string[];
  /** Applications of which something should have ended already: it is taken to end now. */
  readonly overdue: readonly string[];
}

/**
 * When an ask is placed, or the last of all that an application asks for now; undefined where
 * nothing like it waits. Time goes on beside the state, with `advance` itself. It is assumed that
 * nobody submits anything more, that nodes stay as they are, that releases are confirmed at once,
 * and that a gang whose placeholders are placed gets its members, of the same size.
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
        return entry && findGangDemand(entry)?.asks.map(({ shape }) => shape.key);
      });
  const keys = minimum ?? (app === undefined ? [] : keysOf(app, allocationKey));
  if (partition === undefined || keys.length === 0) return undefined;
  const target = { partitionName: partition.name, applicationID, allocationKeys: keys };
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
