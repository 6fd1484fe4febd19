import type { Millis } from "../../core/base/time.js";
import type { HostCallbacks } from "../../core/contract/host.js";
import { findPartition } from "../../core/model/partition/partition.js";
import { rootPath } from "../../core/model/queue/tree.js";
import { isPositive } from "../../core/model/resources/resources.js";
import type { SchedulerState } from "../../core/model/state.js";
import { findWaitCauses, waitCauses } from "../../query/wait-causes.js";
import type { WaitSplit } from "./run-record.js";

/** Builds a split from the time of each cause. */
export function splitBy(timeOf: (cause: keyof WaitSplit) => Millis): WaitSplit {
  return {
    quota: timeOf("quota"),
    userLimit: timeOf("userLimit"),
    clusterFull: timeOf("clusterFull"),
    fragmentation: timeOf("fragmentation"),
    reserved: timeOf("reserved"),
    other: timeOf("other"),
  };
}

/** The time that one job has waited for each cause. */
export class WaitClock {
  /** In the order of `waitCauses`. */
  private readonly times = waitCauses.map(() => 0);
  private lastAt: Millis | null = null;
  private lastRank = 0;

  /** Counts a period. If the job's asks have several causes, the first in precedence gets it. */
  add(rank: number, from: Millis, spanMs: Millis): void {
    const { times, lastRank } = this;
    if (this.lastAt === from) {
      if (rank >= lastRank) return;
      times[lastRank] = (times[lastRank] ?? 0) - spanMs;
    }
    times[rank] = (times[rank] ?? 0) + spanMs;
    this.lastAt = from;
    this.lastRank = rank;
  }

  /** Time without a pending ask, such as a backoff, counts as `other`. */
  split(waitMs: Millis): WaitSplit {
    const rest = this.times.reduce((left, time) => left - time, waitMs);
    return splitBy(
      (cause) => (this.times[waitCauses.indexOf(cause)] ?? 0) + (cause === "other" ? rest : 0),
    );
  }
}

/**
 * Adds a period in which the state does not change to the clocks of the waiting jobs.
 *
 * @param clockOf  undefined for a job that has started
 */
export function countWaits(
  { state, host }: { readonly state: SchedulerState; readonly host: HostCallbacks },
  from: Millis,
  until: Millis | null,
  clockOf: (id: string) => WaitClock | undefined,
): void {
  const pending = findPartition(state, undefined)?.queues.get(rootPath)?.pending ?? {};
  if (until === null || until <= from || !isPositive(pending)) return;
  findWaitCauses(state, host, (id, cause) =>
    clockOf(id)?.add(waitCauses.indexOf(cause), from, until - from),
  );
}
