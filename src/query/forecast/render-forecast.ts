import type { Millis } from "../../core/base/time.js";
import { renderDuration } from "../render-amount.js";
import type { NoStartReason, StartForecast } from "./start-forecast.js";

/** No text names another job or user, so any user may see it. */
const reasons: Record<NoStartReason, string> = {
  "unknown-run-times": "it waits for work that has neither a run-time limit nor a run history",
  never: "it cannot start in the cluster as it is now, even after this scheduler's other jobs end",
  timeout: "it is likely to time out before it starts",
  "not-reached": "it is still being computed, or the job is too far back in its queue",
};

/**
 * Describes a start forecast in one sentence, such as "Likely to start in 50m (13m to 2h 40m).", or
 * says why there is none. The sentence names no other job or user.
 *
 * @param now  the time in ms from which the durations count
 */
export function renderForecast(start: StartForecast, now: Millis): string {
  if (start.likelyAt === null)
    return `No start forecast${start.isSurplus ? " for its surplus" : ""}: ${reasons[start.reason]}.`;
  const subject = start.isSurplus ? "Its surplus members are likely" : "Likely";
  return `${subject} to start ${renderLikelyStart(start, now)}.`;
}

/** "in 50m (13m to 2h 40m)"; empty without a likely start. */
export function renderLikelyStart(start: StartForecast | undefined, now: Millis): string {
  if (start?.likelyAt == null) return "";
  const [likely, from, to] = [start.likelyAt, ...start.range].map((at) =>
    at > now ? renderDuration(roughly(at - now)) : "now",
  );
  return `${start.likelyAt > now ? "in " : ""}${likely} (${from} to ${to})`;
}

/** Rounds a duration, so that it does not seem more precise than it is. */
function roughly(ms: Millis): Millis {
  const [minute, hour] = [60_000, 3_600_000];
  const unit = ms < minute ? 1000 : ms < hour ? minute : ms < 10 * hour ? 10 * minute : hour;
  return Math.max(1, Math.round(ms / unit)) * unit;
}
