import { descending } from "../../core/base/order.js";
import { findPartition } from "../../core/model/partition/partition.js";
import type { Job } from "../../pool/job/job-handle.js";
import { noProgress } from "../../pool/job/job-progress.js";
import { indexOf } from "../../pool/job/job-requests.js";
import { combineAmounts, taskGroupsOf } from "../../pool/job/task-groups.js";
import type { MachineCondition } from "../../pool/machines/machine-registry.js";
import type { Pool } from "../../pool/pool.js";
import { findArrayID } from "../../pool/registry/job-sets.js";
import type { HostDetails, JobDetails, ListedJob, NodeProblem } from "./host-details.js";

/**
 * Returns the options with which `statusHandler(pool.scheduler, poolDetails(pool))` shows a pool's
 * job names, its failed jobs, the jobs that wait for other jobs or for a retry, and why machines
 * are withheld.
 */
export function poolDetails<Data, Result>(pool: Pool<Data, Result>): HostDetails {
  const hasAsks = ({ id }: Job): boolean =>
    Boolean(findPartition(pool.scheduler.state, undefined)?.applications.get(id)?.asks.size);
  // A job without any progress has not left the scheduler since its submission.
  const isHeldBack = (job: Job): boolean =>
    job.state === "waiting" && job.stored.progress !== noProgress && !hasAsks(job);
  // The scheduler would advise new nodes where it is enough to put present ones back in service.
  const schedulerKnowsWhy = (job: Job): boolean =>
    hasAsks(job) && job.doubt === undefined && pool.machines.outOfService.length === 0;
  return {
    nameOf: ({ allocationKey }) => `member ${indexOf(allocationKey)}`,
    jobNameOf: (id) => pool.job(id)?.stored.spec.name,
    arrayOf: findArrayID,
    listUnsubmitted: () => pool.jobs.filter(isHeldBack).map(listed),
    listFailed: () =>
      pool.jobs
        .filter(({ state }) => state === "failed")
        .sort(descending(({ stored }) => stored.progress.endedAt ?? 0))
        .map(listed),
    listNodeProblems: () => pool.machines.conditions.flatMap(problemOf),
    describeJob: (id) => {
      const job = pool.job(id);
      const isScheduled = job?.state === "running" || (job && schedulerKnowsWhy(job));
      return job && describe(job, isScheduled ? undefined : job.why);
    },
  };
}

function listed({ id, identity: { queue, user } }: Job): ListedJob {
  return { applicationID: id, queueName: queue, user };
}

function describe({ stored: { spec, progress } }: Job, why: string | undefined): JobDetails {
  return {
    submittedAt: spec.submittedAt,
    resources: combineAmounts(taskGroupsOf(spec), (sum, amount, count) => sum + amount * count),
    runTimeLimitMs: spec.runTimeLimitMs ?? spec.maxRunTimeMs,
    endedAt: progress.endedAt,
    why,
  };
}

function problemOf({ name, state, withheld, suspicion }: MachineCondition): NodeProblem[] {
  const reasons = withheld.map((it) => `${it.resource} ${it.index} is ${it.cause}: ${it.why}`);
  if (suspicion !== undefined) reasons.push(suspicion);
  return state === "open" && reasons.length === 0 ? [] : [{ nodeID: name, state, reasons }];
}
