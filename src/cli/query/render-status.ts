import { optional } from "../../core/base/optional.js";
import type { Millis } from "../../core/base/time.js";
import type {
  ApplicationStatus,
  PodSchedulingStatus,
} from "../../kubernetes/offline/application-status.js";
import type { Explanation } from "../../query/explain/explanation.js";
import { isRootCause } from "../../query/explain/find-ask.js";
import { renderForecast } from "../../query/forecast/render-forecast.js";
import { count, quote, renderDuration, renderSome } from "../../query/render-amount.js";
import { renderExplanation } from "../../query/render-explanation.js";
import type { StartTimes } from "./find-start.js";

/** What `explain` lists for each application. */
export interface StatusWithStart extends ApplicationStatus, StartTimes {}

/** An application's status with its explanation, which is null unless it is pending. */
export interface Explained extends StatusWithStart {
  readonly explanation: Explanation | null;
}

/**
 * One line on where an application runs or why it is pending. If its pods wait for each other, the
 * line gives the root cause.
 */
export function renderStatus(status: ApplicationStatus & Partial<StartTimes>): string {
  const { applicationID, queue, outcome, pods, isSurplus } = status;
  const causes = pods.flatMap(({ waitsFor }) => waitsFor ?? []);
  const first = causes.find(({ kind }) => isRootCause(kind)) ?? causes[0];
  const where = queue === "" ? "" : ` in queue ${queue}`;
  switch (outcome) {
    case "runs":
      if (pods.length === 0)
        return `${quote(applicationID)} is idle${where}: it has no asks, as during a backoff.`;
      return `${quote(applicationID)} runs${where}: ${renderPlaces(pods)}.`;
    case "starts":
      return `${quote(applicationID)} starts at once${where}: ${renderPlaces(pods)}.`;
    case "waits":
      return `${quote(applicationID)} ${isSurplus ? "runs in part" : "waits"}${where}: ${first?.sentence}.`;
    case "refused":
      return `${quote(applicationID)} is rejected: ${first?.sentence.replace(/\.$/, "")}.`;
  }
}

/**
 * The status line with the estimated start.
 *
 * @param runTime  if given, an application without an estimate is known never to start
 */
export function renderWithStart(dated: StatusWithStart, runTime: Millis | undefined): string {
  return `${renderStatus(dated)}${isReported(dated) ? "" : renderStart(dated, runTime)}`;
}

/** Whether an application waits for a reason that only the running scheduler knows. */
function isReported({ pods }: ApplicationStatus): boolean {
  return pods.some(({ waitsFor }) => waitsFor?.kind === "reported");
}

/** The full explanation, with the largest consumers and the remedies. */
export function renderExplained(explained: Explained, runTime: Millis | undefined): string {
  const { explanation, pods } = explained;
  if (explanation === null) return renderStatus(explained);
  const waiting = pods.filter(({ nodeName }) => nodeName === null);
  // Show a pod's name instead of the internal key of a placeholder.
  const allocationKey = waiting[0]?.name ?? explanation.allocationKey;
  const placed = pods.length - waiting.length;
  const others = placed === 0 ? "" : ` Placed: ${placed} of ${count(pods.length, "pod")}.`;
  const why = renderExplanation({ ...explanation, allocationKey });
  return `${why}${others}${renderStart(explained, runTime)}`;
}

function renderStart(status: StatusWithStart, runTime: Millis | undefined): string {
  const { outcome, startsIn, startRange, startsInByLimits, noStartReason: reason } = status;
  const surplus = optional("isSurplus", status.isSurplus);
  const starts = status.isSurplus ? "its surplus members start" : "it starts";
  if (runTime !== undefined) {
    if (startsIn !== null)
      return ` Without further submissions, ${starts} in ${renderDuration(startsIn)}.`;
    return outcome === "waits" && !status.isSurplus
      ? " It cannot start in the cluster as it is now, even after all running pods end."
      : "";
  }
  if (reason !== null) return ` ${renderForecast({ ...surplus, likelyAt: null, reason }, 0)}`;
  if (startsIn === null || startRange === null) return "";
  const likely = ` ${renderForecast({ ...surplus, likelyAt: startsIn, range: startRange }, 0)}`;
  if (startsInByLimits === null || startsInByLimits === startsIn) return likely;
  return `${likely} If all jobs run to their limits, ${starts} in ${renderDuration(startsInByLimits)}.`;
}

const maxListed = 8;

function renderPlaces(pods: readonly PodSchedulingStatus[]): string {
  const places = pods.flatMap(({ name, nodeName }) => (nodeName ? `${name} on ${nodeName}` : []));
  return renderSome(places, maxListed);
}
