import { stringify } from "csv-stringify/sync";
import type { JobRecord, RunRecord } from "../../sim/run/run-record.js";

/** The header line for `renderJobRows`. */
export const jobRowTitles =
  "settings,seed,job,queue,user,gang,members,amount,outcome," +
  "submitted_s,wait_s,run_s,attempts,timeouts,broken\n";

/** One CSV row per job. Times are in seconds, and empty if unknown. */
export function renderJobRows(settings: string, { seed, jobs }: RunRecord): string {
  const rows = jobs.map((job) => [settings, seed, ...cellsOf(job)]);
  return stringify(rows, {
    escape_formulas: true,
    quoted_match: /[;\t\r]/,
    cast: { boolean: String, string: escapeInnerFormulas },
  });
}

function cellsOf(job: JobRecord): readonly (string | number | boolean | null)[] {
  const { submittedAt, startedAt, endedAt } = job;
  const wait = startedAt === null ? null : (startedAt - submittedAt) / 1000;
  const run = startedAt === null || endedAt === null ? null : (endedAt - startedAt) / 1000;
  const { id, queue, user, gang, members, amount, outcome, attempts, timeouts, broken } = job;
  const what = [id, queue, user, gang, members, amount, outcome];
  return [...what, submittedAt / 1000, wait, run, attempts, timeouts, broken];
}

/** Spreadsheets may trim leading spaces, and in many locales split cells at a semicolon or tab. */
function escapeInnerFormulas(text: string): string {
  return text.replace(/(^ +|[;\t\r\n][ "]*)(?=[=+@-])/g, "$1'");
}
