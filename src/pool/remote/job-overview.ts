import type { JobStatus } from "../job/job-handle.js";
import { findArrayID } from "../registry/job-sets.js";

/** The rows of `ganger pool jobs`. With `indexes`, a job stands for those runs of its array. */
export interface JobOverview<Status> {
  readonly rows: readonly { readonly job: Status; readonly indexes?: readonly number[] }[];
  /** The number of all jobs, if the rows leave some out. */
  readonly total?: number;
}

/**
 * Shortens a list of jobs to its latest `limit` rows, plus a row for each running job. If there are
 * more jobs than `limit`, the runs of an array that are not running share one row per state.
 */
export function overviewOf<Status extends Pick<JobStatus, "id" | "state">>(
  jobs: readonly Status[],
  limit: number,
): JobOverview<Status> {
  const groups = Map.groupBy(jobs, ({ id, state }) =>
    jobs.length <= limit || state === "running" ? id : `${findArrayID(id) ?? id} ${state}`,
  );
  const rows = [...groups.values()].flatMap((runs, at) => {
    const [job] = runs;
    if (!job || (job.state !== "running" && at < groups.size - limit)) return [];
    return {
      job,
      ...(runs.length > 1 && { indexes: runs.map(({ id }) => Number(id.split("_")[1])) }),
    };
  });
  return { rows, ...(rows.length < groups.size && { total: jobs.length }) };
}
