import { stringify } from "csv-stringify/sync";
import { waitCauses } from "../../query/wait-causes.js";
import { findDisplayName } from "../../sim/display-names.js";
import type { JobRecord, RunRecord } from "../../sim/run/run-record.js";

/** The header line for `renderJobRows`. */
export const jobRowTitles =
  "settings,seed,job,queue,user,gang,members,amount,outcome," +
  "submitted_s,wait_s,run_s,attempts,timeouts,broken,delay_s,evictions," +
  "wait_quota_s,wait_user_limit_s,wait_cluster_full_s,wait_fragmentation_s," +
  "wait_reserved_s,wait_other_s,recorded_wait_s,wait_quota_and_cluster_s," +
  "wait_user_limit_and_cluster_s\n";

// `quotaAndCluster` is a part of `quota`, so it has its own column after these.
const splitKeys = waitCauses.filter((cause) => cause !== "quotaAndCluster");

/** One CSV row per job. Times are in seconds, and empty if unknown. */
export function renderJobRows(settings: string, run: RunRecord): string {
  const rows = run.jobs.map((job) => {
    const queue = findDisplayName(run, job.queue) ?? job.queue;
    const user = findDisplayName(run, job.user) ?? job.user;
    const { waitSplit, quotaAndClusterMs = 0, userLimitAndClusterMs = 0 } = job;
    const causes = splitKeys.map((cause) => waitSplit && waitSplit[cause] / 1000);
    const both = [quotaAndClusterMs, userLimitAndClusterMs].map((ms) => waitSplit && ms / 1000);
    const recorded = job.recordedWaitMs && job.recordedWaitMs / 1000;
    return [settings, run.seed, ...cellsOf({ ...job, queue, user }), ...causes, recorded, ...both];
  });
  return stringify(rows, {
    escape_formulas: true,
    quoted_match: /[;\t\r]/,
    cast: { boolean: String, string: escapeInnerFormulas },
  });
}

function cellsOf(job: JobRecord): readonly (string | number | boolean | null)[] {
  const { submittedAt, startedAt, endedAt, delayMs = null, evictions = 0 } = job;
  const delay = delayMs === null ? null : delayMs / 1000;
  const wait = startedAt === null ? null : (startedAt - submittedAt) / 1000;
  const run = startedAt === null || endedAt === null ? null : (endedAt - startedAt) / 1000;
  const { id, queue, user, gang, members, amount, outcome, attempts, timeouts, broken } = job;
  const what = [id, queue, user, gang, members, amount, outcome];
  return [...what, submittedAt / 1000, wait, run, attempts, timeouts, broken, delay, evictions];
}

/** Spreadsheets may trim leading spaces, and in many locales split cells at a semicolon or tab. */
function escapeInnerFormulas(text: string): string {
  return text.replace(/(^ +|[;\t\r\n][ "]*)(?=[=+@-])/g, "$1'");
}
