import type { Millis } from "../core/base/time.js";
import { renderCount, renderInstant, renderPlural, renderTime } from "../report/browser/format.js";
import type { PageData } from "../report/page/page-data.js";

/** The course of a job. What never happens is at infinity. */
interface JobTimes {
  readonly submittedAt: Millis;
  readonly startedAt: Millis;
  readonly endedAt: Millis;
  readonly isInterrupted: boolean;
  /** Why it is not done, if so. */
  readonly reason: string | undefined;
}

/** Looks up a job in a run. */
export function findJob({ head, columns }: PageData, id: string | undefined): JobTimes | undefined {
  const job = id === undefined ? -1 : head.jobs.indexOf(id);
  const submittedAt = columns.jobSubmitted[job];
  if (submittedAt === undefined) return undefined;
  const after = (ms = -1): Millis => (ms < 0 ? Infinity : submittedAt + ms);
  return {
    submittedAt,
    startedAt: after(columns.jobWait[job]),
    endedAt: after(columns.jobLasts[job]),
    isInterrupted: (columns.jobBroken[job] ?? 0) > 0,
    reason: head.reasons[columns.jobReason[job] ?? -1],
  };
}

/** The job that waits longest, or the first that never starts. */
export function findLongestWaiting({ head, columns }: PageData): string | undefined {
  const waits = columns.jobWait.map((wait) => (wait < 0 ? Infinity : wait));
  return head.jobs[waits.indexOf(waits.reduce((most, wait) => Math.max(most, wait), 0))];
}

/** Says when a job starts and ends. */
export function renderCourse(page: PageData, id: string): string {
  const job = findJob(page, id);
  if (job === undefined) return "";
  const time = (at: Millis): string => renderInstant(page.head.beginsAt, at);
  const parts = [
    `Submitted at ${time(job.submittedAt)}`,
    job.startedAt < Infinity ? `starts at ${time(job.startedAt)}` : "never starts",
    job.startedAt < Infinity && job.endedAt < Infinity && `ends at ${time(job.endedAt)}`,
    job.reason,
  ];
  return parts.filter(Boolean).join(" · ");
}

function countRunning({ head, columns }: PageData, id: string | undefined, at: Millis): number {
  const job = head.jobs.indexOf(id ?? "");
  return columns.barMembers.reduce((sum, members, bar) => {
    const age = at - (columns.barFrom[bar] ?? 0);
    const runs = (columns.barIdle[bar] ?? 0) <= age && age < (columns.barLasts[bar] ?? 0);
    return runs && columns.barJob[bar] === job ? sum + members : sum;
  }, 0);
}

/**
 * Says how a job fares in a second run. A remedy can leave its first start, and change its end or
 * the number of its members that run at the time `at`.
 */
export function renderOutcome(
  before: PageData,
  after: PageData,
  id: string | undefined,
  at: Millis,
): string {
  const [old, job] = [before, after].map((page) => findJob(page, id));
  const [oldWait, wait] = [old, job].map((each) =>
    each && each.startedAt < Infinity ? renderTime(each.startedAt - each.submittedAt) : "for ever",
  );
  // Not a number if the job ends in neither run.
  const gain = (old?.endedAt ?? Infinity) - (job?.endedAt ?? Infinity);
  const [oldMembers, members] = [countRunning(before, id, at), countRunning(after, id, at)];
  const runs = wait === oldWait && oldMembers > 0 && members > 0;
  const size = `runs with ${renderPlural(members, "member")}`;
  const changes = [
    wait !== oldWait && `now waits ${wait} instead of ${oldWait}`,
    runs && members !== oldMembers && `now ${size} instead of ${renderCount(oldMembers)}`,
    old?.isInterrupted && !job?.isInterrupted && "is no longer interrupted",
    gain > 0 && (gain < Infinity ? `ends ${renderTime(gain)} earlier` : "now ends"),
    gain < 0 && (gain > -Infinity ? `ends ${renderTime(-gain)} later` : "no longer ends"),
  ].flatMap((change) => change || []);
  const unchanged = runs ? `still ${size}` : `still waits ${wait}`;
  return `“${id}” ${new Intl.ListFormat("en-GB").format(changes) || unchanged}.`;
}
