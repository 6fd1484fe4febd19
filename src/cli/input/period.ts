import { renderPeriod } from "../../report/utilisation.js";
import { arrivalsOf } from "../../sim/edits/vary-jobs.js";
import type { WorkloadRead } from "../../sim/workload-read.js";
import type { Moment } from "./moment.js";
import type { WorkloadArguments } from "./workload-arguments.js";

/** Applies `--since` and `--until`: only the jobs submitted between them count in results. */
export function selectPeriod(
  read: WorkloadRead,
  { since, until }: WorkloadArguments,
): WorkloadRead {
  if (!read.ok || (since ?? until) === undefined) return read;
  const { workload } = read;
  const { calendarStartAt } = workload;
  if (calendarStartAt === undefined && [since, until].some((at) => at?.kind === "instant")) {
    const message = "the workload has no dates; give --since and --until as offsets, such as 36h";
    return { ok: false, message };
  }
  const resolve = (moment: Moment | undefined): number | undefined =>
    moment?.kind === "span" ? moment.span : moment && moment.at - (calendarStartAt ?? 0);
  const [start = 0, end = Number.POSITIVE_INFINITY] = [since, until].map(resolve);
  if (start >= end && since && until) {
    return { ok: false, message: "--since must be earlier than --until" };
  }
  const { first, last } = arrivalsOf(workload.jobs);
  const render = (from: number, to: number): string => renderPeriod({ ...workload, from, to });
  const jobs = workload.jobs.flatMap(({ id, submitAt: at }) => (at >= start && at < end ? id : []));
  if (jobs.length === 0) {
    const message = `no job was submitted in that period; jobs arrive ${render(first, last)}`;
    return { ok: false, message };
  }
  const [from, to] = [Math.max(first, start), Math.min(last, end)];
  const name = `${workload.name}, counting the ${jobs.length} submitted ${render(from, to)}`;
  return { ...read, workload: { ...workload, name, period: { from, to, jobs } } };
}
