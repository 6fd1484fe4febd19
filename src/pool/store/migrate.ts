import { advance } from "../../core/advance.js";
import type { Request } from "../../core/contract/input.js";
import type { Application } from "../../core/model/application/application.js";
import { findPartition } from "../../core/model/partition/partition.js";
import type { SchedulerState } from "../../core/model/state.js";
import { addApplication, ask, existingAllocation, remove } from "../job/job-requests.js";
import type { JobSpec } from "../job/job-spec.js";
import type { Outbox } from "./outbox.js";
import { type StoredJob, specValue } from "./stored-values.js";

/**
 * Upgrades jobs stored before the `batch` profile, whose gangs use placeholders and whose asks lack
 * `neverPreempt`. Each is registered again, with its running members where they are. A job that is
 * being stopped, or that its queue would no longer admit, is left as it is.
 */
export function migrateJobs(
  jobs: readonly StoredJob[],
  state: SchedulerState,
  outbox: Outbox,
): void {
  const applications = findPartition(state, undefined)?.applications;
  const migrations = jobs.flatMap(({ spec, progress }) => {
    const isOutdated = spec.sortKey === undefined && (spec.gang || !spec.evictable);
    const app = isOutdated && progress.ending === null ? applications?.get(spec.id) : undefined;
    const requests = app && registerAgain(spec, app);
    return requests === undefined ? [] : [{ spec, requests }];
  });
  if (migrations.length === 0) return;
  const dryRun = { requests: migrations.flatMap(({ requests }) => requests), maxSteps: 0 };
  const { response } = advance(state, dryRun, state.now);
  const rejections = [...response.rejectedApplications, ...response.rejectedAllocations];
  const rejected = new Set(rejections.map(({ applicationID }) => applicationID));
  for (const { spec, requests } of migrations) {
    if (rejected.has(spec.id)) continue;
    outbox.send(requests);
    outbox.persist(specValue({ ...spec, sortKey: spec.submittedAt }));
  }
}

/**
 * The requests that replace a job's application; undefined if one of its members is being released.
 */
function registerAgain(spec: JobSpec, app: Application): Request[] | undefined {
  const running = [...app.allocations.rows()].filter(({ shape }) => !shape.placeholder);
  if (running.some(({ released }) => released !== null)) return undefined;
  const pending = [...app.asks.rows()].filter(({ shape }) => !shape.placeholder);
  pending.sort((a, b) => a.shape.arrival - b.shape.arrival);
  return [
    remove(spec),
    addApplication(
      spec,
      [...running, ...pending].map(({ key }) => key),
    ),
    ...running.map((allocation) => existingAllocation(spec, allocation)),
    ...pending.map(({ key }) => ask(spec, key)),
  ];
}
