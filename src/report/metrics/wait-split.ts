import { type WaitCause, waitCauses } from "../../query/wait-causes.js";
import { findDisplayName } from "../../sim/display-names.js";
import type { JobRecord, RunRecord, WaitCauses } from "../../sim/run/run-record.js";
import { recordCauses, timeIn } from "../../sim/run/wait-split.js";
import { sumOf } from "../sums.js";

/** The name of each cause in tables and charts. */
export const causeLabels: Readonly<Record<WaitCause, string>> = {
  quota: "own quota",
  quotaAndCluster: "quota and cluster",
  userLimit: "user limit",
  clusterFull: "cluster full",
  fragmentation: "fragmentation",
  reserved: "reserved",
  other: "other",
};

/** The sum over some jobs, queues or runs; empty if none has a split. */
export function totalCausesOf(items: readonly WaitCauses[]): WaitCauses {
  if (!items.some(({ waitSplit }) => waitSplit)) return {};
  return recordCauses((cause) => sumOf(items.map((item) => timeIn(item, cause))));
}

/** The whole wait, in ms. */
export function waitIn(causes: WaitCauses): number {
  return sumOf(waitCauses.map((cause) => timeIn(causes, cause)));
}

/** A shorter wait is shown without a cause, because a real pool takes a moment to start any job. */
export const negligibleWaitMs = 1000;

/** The share of each of `waitCauses` in the whole wait; null for a cause without any. */
export function sharesIn(causes: WaitCauses): (number | null)[] {
  return waitCauses.map((cause) => timeIn(causes, cause) / waitIn(causes) || null);
}

/** The user whose jobs waited longest in total for a user or group limit. */
export function findLimitedUser(jobs: readonly JobRecord[], run: RunRecord): string | undefined {
  const times = new Map<string, number>();
  for (const { user, waitSplit } of jobs)
    if (waitSplit?.userLimit) times.set(user, (times.get(user) ?? 0) + waitSplit.userLimit);
  const [[user] = []] = [...times].sort((a, b) => b[1] - a[1]);
  return user && (findDisplayName(run, user) ?? user);
}
