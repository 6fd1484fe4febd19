import { optional } from "../../core/base/optional.js";
import type { Millis } from "../../core/base/time.js";
import type { ResourceType } from "../../core/model/resources/resources.js";
import { mainResource, typesOn } from "../main-resource.js";
import { longest } from "../scenario/scalars.js";
import type { SimulationSettings } from "../settings.js";
import type { Job, NodePlan, Workload } from "../workload.js";
import type { WorkloadRead } from "../workload-read.js";
import { type JobLog, type LoggedJob, once } from "./job-log.js";
import { treeOf } from "./leaf-queues.js";
import { Packer } from "./packer.js";

/** A log is about what its queues do with its jobs, not about how slowly pods come and go. */
export const logSettings: Partial<SimulationSettings> = Object.freeze({
  startGate: "fit",
  confirmDelay: Object.freeze({ min: 0, max: 0 }),
  createDelay: Object.freeze({ min: 0, max: 0 }),
});

/** A log that goes on after so many jobs is refused. */
export const mostJobs = 2_000_000;
/** All jobs of a log together have no more members. */
const mostMembers = 10_000_000;
const day = 24 * 3_600_000;

/** Makes the jobs of a log playable: on these nodes, on a tree of the queues that it names. */
export function workloadOf(log: JobLog, nodes: readonly NodePlan[]): WorkloadRead {
  const jobs = jobsOf(log, nodes);
  if (typeof jobs === "string") return { ok: false, message: jobs };
  const root = treeOf(new Set(log.jobs.map(({ queue }) => queue)));
  if ("message" in root) {
    const first = log.jobs.find(({ queue }) => queue === root.path);
    const where = first === undefined ? "" : `line ${first.line}: `;
    return { ok: false, message: `${where}${root.message}` };
  }
  const resource = mainResource(typesOn(nodes));
  const rest =
    log.leftOut === 0 ? "" : `, ${log.leftOut} left out that never ran or wanted nothing`;
  const workload: Workload = {
    name: `${jobs.length} ${log.title} on ${nodes.length} servers${rest}`,
    config: { partitions: [{ name: "default", nodeSort: fillUp(resource), root }] },
    nodes,
    jobs,
    resource,
    ...optional("calendarStartAt", calendarStartOf(log)),
  };
  return { ok: true, workload, settings: logSettings };
}

function calendarStartOf({ originAt, jobs }: JobLog): Millis | undefined {
  const first = jobs.reduce((least, job) => Math.min(least, job.submitAt), Number.MAX_VALUE);
  return originAt === undefined ? undefined : originAt + Math.floor(first / day) * day;
}

/** Fills servers before it opens new ones, as one does where gangs are wide. */
function fillUp(resource: ResourceType) {
  return { policy: "binpacking", weights: { [resource]: 1 } } as const;
}

/** In the order of submission, counted from the midnight before the first one; a text: a fault. */
function jobsOf(log: JobLog, nodes: readonly NodePlan[]): readonly Job[] | string {
  const ordered = [...log.jobs].sort((a, b) => a.submitAt - b.submitAt);
  const [first] = ordered;
  if (first === undefined) return "there are no jobs";
  const midnight = Math.floor(first.submitAt / day) * day;
  const packer = new Packer(nodes);
  const nameOf = namesFor(ordered);
  const paths = new Map<string, string>();
  const jobs = new Map<string, Job>();
  let members = 0;
  for (const [at, logged] of ordered.entries()) {
    const submitAt = logged.submitAt - midnight;
    if (!(Math.max(submitAt, logged.runsForMs) <= longest))
      return `line ${logged.line}: is longer than 10000 days`;
    const id = nameOf(logged.id ?? at + 1);
    const groups = packer.pack(logged, id);
    if (typeof groups === "string") return `line ${logged.line}: ${groups}`;
    if (jobs.has(id)) return `line ${logged.line}: ${id} comes twice`;
    members += groups[0].members;
    const before = logged.after && jobs.get(nameOf(logged.after.id));
    const path = once(paths, logged.queue, (queue) => `root.${queue}`);
    jobs.set(id, jobOf(logged, submitAt, { id, path, groups }, before ?? undefined));
  }
  if (members <= mostMembers) return [...jobs.values()];
  return `the jobs have ${members} members in all, at most ${mostMembers} can be simulated`;
}

/** Numbers are of equal length, as jobs that come at one instant go by id. */
function namesFor(jobs: readonly LoggedJob[]): (id: string | number) => string {
  const numbers = jobs.map(({ id }) => (typeof id === "number" ? id : 0));
  const largest = numbers.reduce((most, number) => Math.max(most, number), jobs.length);
  const digits = String(largest).length;
  return (id) => (typeof id === "string" ? id : `job-${String(id).padStart(digits, "0")}`);
}

/**
 * @param path  of its queue
 * @param before  the job that it waits for
 */
function jobOf(
  logged: LoggedJob,
  submitAt: Millis,
  { id, path, groups }: { id: string; path: string; groups: Job["groups"] },
  before: Job | undefined,
): Job {
  const job = {
    id,
    queue: path,
    user: logged.user,
    userGroups: logged.userGroups,
    priority: logged.priority,
    submitAt,
    gang: (groups[0]?.members ?? 0) > 1,
    groups,
    placeholderTimeoutMs: null,
    style: "Hard",
    ...optional("runTimeLimitMs", logged.runTimeLimitMs),
    ...optional("recordedWaitMs", logged.recordedWaitMs),
  } as const;
  if (before === undefined) return job;
  const thinkMs = logged.after?.thinkMs ?? null;
  const after = { jobs: [before.id], thinkMs: thinkMs ?? 0 };
  // Its owner came when that one was over. How late it was then in the log matters no more.
  return { ...job, after, submitAt: thinkMs === null ? submitAt : before.submitAt };
}
