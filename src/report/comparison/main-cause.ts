import { renderPercent } from "../../query/render-amount.js";
import { type WaitCause, waitCauses } from "../../query/wait-causes.js";
import type { WaitSplit } from "../../sim/run/run-record.js";
import { timeIn } from "../../sim/run/wait-split.js";
import type { Metrics } from "../metrics/metrics.js";
import { totalCausesOf, waitIn } from "../metrics/wait-split.js";

/** The cause with the largest share of some waits. */
export interface MainCause {
  readonly cause: keyof WaitSplit;
  /** Set if the cause is a quota or a limit that was reached while the cluster was full too. */
  readonly clusterFullToo?: true;
  /** Such as `90 % of the wait is due to queue quotas, above all in queue root.a`. */
  readonly text: string;
}

const phrases: Readonly<Record<WaitCause, string>> = {
  quota: "queue quotas",
  quotaAndCluster: "user or queue quotas and a full cluster together",
  userLimit: "user or group limits",
  clusterFull: "a full cluster",
  fragmentation: "fragmentation",
  reserved: "reservations for other jobs",
  other: "pod delays and backoff",
};

/**
 * Finds the main cause of the waits in some runs. Returns undefined if no job waited, or if the
 * results are from a release that did not split waits by cause.
 *
 * @param path  the only queue to look at; absent: all
 */
export function findMainCause(runs: readonly Metrics[], path?: string): MainCause | undefined {
  const all = runs.flatMap(({ queues = [] }) => queues);
  const queues = all.filter(({ queue }) => queue === (path ?? queue));
  const split = totalCausesOf(queues);
  if (waitIn(split) === 0) return undefined;
  const cause = waitCauses.reduce((most, each) =>
    timeIn(split, each) > timeIn(split, most) ? each : most,
  );
  const times = new Map<string, number>();
  for (const { queue, displayName = queue, ...causes } of queues)
    times.set(displayName, (times.get(displayName) ?? 0) + timeIn(causes, cause));
  const waiting = [...times].filter(([, ms]) => ms > 0).sort((a, b) => b[1] - a[1]);
  const name = waiting[0]?.[0];
  const user = queues.find((each) => (each.displayName ?? each.queue) === name)?.limitedUser;
  const owner = cause === "userLimit" && user ? `, where user ${user} waits longest` : "";
  const place = `${waiting.length > 1 ? "above all " : ""}in queue ${name}${owner}`;
  const share = renderPercent(timeIn(split, cause) / waitIn(split));
  const text = `${share} of the wait is due to ${phrases[cause]}, ${place}`;
  return cause === "quotaAndCluster"
    ? { cause: "quota", clusterFullToo: true, text }
    : { cause, text };
}

/** Whether more nodes leave a cause as it is, unless the configuration changes too. */
export function isConfigured(cause: WaitCause): boolean {
  return cause === "quota" || cause === "userLimit";
}
