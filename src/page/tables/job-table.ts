import { outcomes, type PageData } from "../../report/page/page-data.js";
import { describeWait } from "../charts/wait-causes.js";
import { renderCount, renderInstant, renderQuantity, renderQueue, renderTime } from "../format.js";
import type { Selection } from "../selection.js";
import { type Column, Table } from "./table.js";

/** Draws the job table. Each name links to the job's bars. */
export function fillJobTable(host: HTMLElement, data: PageData, selection: Selection): void {
  const { jobs } = data.head;
  const table = new Table(host, {
    noun: "job",
    rows: jobs.length,
    columns: columnsOf(data),
    filterFor: jobFilter(data),
    onPick: (job) => selection.pick(job, "chart"),
  });
  selection.onChange((where) => {
    if (where === "table" && selection.job !== undefined) table.reveal(selection.job);
  });
}

function columnsOf({ head, columns }: PageData): Column[] {
  const of = (column: Float64Array) => (job: number) => column[job] ?? 0;
  const queue = (job: number) => renderQueue(head.queues[of(columns.jobQueue)(job)]?.path ?? "");
  const user = (job: number) => head.users[of(columns.jobUser)(job)] ?? "";
  const outcomeText = (job: number) => {
    const reason = head.reasons[of(columns.jobReason)(job)];
    const outcome = outcomes[of(columns.jobOutcome)(job)] ?? "";
    return reason === undefined ? outcome : `${outcome}: ${reason}`;
  };
  const name = (job: number) => head.jobs[job] ?? "";
  const { resource, total, lost, gangs } = head.summary;
  // Columns that say little about this run make way, so that the table fits a laptop's screen.
  const isInterrupted = lost.members > 0;
  const recorded =
    total.calibration && figure("recorded wait", columns.jobRecordedWait, renderTime, "6rem");
  const showsAttempts = gangs.submittedAgain > 0 && !isInterrupted;
  const isAllDone = columns.jobOutcome.every((outcome) => outcomes[outcome] === "done");
  const why = (job: number) => describeWait(columns, job);
  // The most useful columns come first, because a phone shows only a few.
  return [
    { title: "job", width: "minmax(7.5rem, 2fr)", text: name, key: name },
    figure("wait", columns.jobWait, renderTime),
    recorded,
    { title: "why it waited", width: "minmax(5.5rem, 4fr)", text: why, key: why },
    isInterrupted
      ? figure("delay", columns.jobDelay, renderTime)
      : figure("turnaround", columns.jobLasts, renderTime),
    { title: "queue", width: "minmax(6.5rem, 1.4fr)", text: queue, key: queue },
    { title: "user", width: "minmax(5rem, 1.2fr)", text: user, key: user },
    figure("members", columns.jobMembers, renderCount, "4.2rem"),
    figure(
      resource.replace(/^.*\//, ""),
      columns.jobAmount,
      (amount) => renderQuantity(head, amount),
      "4rem",
    ),
    figure(
      "submitted",
      columns.jobSubmitted,
      (at) => renderInstant(head.beginsAt, at),
      head.beginsAt === null ? "8.5rem" : "10rem",
    ),
    showsAttempts && figure("attempts", columns.jobAttempts, renderCount, "4.2rem"),
    isInterrupted && figure("interrupted", columns.jobBroken, renderCount),
    !isAllDone && {
      title: "outcome",
      width: "minmax(5rem, 2fr)",
      text: outcomeText,
      key: outcomeText,
    },
  ].flatMap((column) => column || []);
}

/** A numeric column, in which a negative value means none. */
function figure(
  title: string,
  values: Float64Array,
  render: (value: number) => string,
  minimum = "5rem",
): Column {
  const key = (job: number): number => values[job] ?? 0;
  const text = (job: number): string => (key(job) < 0 ? "–" : render(key(job)));
  return { title, width: `minmax(${minimum}, 1fr)`, isNumber: true, key, text };
}

/** Searches the names of jobs, queues and users. */
function jobFilter({ head, columns }: PageData): (words: string) => (job: number) => boolean {
  let names: readonly string[] | undefined;
  return (words) => {
    names ??= head.jobs.map((name) => name.toLowerCase());
    const known = names;
    const has = (text: string) => text.toLowerCase().includes(words);
    const queues = head.queues.map(({ path }) => has(path));
    const users = head.users.map(has);
    return (job) =>
      known[job]?.includes(words) === true ||
      queues[columns.jobQueue[job] ?? 0] === true ||
      users[columns.jobUser[job] ?? 0] === true;
  };
}
