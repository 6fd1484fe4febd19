import type { HostCallbacks } from "../../core/contract/host.js";
import type { SchedulerState } from "../../core/model/state.js";
import { renderForecast } from "../../query/forecast/render-forecast.js";
import { forecastStarts } from "../../query/forecast-starts.js";

/** The real time that a start forecast may take. It is short, because the page waits for it. */
const maxForecastMs = 300;
/** The steps that it may take in any case, so that a slow device still forecasts a small run. */
const minForecastSteps = 100;

/**
 * Says when a waiting job will likely start, as the scheduler would forecast it at this step. The
 * later steps of the run are not used. Undefined if there is no forecast for the job.
 */
export function describeStart(
  state: SchedulerState,
  host: HostCallbacks,
  applicationID: string,
): string | undefined {
  const deadline = performance.now() + maxForecastMs;
  const job = { applicationID };
  let steps = 0;
  const shouldStop = (): boolean => ++steps > minForecastSteps && performance.now() > deadline;
  const start = forecastStarts(state, { questions: [job], shouldStop }, host)(job);
  if (start?.likelyAt === null && start.reason === "not-reached")
    return "No start forecast: the job is too far back to compute one here.";
  const assumed =
    "This assumes that jobs run as long as earlier ones or their limits suggest, and that no jobs or nodes are added.";
  return (
    start && `${renderForecast(start, state.now)}${start.likelyAt === null ? "" : ` ${assumed}`}`
  );
}
