import type { Millis } from "../../core/base/time.js";
import type { HostCallbacks } from "../../core/contract/host.js";
import type { SchedulerState } from "../../core/model/state.js";
import type { RecordedCluster } from "../../kubernetes/recording/recorded-cluster.js";
import { MalformedCall } from "../../protocol/replay/replayer.js";
import { restore } from "../../protocol/restore.js";
import { InputError } from "../../sim/logs/input-error.js";
import { callbacksFor } from "../../sim/run/callbacks.js";
import { stateAt } from "../../sim/run/simulate.js";
import { CommandError } from "../io.js";
import { errorAt } from "./error-at.js";
import { expectLoaded } from "./load-queues.js";
import { loadRun } from "./load-run.js";
import { instantOf, type Moment, renderInstant, TimeError } from "./moment.js";
import { builtInCallbacks, type Recording, readRecording, replaySegment } from "./recording.js";
import { asItIs } from "./run-settings.js";
import { openSource } from "./source-file.js";

/** A scheduler's state, with the callbacks that it needs. */
export interface LoadedState {
  readonly state: SchedulerState;
  readonly host: HostCallbacks;
  /** For a Kubernetes recording. */
  readonly recorded?: RecordedCluster;
  readonly warnings?: readonly string[];
}

/**
 * Reads a snapshot, applies the recorded decisions of a store or trace, or simulates a scenario.
 * Throws a `CommandError` for bad input.
 *
 * @param at  undefined: the end
 * @param nodes  the cluster of a job log, as for `simulate`
 */
export function loadState(file: string, at: Moment | undefined, nodes?: string): LoadedState {
  const source = openSource(file);
  if (nodes !== undefined && source.kind !== "scenario")
    throw new CommandError(`--nodes cannot be used with a ${source.kind}, which has its own`);
  switch (source.kind) {
    case "snapshot":
      return readSnapshot(file, source.text, at);
    case "scenario":
      return simulateScenario(file, at, nodes);
    case "store":
    case "recording":
    case "trace":
      return expectLoaded(readRecording(file, source, (history) => stateIn(history, at))).answer;
  }
}

function readSnapshot(file: string, text: string, at: Moment | undefined): LoadedState {
  if (at !== undefined) {
    const message = "a snapshot has no history; --at requires a store, a trace or a scenario";
    throw new CommandError(`${file}: ${message}`);
  }
  const restored = restore(text);
  if (!restored.ok) throw new CommandError(errorAt(file, restored.issues[0]).message);
  return { state: restored.state, host: builtInCallbacks(restored.state) };
}

/** Replays from the latest snapshot before `at`. */
function stateIn(recording: Recording, at: Moment | undefined): LoadedState {
  const last = [...recording.until(instantOf(at, recording), true)].at(-1);
  if (last === undefined) throw new Error("a recording has a beginning");
  const { state, unapplied } = replaySegment(last);
  const { cluster: recorded } = last;
  const host = recorded?.host ?? builtInCallbacks(state, last.devices);
  const recordedAt = Math.max(state.now, recorded?.recordedUntil ?? 0);
  const warnings = recorded && at && warnOfGap(recordedAt, instantOf(at, recording));
  if (unapplied.length === 0)
    return { state, host, ...(recorded && { recorded, warnings: warnings ?? [] }) };
  throw new MalformedCall(`an effect cannot be applied: ${JSON.stringify(unapplied[0])}`);
}

function simulateScenario(file: string, at: Moment | undefined, nodes?: string): LoadedState {
  const loaded = loadRun({ workload: { file, nodes }, settings: asItIs, seed: undefined });
  if ("message" in loaded && /--columns|--run-time/.test(loaded.message)) {
    const advice = "give that option to ganger simulate --trace FILE, then use --state FILE";
    throw new CommandError(`${loaded.message}; ${advice}`);
  }
  const { workload, settings, warnings } = expectLoaded(loaded);
  try {
    const until = instantOf(at, { beginsAt: 0, calendarStartAt: workload.calendarStartAt });
    return { state: stateAt(workload, settings, until), host: callbacksFor(workload), warnings };
  } catch (error) {
    if (!(error instanceof TimeError || error instanceof InputError)) throw error;
    throw new CommandError(`${file} ${error.message}`);
  }
}

/**
 * Warns if nothing was recorded in the minute before the time asked for. Even an idle scheduler
 * writes a line twice a minute, so it was down or could not record.
 */
function warnOfGap(recordedAt: Millis, askedAt: Millis): string[] {
  if (askedAt - recordedAt <= 60_000) return [];
  return [`nothing was recorded between ${renderInstant(recordedAt)} and that time`];
}
