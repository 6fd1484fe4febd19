import { advance } from "../core/advance.js";
import { ascending } from "../core/base/order.js";
import type { Request } from "../core/contract/input.js";
import type { Ask } from "../core/model/application/ask.js";
import { pathToRoot } from "../core/model/queue/tree.js";
import type { SchedulerState } from "../core/model/state.js";
import { sendAsks } from "./job/job-asks.js";
import type { JobController } from "./job/job-controller.js";
import { addApplication, ask, remove } from "./job/job-requests.js";

/** The requests that submit a job to another leaf. */
interface Move {
  readonly job: JobController;
  readonly leaf: string;
  /** The keys of its pending asks. */
  readonly keys: readonly string[];
  readonly requests: readonly Request[];
}

/**
 * Moves the jobs that wait in a removed queue to one that takes them, because they would otherwise
 * start outside the limits of the reloaded queues. They keep their order. Other jobs stay, and
 * finish there.
 *
 * @param jobs  the jobs to check. The call deletes from this set all but those that may still come
 *   to wait in a removed queue, so that each job searches for a new queue only once
 * @param state  must include everything that the jobs have sent
 */
export function leaveDrainingQueues(jobs: Set<JobController>, state: SchedulerState): void {
  const due = [...jobs].filter((job) => !isInRemovedQueue(job) || onlyWaits(job));
  for (const job of due) jobs.delete(job);
  const moves = due.flatMap((job) => planMove(job) ?? []);
  if (moves.length === 0) return;
  // A rejection, as of a gang above the new maximum, would fail the job. So a dry run comes first.
  const requests = moves.flatMap(({ job, keys, requests }) => [
    ...requests,
    ...keys.map((key) => ask(job.spec, key)),
  ]);
  const { effects } = advance({ ...state }, { requests, maxSteps: 0 }, state.now).response;
  const rejected = new Set(
    effects.flatMap((each) =>
      "code" in each && "applicationID" in each ? each.applicationID : [],
    ),
  );
  for (const { job, leaf, keys, requests } of moves) {
    if (rejected.has(job.spec.id)) continue;
    job.update({ queue: leaf });
    job.context.outbox.send(requests);
    for (const key of keys) sendAsks(job, [key]);
  }
}

/**
 * The leaf for a job in a removed queue. Undefined if it stays, as while capacity is held for it.
 */
export function findNewQueue(job: JobController): ReturnType<JobController["findQueue"]> {
  const { application: app } = job;
  if (!app || app.held || !isInRemovedQueue(job)) return undefined;
  const found = job.findQueue();
  return found?.leaf === app.submission.queue ? undefined : found;
}

function isInRemovedQueue({ application: app, context }: JobController): boolean {
  // A dynamic leaf stays active below a draining parent.
  const isDraining = (path: string): boolean =>
    context.partition()?.queues.get(path)?.state === "Draining";
  return app !== undefined && pathToRoot(app.submission.queue).some(isDraining);
}

function onlyWaits({ application: app, progress }: JobController): boolean {
  return !!app?.asks.size && app.allocations.size === 0 && !app.held && progress.ending === null;
}

function planMove(job: JobController): Move | undefined {
  const { application: app, spec, retries } = job;
  const found = findNewQueue(job);
  if (app === undefined || found === undefined) return undefined;
  const keys = [...app.asks.rows()].sort(inArrivalOrder).map(({ key }) => key);
  const request = addApplication(spec, [...keys, ...(retries?.keysInBackoff ?? [])]);
  const { leaf, queueName } = found;
  return { job, leaf, keys, requests: [remove(spec), { ...request, queueName }] };
}

const inArrivalOrder = ascending<Ask>(({ shape }) => shape.arrival);
