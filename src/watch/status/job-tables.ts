// The tables of running, waiting and failed jobs, and of preemptions. A job is in one of the first
// three, as in `squeue`: one that runs with members still pending is listed as running, with their
// reason. Lists are filtered and paged first, and only the jobs of one page are looked into.

import { compare } from "../../core/base/order.js";
import type { Millis } from "../../core/base/time.js";
import type { Allocation } from "../../core/model/application/allocation.js";
import type { Partition } from "../../core/model/partition/partition.js";
import { sumOf } from "../../core/model/resources/amounts.js";
import { isSame, type Resources } from "../../core/model/resources/resources.js";
import { shorten } from "../../host/render-error.js";
import { renderForecast } from "../../query/forecast/render-forecast.js";
import { quote, renderDuration, renderResources, renderTime } from "../../query/render-amount.js";
import type { PreemptionRecord } from "../preemptions.js";
import { type Filter, runNameOf } from "./filter.js";
import type { ListedJob, NodeProblem } from "./host-details.js";
import { type Content, type Html, html } from "./html.js";
import type { Inventory } from "./inventory.js";
import type { Page } from "./paging.js";
import { gpusFirst } from "./resource-use.js";
import type { StatusSource } from "./status-source.js";
import type { QueuedJob } from "./waiting-jobs.js";

/** One job, or the runs of an array that are in one state. The first stands for all. */
export type Row<Job> = readonly [Job, ...Job[]];

/** The data of one request, from which the page's sections are rendered. */
export interface View {
  readonly source: StatusSource;
  readonly partition: Partition;
  readonly inventory: Inventory;
  readonly filter: Filter;
  /** The address of this page with only one filter. */
  readonly linkTo: (parameter: "job" | "queue", value: string) => string;
}

/** A view with the details that are looked up once for all sections. */
export interface DetailedView extends View {
  /** The nodes that are drained or that the host names, by id. */
  readonly problems: ReadonlyMap<string, NodeProblem>;
  /** The first job of each row with its explanation, by id, if it has pending members. */
  readonly explained: ReadonlyMap<string, QueuedJob>;
}

const [maxNameLength, maxReasonLength, maxNodes, maxProblems] = [120, 1200, 4, 3];
const untilFirstStart = html` <span class="soft">until its first start</span>`;

/**
 * Returns a page of rows, in which the runs of each array are joined, unless the filter names runs,
 * as with `3fa9c04e1b_`.
 *
 * @param select  chooses the page from the first jobs of all rows
 */
export function pageOfRows<Job extends ListedJob>(
  jobs: readonly Job[],
  arrayOf: (job: Job) => string | undefined,
  { text }: Filter,
  select: (firstJobs: readonly Job[]) => Page<Job>,
): Page<Row<Job>> {
  // Runs that the host holds back, as for their array's limit, have no pending asks, and another reason.
  const keyOf = (job: Job): string => `${arrayOf(job)} ${"pendingResource" in job}`;
  const arrays = new Map<string, [Job, ...Job[]]>();
  const firstJobs = jobs.filter((job) => {
    const array = arrayOf(job);
    if (array === undefined) return true;
    const runs = arrays.get(keyOf(job));
    if (runs !== undefined) runs.push(job);
    else if (!text.startsWith(`${array}_`)) arrays.set(keyOf(job), [job]);
    return runs === undefined;
  });
  const page = select(firstJobs);
  return { ...page, items: page.items.map((job) => arrays.get(keyOf(job)) ?? [job]) };
}

/** Renders running jobs, with their problems and the reason of any members that are pending. */
export function renderRunning(rows: readonly Row<ListedJob>[], view: DetailedView): Html {
  const { source, partition, explained } = view;
  const cells = rows.map((row) => {
    const { applicationID: id } = row[0];
    const apps = row.flatMap((job) => partition.applications.get(job.applicationID) ?? []);
    const members = apps.flatMap((app) => [...app.allocations.rows()]);
    const startedAt = members.reduce((at, { placedAt }) => Math.min(at, placedAt), Infinity);
    const details = source.describeJob?.(id);
    const limit = details?.runTimeLimitMs ?? apps[0]?.submission.runTimeLimitMs;
    const used = sumOf(apps.map(({ allocated }) => allocated));
    const size = details && sumOf(row.map(() => details.resources));
    const pending = explained.get(id);
    // The reason of pending members includes the other problems of their job.
    const notes = renderProblems(row.slice(pending ? 1 : 0), view);
    if (pending)
      notes.unshift(html`<span class="warning">Some members wait:</span> ${renderReason(pending, view)}
${pending.forecast && renderForecast(pending.forecast, source.now)}`);
    return [
      renderJob(row, view),
      ...renderOwner(row[0], view),
      renderNodes(members, view),
      html`${renderSize(used)}${size && !isSame(size, used) && html` <span class="soft">of ${renderSize(size)}</span>`}`,
      since(startedAt, source.now),
      limit === undefined ? "none" : renderDuration(limit),
      notes.length > 0 && notes,
    ];
  });
  return table(["Job", "User", "Queue", "Nodes", "Resources", "Elapsed", "Limit"], cells);
}

/** Renders waiting jobs, each with its position among all of them, whatever the filter. */
export function renderWaiting(rows: readonly Row<QueuedJob>[], view: DetailedView): Html {
  const { now, describeJob } = view.source;
  const cells = rows.map((row) => {
    const job = view.explained.get(row[0].applicationID) ?? row[0];
    // The first runs of an array may have been preempted, which says nothing of the others' wait.
    const isUntried = ({ applicationID }: ListedJob): boolean =>
      describeJob?.(applicationID)?.startedAt === undefined;
    const details = { ...job, ...describeJob?.((row.find(isUntried) ?? job).applicationID) };
    const { submittedAt, startedAt, resources = job.pendingResource } = details;
    return [
      html`<span class="soft">${row[0].position}.</span> ${renderJob(row, view)}`,
      ...renderOwner(job, view),
      resources && html`${renderSize(resources)}${row.length > 1 && " each"}`,
      submittedAt !== undefined &&
        html`${since(submittedAt, startedAt ?? now)}${startedAt !== undefined && untilFirstStart}`,
      renderReason(job, view),
      job.forecast && renderForecast(job.forecast, now),
    ];
  });
  return table(["Job", "User", "Queue", "Resources", "Waited", "Reason", "Start"], cells);
}

/** Renders failed jobs. The row of an array has the error of its latest failure. */
export function renderFailed(rows: readonly Row<ListedJob>[], view: View): Html {
  const { now, describeJob, findProblem } = view.source;
  const cells = rows.map((row) => {
    const { applicationID: id } = row[0];
    const { endedAt } = describeJob?.(id) ?? {};
    return [
      renderJob(row, view),
      ...renderOwner(row[0], view),
      endedAt != null && `${since(endedAt, now)} ago`,
      html`<div class="error">${withNames(findProblem?.(id) ?? "", view)}</div>`,
    ];
  });
  return table(["Job", "User", "Queue", "Ended", "Error"], cells);
}

/** Renders preemptions, with the job that each was for. */
export function renderPreemptions(preemptions: readonly PreemptionRecord[], view: View): Html {
  const cells = preemptions.map((each) => {
    const { at, victims, victimCount, rule, cause, preemptor, preemptorQueue } = each;
    const more = victimCount > victims.length && ` and ${victimCount - victims.length} more`;
    const winner = preemptor !== null && { applicationID: preemptor, queueName: preemptorQueue };
    return [
      html`${renderJob([each], view)}<div class="soft">${each.queueName}</div>`,
      renderTime(at),
      html`${shorten(victims.join(", "), maxReasonLength)}${more}`,
      html`${winner && renderJob([winner], view)}<div class="soft">${preemptorQueue}</div>`,
      html`<b>${rule}</b>: ${cause}`,
    ];
  });
  return table(["Job", "Time", "Victims", "For", "Rule"], cells);
}

/**
 * Renders a table. Each cell has its title too, because a narrow screen shows a row as a card. A
 * cell beyond the titles is a note, which gets a line of its own.
 */
function table(titles: readonly string[], rows: readonly (readonly Content[])[]): Html {
  const bodies = rows.map((cells) => {
    const note = cells[titles.length];
    return html`<tbody><tr>${titles.map((title, i) => html`<td data-title="${title}">${cells[i]}</td>`)}</tr>
${note && html`<tr><td colspan="${titles.length}">${note}</td></tr>`}</tbody>`;
  });
  return html`<table class="jobs"><thead><tr>${titles.map((title) => html`<th>${title}</th>`)}</tr></thead>
${bodies}</table>`;
}

function renderJob(row: Row<ListedJob>, { source, linkTo }: View): Html {
  const { applicationID: id } = row[0];
  const array = row.length > 1 && source.arrayOf?.(id);
  const [shownID, name] = [array || id, source.jobNameOf?.(id)];
  // An id that only extends the name, as with a UID, would repeat it.
  const showsID = name !== undefined && !id.startsWith(`${name}/`);
  // A name such as `lab/Job/train` should wrap at a slash, and not within a word.
  const words = shorten(name ?? shownID, maxNameLength).split(/(?<=\/)/);
  return html`<b>${words.map((word, i) => html`${i > 0 && html`<wbr>`}${word}`)}</b>
${array && html`<a href="${linkTo("job", `${array}_`)}">${row.length} runs</a>`}
${showsID && html`<span class="soft id">${shorten(shownID, maxNameLength)}</span>`}`;
}

function renderOwner({ user = "", queueName }: ListedJob, { linkTo }: View): Content[] {
  const queue = html`<a href="${linkTo("queue", queueName)}">${queueName.replace(/^root\./, "")}</a>`;
  return [shorten(user, maxNameLength), queueName !== "" && queue];
}

/** Lists the first nodes of some members, with the indexes of their devices: "gpu1[0,1], gpu2[0]". */
function renderNodes(members: readonly Allocation[], { filter, linkTo }: View): Html {
  const byNode = Map.groupBy(members, ({ nodeID }) => nodeID);
  const ids = [...byNode.keys()].sort(
    (a, b) => Number(filter.hasNode(b)) - Number(filter.hasNode(a)) || compare(a, b),
  );
  const links = ids.slice(0, maxNodes).map((id, i) => {
    const devices = byNode.get(id)?.flatMap(({ devices = {} }) => Object.values(devices).flat());
    const indexes = [...new Set(devices)].sort((a, b) => a - b).join();
    return html`${i > 0 && ", "}<a href="${linkTo("job", id)}">${id}</a>${indexes && `[${indexes}]`}`;
  });
  return html`${links}${ids.length > maxNodes && ` and ${ids.length - maxNodes} more`}`;
}

function renderSize(resources: Resources): string {
  return gpusFirst(resources)
    .map((type) => renderResources(resources, [type]))
    .join(", ");
}

/** Renders why a job waits, and then the rest of its explanation in grey. */
function renderReason({ explanation = "", reason, details }: QueuedJob, view: View): Html {
  const rest = details && html`. <span class="soft">${withNames(details, view)}</span>`;
  return html`${withNames(reason ?? explanation, view)}${rest}`;
}

/** Renders the first problems among the running jobs of a row. Equal ones are shown once. */
function renderProblems(row: readonly ListedJob[], view: View): Html[] {
  const problems = new Map<string, string>();
  for (const { applicationID: id } of row) {
    const problem = view.source.findProblem?.(id);
    if (problem !== undefined) problems.getOrInsert(problem, id);
    if (problems.size === maxProblems) break;
  }
  return [...problems].map(([problem, id]) => {
    const text = view.source.arrayOf?.(id) ? `${quote(id)}: ${problem}` : problem;
    return html`<div class="warning">${withNames(text, view)}</div>`;
  });
}

/** Replaces each quoted id of a job with a link to it, and shortens a long text. */
function withNames(text: string, { source, linkTo }: View): Content {
  // The parts at odd indexes were in quotes.
  const parts = shorten(text, maxReasonLength).split(/(?<=")([^"\s]+)(?=")/);
  return parts.map((part, i) => {
    const name = i % 2 === 1 ? runNameOf(part, source) : undefined;
    if (name === undefined) return part;
    return html`<a href="${linkTo("job", part)}">${shorten(name, maxNameLength)}</a>`;
  });
}

function since(at: Millis, now: Millis): string {
  return renderDuration(Math.max(0, now - at));
}
