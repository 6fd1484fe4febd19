import { isDelayed } from "../../metrics/preemption-cost.js";
import { outcomes, type PageData } from "../../page/page-data.js";
import { describeWait } from "../charts/wait-causes.js";
import {
  renderCount,
  renderInstant,
  renderPlural,
  renderQuantity,
  renderQueue,
  renderTime,
} from "../format.js";
import { barsOfJob, type NodeBars, nodeOf } from "../nodes/node-bars.js";
import type { Selection } from "../selection.js";
import { renderHostlist } from "./hostlist.js";
import { type Column, Table, type TablePlan } from "./table.js";

/** Draws the job table. The name of a job that has bars links to them. */
export function fillJobTable(
  host: HTMLElement,
  data: PageData,
  bars: NodeBars,
  selection: Selection,
): void {
  const { jobs } = data.head;
  const table = new Table(host, {
    noun: "job",
    rows: jobs.length,
    isListed: (job) => data.columns.jobCounted[job] === 1,
    columns: columnsOf(data, bars),
    filterFor: jobFilter(data, bars),
    actionOf: (job) =>
      bars.firstOfJob[job] === -1 ? undefined : () => selection.pick(job, "chart"),
  });
  selection.onChange((where) => {
    if (where === "table" && selection.job !== undefined) table.reveal(selection.job);
  });
}

function columnsOf({ head, columns }: PageData, bars: NodeBars): Column[] {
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
  const showsDelay = isInterrupted || isDelayed(total);
  const recorded =
    total.calibration && figure("recorded wait", columns.jobRecordedWait, renderTime);
  const showsAttempts = gangs.submittedAgain > 0 && !isInterrupted;
  const isAllDone = columns.jobOutcome.every((outcome) => outcomes[outcome] === "done");
  const outcome = !isAllDone && label("outcome", outcomeText);
  const why = (job: number) => describeWait(columns, job);
  const instant = (at: number): string => renderInstant(head.beginsAt, at);
  const waits = columns.jobWait.map((wait) => (wait < 0 ? Infinity : wait));
  const starts = waits.map((wait, job) =>
    columns.jobStarted[job] ? of(columns.jobSubmitted)(job) + wait : Infinity,
  );
  const isRecorded = head.summary.seed === null;
  const runTimes = starts.map((startedAt, job) => {
    if (startedAt === Infinity) return -1;
    // A simulation shows this column only if no job was interrupted.
    return isRecorded
      ? runTimeOf(bars, job, startedAt)
      : of(columns.jobLasts)(job) - of(waits)(job);
  });
  const nodes = (job: number): string[] => {
    const members = barsOfJob(bars, job).filter((bar) => (bars.kind[bar] ?? 0) % 2 === 0);
    return [...new Set(members.map((bar) => head.nodes[nodeOf(bars, bar)] ?? ""))];
  };
  // The most useful columns come first, because a phone shows only a few.
  return [
    label("job", name),
    figure("wait", waits, renderTime),
    recorded,
    figure(resource.replace(/^.*\//, ""), columns.jobAmount, (amount) =>
      renderQuantity(head, amount),
    ),
    label("why it waited", why),
    isRecorded && outcome,
    figure("submitted", columns.jobSubmitted, instant),
    figure("started", starts, instant),
    {
      ...label("nodes", (job) => renderHostlist(nodes(job)) || "–"),
      summary: (job: number) => renderPlural(nodes(job).length, "node"),
    },
    (isRecorded || !showsDelay) && figure("run time", runTimes, renderTime),
    showsDelay && figure("delay", columns.jobDelay, renderTime),
    label("queue", queue),
    label("user", user),
    figure("members", columns.jobMembers, renderCount),
    showsAttempts && figure("attempts", columns.jobAttempts, renderCount),
    isInterrupted && figure("interrupted", columns.jobBroken, renderCount),
    !isRecorded && outcome,
  ].flatMap((column) => column || []);
}

/** The time during which at least one member of a job ran. */
function runTimeOf(bars: NodeBars, job: number, startedAt: number): number {
  const spans = barsOfJob(bars, job).map((bar) => ({
    // Bars begin with the recording, but a job that ran then may have started before it.
    from: bars.worksFrom[bar] || Math.min(0, startedAt),
    to: bars.to[bar] ?? 0,
  }));
  let [sum, reach] = [0, -Infinity];
  for (const { from, to } of spans.sort((a, b) => a.from - b.from)) {
    sum += Math.max(0, to - Math.max(from, reach));
    reach = Math.max(reach, to);
  }
  return sum;
}

function label(title: string, text: (job: number) => string): Column {
  return { title, text, key: text };
}

/** A numeric column. A negative value means none, and infinity a start that has not come. */
function figure(title: string, values: Float64Array, render: (value: number) => string): Column {
  const key = (job: number): number => values[job] ?? 0;
  const text = (job: number): string =>
    key(job) < 0 ? "–" : key(job) === Infinity ? "not started" : render(key(job));
  return { title, isNumber: true, key, text };
}

/** Searches the names of jobs, queues, users and nodes, and the outcomes with their reasons. */
function jobFilter({ head, columns }: PageData, bars: NodeBars): TablePlan["filterFor"] {
  return (words) => {
    const has = (text: string) => text.toLowerCase().includes(words);
    const queues = head.queues.map(({ path }) => has(path));
    // Otherwise, a search for the job 12 would list all jobs of gpu-12, and "one" all that are done.
    const begins = (text: string) => text.toLowerCase().startsWith(words);
    const [users, nodes] = [head.users.map(has), head.nodes.map(begins)];
    // A pool calls a job that is done "succeeded".
    const ends = outcomes.map((end) => begins(end) || (end === "done" && begins("succeeded")));
    const reasons = head.reasons.map(has);
    const namesNode = nodes.includes(true);
    return (job) =>
      has(head.jobs[job] ?? "") ||
      queues[columns.jobQueue[job] ?? 0] ||
      users[columns.jobUser[job] ?? 0] ||
      ends[columns.jobOutcome[job] ?? 0] ||
      reasons[columns.jobReason[job] ?? -1] ||
      (!columns.jobStarted[job] && begins("not started")) ||
      (namesNode && barsOfJob(bars, job).some((bar) => nodes[nodeOf(bars, bar)]));
  };
}
