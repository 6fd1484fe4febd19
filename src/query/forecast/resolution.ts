import type { Millis } from "../../core/base/time.js";
import type { SchedulerState } from "../../core/model/state.js";
import type { RunTimeOf } from "./learned-run-times.js";

/** Up to this many waiting jobs, a forecast makes a call for every event. */
const maxExactJobs = 50;
const resolutionsMs = [3_600_000, 1_800_000, 600_000, 60_000];

/**
 * The longest step of a forecast: with a long backlog, an eighth of its median run time at most.
 */
export function resolutionFor({ partitions }: SchedulerState, runTimeOf: RunTimeOf): Millis {
  const runTimes = partitions.flatMap(({ name: partitionName, applications }) =>
    [...applications.rows()].flatMap(({ id: applicationID, asks, submission }) => {
      const [allocationKey] = asks.keys();
      if (allocationKey === undefined) return [];
      return runTimeOf({ partitionName, applicationID, allocationKey }, submission, 0) ?? [];
    }),
  );
  if (runTimes.length <= maxExactJobs) return 1;
  const median = runTimes.sort((a, b) => a - b)[runTimes.length >> 1] ?? 0;
  return resolutionsMs.find((each) => each * 8 <= median) ?? 1;
}
