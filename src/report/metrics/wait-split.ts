import { type WaitCause, waitCauses } from "../../query/wait-causes.js";
import type { WaitSplit } from "../../sim/run/run-record.js";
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
