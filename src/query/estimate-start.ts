import type { Millis } from "../core/base/time.js";
import type { HostCallbacks } from "../core/contract/host.js";
import type { SchedulerState } from "../core/model/state.js";
import type { Case, RunTimes } from "./estimate-start/run-times.js";
import type { Question } from "./explain.js";
import type { RunTimeOf } from "./forecast/learned-run-times.js";
import { Forecast } from "./forecast.js";

/** The start time of a job, given the assumed run times. */
export interface StartEstimate {
  /** The start, in ms, with the shortest run times; null if the job never starts. */
  readonly best: Millis | null;
  /** The start, in ms, with the likely run times; null if the job never starts. */
  readonly likely: Millis | null;
  /** The start, in ms, with the longest run times; null if the job never starts. */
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
  question: Question,
  { runtimes = () => undefined }: { readonly runtimes?: RunTimes } = {},
  host: HostCallbacks = {},
): StartEstimate | undefined {
  const overdue = new Set<string>();
  let isRange = false;
  const forecastOf = (which: Case): Forecast => {
    const runTimeOf: RunTimeOf = (member, { runTimeLimitMs: limitMs }, ageMs) => {
      const runtime = runtimes(member) ?? limitMs;
      if (runtime === undefined) return undefined;
      isRange ||= typeof runtime !== "number";
      const guess = typeof runtime === "number" ? runtime : runtime[which];
      const runMs = Math.min(guess, limitMs ?? guess);
      if (which === "likely" && runMs < ageMs) overdue.add(member.applicationID);
      return runMs;
    };
    const forecast = new Forecast(state, host, { questions: [question], runTimeOf });
    forecast.run();
    return forecast;
  };
  const forecast = forecastOf("likely");
  const likely = forecast.starts.of(question)?.likelyAt;
  if (likely === undefined) return undefined;
  const startIn = (which: Case): Millis | null =>
    isRange ? (forecastOf(which).starts.of(question)?.likelyAt ?? null) : likely;
  return Object.freeze({
    best: startIn("best"),
    likely,
    worst: startIn("worst"),
    endless: Object.freeze(
      [...forecast.endless].filter((id) => id !== question.applicationID).sort(),
    ),
    overdue: Object.freeze([...overdue].sort()),
  });
}
