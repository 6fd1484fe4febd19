import { createScheduler, jobRequests, machineRequest } from "../../src/host/index.js";
import type { Request } from "../../src/index.js";
import { ManualClock } from "../../src/testing/index.js";

/** A row of a worked example of the manual, by column name. */
export type Job = Readonly<Record<string, string | undefined>>;

/** A worked example: a cluster under `batch`, and jobs with their documented outcomes. */
export interface JobTable {
  readonly title: string;
  readonly nodes: number;
  readonly gpus: number;
  /** The latest queue file of the page, if the jobs name queues. */
  readonly queues: string | undefined;
  readonly jobs: readonly Job[];
}

const units = { h: 3_600_000, m: 60_000, s: 1000 };

/** The examples of a page: ``**Title** (`batch`, 2 nodes of 8 GPUs)``, and the next job table. */
export function jobTablesIn(page: string): JobTable[] {
  const example =
    /^\*\*(.+)\*\* \(`batch`, (\d+) nodes? of (\d+) GPUs\)[\s\S]*?^(\| job [\s\S]*?)\n$/gm;
  return [...page.matchAll(example)].map((match) => {
    const [text, title = "", nodes, gpus, table = ""] = match;
    const [head = [], , ...rows] = table
      .split("\n")
      .map((line) => line.split("|").map((cell) => cell.replaceAll("`", "").trim()));
    const files = [...page.slice(0, match.index + text.length).matchAll(/^```yaml\n([^`]*)/gm)];
    return {
      title,
      nodes: Number(nodes),
      gpus: Number(gpus),
      queues: head.includes("queue") ? files.at(-1)?.[1] : undefined,
      jobs: rows.map((row) =>
        Object.fromEntries(head.map((name, i) => [name, row[i] || undefined])),
      ),
    };
  });
}

/** Runs an example for 12 hours. Victims stop at once. Returns the outcome of each job. */
export function outcomesOf({ nodes, gpus, queues, jobs }: JobTable): string[] {
  const clock = new ManualClock();
  const scheduler = createScheduler({ clock, ...(queues === undefined ? {} : { queues }) });
  const starts = new Map<string, number>();
  const losses = new Map<string, number[]>();
  scheduler.on("newAllocation", ({ applicationID: id }) => {
    if (starts.has(id)) return;
    starts.set(id, clock.now());
    const job = jobs.find((each) => each["job"] === id);
    const runTime = job?.["runs for"] ?? job?.["limit"];
    if (runTime === undefined || runTime === "none") return;
    const removal: Request = { kind: "removeApplication", applicationID: id };
    clock.after(millisOf(runTime), () => scheduler.submit([removal]));
  });
  scheduler.on("releasedAllocations", ({ releases }) => {
    const victims = releases.filter(({ preemption }) => preemption);
    for (const { applicationID: id } of victims)
      losses.set(id, [...(losses.get(id) ?? []), clock.now()]);
    scheduler.submit(victims.map((victim) => ({ kind: "releaseAllocation", ...victim })));
  });
  for (let i = 1; i <= nodes; i++)
    scheduler.submit([machineRequest({ name: `n${i}`, capacity: { gpu: gpus } })]);
  for (const job of jobs) {
    clock.moveTo(millisOf(job["submitted"] ?? "0"));
    scheduler.submit(requestsOf(job));
  }
  clock.moveTo(12 * units.h);
  return jobs.map((job) => {
    const id = job["job"] ?? "";
    return describe(starts.get(id), losses.get(id) ?? [], sizeOf(job).members);
  });
}

function describe(start: number | undefined, losses: readonly number[], members: number): string {
  if (start === undefined) return "waits";
  const verb = losses.length === members ? "preempted" : `loses ${losses.length} of ${members}`;
  const times = [...new Set(losses)].map(format).join(" and ");
  return `starts at ${format(start)}${times && `, ${verb} at ${times}`}`;
}

/** Reads `8`, `2 x 8` or `3 x 8, needs 2`. */
function sizeOf(job: Job): { members: number; gpu: number; minMember: number } {
  const size = /^(?:(\d+) x )?(\d+)(?:, needs (\d+))?$/.exec(job["GPUs"] ?? "") ?? [];
  const [, members = 1, gpu, minMember = members] = size;
  return { members: Number(members), gpu: Number(gpu), minMember: Number(minMember) };
}

function requestsOf(job: Job): Request[] {
  const { job: id = "", queue, priority = 0, limit = "none" } = job;
  const { members, gpu, minMember } = sizeOf(job);
  const [application, ...asks] = jobRequests({
    id,
    user: id,
    members,
    each: { gpu },
    priority: Number(priority),
    ...(queue === undefined ? {} : { queue: `root.${queue}` }),
    ...(limit === "none" ? {} : { runTimeLimit: millisOf(limit) }),
  });
  const { gang } = application;
  if (gang === undefined) return [application, ...asks];
  const taskGroups = gang.taskGroups.map((group) => ({ ...group, minMember }));
  return [{ ...application, gang: { ...gang, taskGroups } }, ...asks];
}

function millisOf(text: string): number {
  return Object.entries(units).reduce(
    (sum, [unit, ms]) => sum + ms * Number(new RegExp(`(\\d+)${unit}`).exec(text)?.[1] ?? 0),
    0,
  );
}

function format(ms: number): string {
  const parts = {
    h: Math.floor(ms / units.h),
    m: Math.floor(ms / units.m) % 60,
    s: (ms / 1e3) % 60,
  };
  const named = Object.entries(parts).flatMap(([unit, count]) => (count ? [count + unit] : []));
  return named.join(" ") || "0";
}
