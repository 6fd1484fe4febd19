import { ascending, descending } from "../../core/base/order.js";
import { needsClosedCapacity } from "../../pool/job/job-asks.js";
import type { JobController } from "../../pool/job/job-controller.js";
import { noProgress } from "../../pool/job/job-progress.js";
import { indexOf } from "../../pool/job/job-requests.js";
import { type JobSpec, limitOf } from "../../pool/job/job-spec.js";
import { publicNameOf } from "../../pool/job/public-name.js";
import { totalOf } from "../../pool/job/task-groups.js";
import type { MachineCondition } from "../../pool/machines/machine-registry.js";
import { renderWithheld } from "../../pool/machines/withheld-devices.js";
import type { Pool } from "../../pool/pool.js";
import { findArrayID } from "../../pool/registry/job-sets.js";
import type { HostDetails, ListedJob, NodeProblem } from "./host-details.js";

/**
 * Returns the options with which `statusHandler(pool.scheduler, poolDetails(pool))` shows a pool's
 * job names, its failed jobs, the jobs that wait for other jobs or for a retry, and why machines
 * are withheld.
 */
export function poolDetails<Data, Result>(pool: Pool<Data, Result>): HostDetails {
  const { controllers, waitingOrFailed } = pool.registry;
  // The filter asks for the name of every job, so each command is parsed only once.
  const commands = new WeakMap<JobSpec, string | undefined>();
  const hasAsks = ({ application }: JobController): boolean => Boolean(application?.asks.size);
  // A held-back job waits for another job or for a retry. Either is recorded in its `progress`, so
  // the first test cheaply skips the jobs that have only ever waited in the scheduler.
  const isHeldBack = (it: JobController): boolean =>
    it.progress !== noProgress && it.job.state === "waiting" && !hasAsks(it);
  /** Returns the pool's own reason for a job's state; undefined if the scheduler's is better. */
  const findWhy = (it: JobController): string | undefined => {
    if (it.job.state === "running") return undefined;
    if (!hasAsks(it) || it.job.doubt) return it.job.why;
    // The scheduler would advise new nodes where it is enough to put present ones back in service.
    const needsClosed = pool.machines.outOfService.length > 0 && needsClosedCapacity(it);
    return needsClosed ? it.job.explain() : undefined;
  };
  return {
    nameOf: ({ allocationKey }) => `member ${indexOf(allocationKey)}`,
    jobNameOf: (id) => {
      const spec = controllers.get(id)?.spec;
      return spec && (spec.name ?? commands.getOrInsertComputed(spec, publicNameOf));
    },
    arrayOf: findArrayID,
    listUnsubmitted: () =>
      [...waitingOrFailed]
        .filter(isHeldBack)
        .sort(ascending(({ spec }) => spec.number))
        .map(listed),
    listFailed: () =>
      [...waitingOrFailed]
        .filter(({ outcome }) => outcome === "failed")
        .sort(descending(({ progress }) => progress.endedAt ?? 0))
        .map(listed),
    listNodeProblems: () => pool.machines.conditions.flatMap(problemOf),
    describeJob: (id) => {
      const it = controllers.get(id);
      if (it === undefined) return undefined;
      const { spec, progress } = it;
      return {
        submittedAt: spec.submittedAt,
        resources: totalOf(spec),
        runTimeLimitMs: limitOf(spec),
        startedAt: progress.startedAt,
        endedAt: progress.endedAt,
        why: findWhy(it),
      };
    },
  };
}

function listed({ job: { id, identity } }: JobController): ListedJob {
  return { applicationID: id, queueName: identity.queue, user: identity.user };
}

function problemOf({ name, state, withheld, suspicion }: MachineCondition): NodeProblem[] {
  const reasons = withheld.map(renderWithheld);
  if (suspicion !== undefined) reasons.push(suspicion);
  return state === "open" && reasons.length === 0 ? [] : [{ nodeID: name, state, reasons }];
}
