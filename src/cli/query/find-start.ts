import { optional } from "../../core/base/optional.js";
import type { Millis } from "../../core/base/time.js";
import type { RunTimeOf } from "../../query/forecast/learned-run-times.js";
import type { NoStartReason, StartForecast } from "../../query/forecast/start-forecast.js";
import { forecastStarts } from "../../query/forecast-starts.js";
import type { QueryContext } from "./context.js";

/** The times until all asks of an application, or the minimum of its gang, are placed. */
export interface StartTimes {
  /** The likely time, or with `--run-time` the time that follows from it. */
  readonly startsIn: Millis | null;
  /** The range around the likely time. Null without such a time, and with `--run-time`. */
  readonly startRange: readonly [Millis, Millis] | null;
  /** The time if each member runs until its limit, or forever without one. Null without a start. */
  readonly startsInByLimits: Millis | null;
  /** Why `startsIn` is null, if the application has asks. */
  readonly noStartReason: NoStartReason | null;
  /** The application runs with its minimum, and the times are those of its surplus members. */
  readonly isSurplus?: true;
}

/** A forecast that the user has not asked for with `--run-time` ends after this long. */
const maxWorkMs = 10_000;

/**
 * The start times of applications, from one simulation for each assumption.
 *
 * @param runTime  of each pod, instead of learned run times
 */
export function findStarts(
  context: QueryContext,
  applicationIDs: readonly string[],
  runTime: Millis | undefined,
): (applicationID: string) => StartTimes {
  const likely =
    runTime === undefined
      ? simulate(context, applicationIDs, undefined, maxWorkMs)
      : simulate(context, applicationIDs, limitedTo(runTime));
  const byLimits = simulate(context, applicationIDs, limitedTo(undefined), maxWorkMs);
  const { now } = context.state;
  return (applicationID) => {
    const start = likely({ applicationID });
    const isLearned = start?.likelyAt != null && runTime === undefined;
    return {
      startsIn: waitOf(start, now),
      startRange: isLearned ? [start.range[0] - now, start.range[1] - now] : null,
      startsInByLimits: waitOf(byLimits({ applicationID }), now),
      noStartReason: start?.likelyAt === null ? start.reason : null,
      ...optional("isSurplus", start?.isSurplus),
    };
  };
}

/**
 * The time until an application starts if pods end only at their limits or by preemption. Null if
 * it would not start.
 */
export function findStartByLimits(context: QueryContext, applicationID: string): Millis | null {
  const startOf = simulate(context, [applicationID], limitedTo(undefined));
  return waitOf(startOf({ applicationID }), context.state.now);
}

function limitedTo(runTime: Millis | undefined): RunTimeOf {
  return (_, { runTimeLimitMs: limitMs }) =>
    runTime === undefined ? limitMs : Math.min(runTime, limitMs ?? runTime);
}

/** Forecasts the starts of some applications, for at most `workMs` of real time. */
function simulate(
  { state, host }: QueryContext,
  applicationIDs: readonly string[],
  runTimeOf: RunTimeOf | undefined,
  workMs = Number.POSITIVE_INFINITY,
): ReturnType<typeof forecastStarts> {
  const deadline = performance.now() + workMs;
  const questions = applicationIDs.map((applicationID) => ({ applicationID }));
  const shouldStop = (): boolean => performance.now() > deadline;
  return forecastStarts(state, { questions, runTimeOf, shouldStop }, host);
}

function waitOf(start: StartForecast | undefined, now: Millis): Millis | null {
  return start?.likelyAt == null ? null : start.likelyAt - now;
}
