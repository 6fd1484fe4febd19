// This file is the server side of a pool's remote interface. A client, such as `connectPool` or a
// `ganger pool` command, sends a `ClientRequest`. `answerClient` carries it out on the `Pool` in
// the scheduler's process, with one handler for each kind of request. The transport and the JSON
// encoding are the caller's task. A client repeats a request until it has a reply, so a handler may
// run twice; a submission is safe from that because it carries its job's id.

import { checkCount } from "../../host/option-checks.js";
import type { LogPage } from "../agent/attempt.js";
import type { Job } from "../job/job-handle.js";
import type { GroupedJobOptions, JobOptions } from "../job/job-spec.js";
import { findMisfit, maxWaitingMembers, tooManyMembers } from "../machines/misfit.js";
import type { Pool } from "../pool.js";
import { findArrayID } from "../registry/job-sets.js";
import { overviewOf } from "./job-overview.js";
import type { ClientRequest, JobFilter } from "./messages.js";
import { answersOf, dispatch, type Handlers, type Replies } from "./messages.js";

/**
 * The most that the runs of an array may store together. Each stores its own copy of the job, and a
 * far larger write would fail and close the pool.
 */
const maxArrayMiB = 128;

/**
 * Answers a client's request. A `Job` in the reply becomes its status when the reply is encoded.
 *
 * @param readLog  reads a page of the log of the attempt with this key
 */
export async function answerClient<Data>(
  pool: Pool<Data>,
  request: ClientRequest,
  readLog: (key: string, offset: number) => Promise<LogPage>,
): Promise<unknown> {
  const handlers: Handlers<ClientRequest, Replies<Job<Data>>> = {
    submit: ({ job }) => submit(pool, job as JobOptions<Data>),
    // The pool joins the changes of one turn into one call of the scheduler, which is one atomic
    // write. So these two handlers must not await anything between their changes.
    array: ({ job, indexes }) => submitArray(pool, job as JobOptions<Data>, indexes),
    each: ({ requests }) => {
      // Check all new time limits first. If one job is already past its limit, the user meant
      // additional time, so no job's limit is changed.
      for (const it of requests) if (it.kind === "time") pool.expectTimeLeft(it.id, it.limitMs);
      return answersOf(requests.map((it) => answerClient(pool, it, readLog)));
    },
    job: ({ id }) => pool.job(id),
    jobs: () => pool.jobs,
    capacity: () => pool.capacity(),
    list: ({ filter }) => withForecast(pool, listJobs(pool, filter)),
    overview: async ({ filter, limit }) =>
      overviewOf(await withForecast(pool, listJobs(pool, filter)), limit),
    awaited: ({ name, user }) => pool.awaited(name, user),
    reported: ({ ids, user }) => pool.noteReported(ids, user),
    doubts: ({ targets }) => listDoubts(pool, new Set(targets)),
    rerun: ({ id, as }) => pool.rerun(getJob(pool, id).id, as),
    explain: async ({ id }) => {
      const job = getJob(pool, id);
      await withForecast(pool, [job]);
      return job.explain();
    },
    log: ({ key, offset }) => readLog(key, offset),
    machines: () => pool.machines.statuses,
    drain: ({ machine }) => pool.drainMachine(machine),
    reopen: ({ machine }) => pool.reopenMachine(machine),
    remove: ({ machine }) => pool.removeMachine(machine),
    cancel: ({ id }) => getJob(pool, id).cancel(),
    priority: ({ id, priority }) => getJob(pool, id).setPriority(priority),
    time: ({ id, limitMs }) => getJob(pool, id).setRunTimeLimit(limitMs),
    ended: async ({ id }) => {
      const job = getJob(pool, id);
      await job.ended;
      return job;
    },
    change: async ({ id, known: { state, at } }) => {
      const job = getJob(pool, id);
      for await (const change of job) if (change.state !== state || change.at !== at) break;
      return job;
    },
  };
  return dispatch(handlers, request, () => {
    throw new Error(
      "the scheduler runs an older version of ganger, which lacks this request: upgrade and restart ganger pool serve, and try again",
    );
  });
}

/**
 * Submits the runs of an array: with the id `8a924b14bc` and the index 0, the job `8a924b14bc_0`.
 * They differ only in their index, so all are accepted or none.
 */
function submitArray<Data>(
  pool: Pool<Data>,
  job: JobOptions<Data>,
  indexes: readonly number[],
): Promise<Job<Data>[]> {
  if (JSON.stringify(job).length * indexes.length > maxArrayMiB << 20)
    throw new Error(
      `the runs' commands and variables exceed ${maxArrayMiB} MiB in all: put them into a file, or submit smaller arrays`,
    );
  const runs = indexes.map((index) => {
    const env = { ...job.env, GANGER_ARRAY_INDEX: `${index}` };
    return submit(pool, { ...job, id: `${job.id}_${index}`, env });
  });
  return Promise.all(runs);
}

/**
 * Submits a job, but refuses a huge gang that would not fit even the idle machines. Its size is
 * probably mistyped, and each waiting member takes memory. Independent members need not fit at
 * once.
 */
function submit<Data>(pool: Pool<Data>, job: JobOptions<Data>): Promise<Job<Data>> {
  const { taskGroups } = job as Partial<GroupedJobOptions<Data>>;
  const groups: Pick<JobOptions<Data>, "members" | "each">[] = Array.isArray(taskGroups)
    ? taskGroups
    : [job];
  // The options are not validated yet, so a group may be anything. `pool.submit` checks them.
  for (const group of groups) {
    const isHuge = job.gang !== false && (group?.members ?? 1) > maxWaitingMembers;
    const misfit = isHuge && findMisfit({ ...job, ...group }, pool.machines.statuses);
    if (misfit) throw tooManyMembers(misfit);
  }
  return pool.submit(job);
}

/**
 * Returns the same jobs, after a brief wait for a new forecast of start times if one of them is
 * waiting. Even a single command thus shows when they are likely to start.
 */
async function withForecast<Data>(pool: Pool<Data>, jobs: Job<Data>[]): Promise<Job<Data>[]> {
  if (jobs.some(({ state }) => state === "waiting")) await pool.forecaster.prepare();
  return jobs;
}

/**
 * Lists the doubts that hold back some jobs, each with the ids that it concerns.
 *
 * @param targets  the ids of jobs or arrays. Each is removed at its first doubt, so that an array
 *   is listed once
 */
function listDoubts<Data>(pool: Pool<Data>, targets: Set<string>): Replies["doubts"] {
  const doubts = new Map<string, Replies["doubts"][number]>();
  for (const job of pool.jobs.filter(({ isOver }) => !isOver)) {
    const id = findArrayID(job.id) ?? job.id;
    const doubt = targets.has(id) && job.doubt;
    if (!doubt) continue;
    targets.delete(id);
    // Equal doubts are merged, but per user: the command advises cancelling all ids of a doubt.
    const key = `${job.identity.user} ${doubt.why}`;
    doubts.set(key, { ...doubt, ids: [...(doubts.get(key)?.ids ?? []), id] });
  }
  return [...doubts.values()];
}

function getJob<Data>(pool: Pool<Data>, id: string): Job<Data> {
  const job = pool.job(id);
  if (job === undefined) throw new Error(`there is no job ${JSON.stringify(id)}`);
  return job;
}

function listJobs<Data>(pool: Pool<Data>, filter: JobFilter): Job<Data>[] {
  const { states, user, name, idPrefix = "", offset = 0, limit } = filter;
  checkCount("offset", offset, 0);
  if (limit !== undefined) checkCount("limit", limit, 0);
  // With a dot at the end, `root.a` matches itself and `root.a.b`, but not `root.ab`.
  const queue = filter.queue === undefined ? "" : `${filter.queue.toLowerCase()}.`;
  const matches = pool.jobs.filter(
    ({ id, state, identity }) =>
      id.startsWith(idPrefix) &&
      (states?.includes(state) ?? true) &&
      (user === undefined || identity.user === user) &&
      (name === undefined || identity.name === name) &&
      `${identity.queue.toLowerCase()}.`.startsWith(queue),
  );
  return matches
    .reverse()
    .slice(offset, offset + (limit ?? Infinity))
    .reverse();
}
