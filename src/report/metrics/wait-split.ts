import { type WaitCause, waitCauses } from "../../query/wait-causes.js";
import { findDisplayName } from "../../sim/display-names.js";
import type { JobRecord, RunRecord, WaitSplit } from "../../sim/run/run-record.js";
import { splitBy } from "../../sim/run/wait-split.js";
import { sumOf } from "../sums.js";

/** The name of each cause in tables and charts. */
export const causeLabels: Readonly<Record<WaitCause, string>> = {
  quota: "own quota",
  userLimit: "user limit",
  clusterFull: "cluster full",
  fragmentation: "fragmentation",
  reserved: "reserved",
  other: "other",
};

/** The sum over some jobs, queues or runs; undefined if none has a split. */
export function totalSplitOf(
  items: readonly { readonly waitSplit?: WaitSplit }[],
): WaitSplit | undefined {
  const splits = items.flatMap(({ waitSplit }) => waitSplit ?? []);
  if (splits.length === 0) return undefined;
  return splitBy((cause) => sumOf(splits.map((split) => split[cause])));
}

/** The whole wait. */
export function waitIn(split: WaitSplit): number {
  return sumOf(waitCauses.map((cause) => split[cause]));
}

/** The user whose jobs waited longest in total for a user or group limit. */
export function findLimitedUser(jobs: readonly JobRecord[], run: RunRecord): string | undefined {
  const times = new Map<string, number>();
  for (const { user, waitSplit } of jobs)
    if (waitSplit?.userLimit) times.set(user, (times.get(user) ?? 0) + waitSplit.userLimit);
  const [[user] = []] = [...times].sort((a, b) => b[1] - a[1]);
  return user && (findDisplayName(run, user) ?? user);
}
