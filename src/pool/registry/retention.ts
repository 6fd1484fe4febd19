import type { Millis } from "../../core/base/time.js";
import type { JobController } from "../job/job-controller.js";
import type { JobSpec } from "../job/job-spec.js";
import { findArrayID, isCancelled, isReported, maxGroupSize } from "./job-sets.js";

/**
 * How long new jobs of a name still join the group of a failure that its user has not seen. In a
 * loop, a job may fail before the next is submitted.
 */
const openAfterFailureMs = 60 * 60_000;

/**
 * Puts arrays and named jobs into groups, and forgets ended jobs: the oldest first, but a group
 * only as a whole, since it would seem to have succeeded without its failed jobs.
 */
export class Retention {
  /** The recent ended jobs, by their position in the order of ending. */
  private readonly ended = new Map<number, JobController>();
  private endedCount = 0;
  /** By group, its jobs, and how many of them are unfinished or among the last that have ended. */
  private readonly groups = new Map<number, { jobs: Set<JobController>; recent: number }>();
  /** By array, and by user and name, the jobs whose group a new job may join. */
  private readonly open = new Map<string, Set<JobController>>();

  /** @param keepEnded  how many ended jobs are recent */
  constructor(
    private readonly keepEnded: number,
    private readonly forget: (id: string) => void,
  ) {}

  /**
   * Chooses the group of a new job: that of its array, the open one of its name, that of the job
   * which it reruns, or a new one. Undefined without an array or a name; negative if the group is
   * full.
   */
  findGroup(spec: JobSpec): number | undefined {
    const [array, name] = keysOf(spec);
    if ((array ?? name) === undefined) return undefined;
    const [run] = this.open.get(array ?? "") ?? [];
    if (run !== undefined) return run.spec.group;
    const named = this.open.get(name ?? "") ?? new Set();
    for (const job of named) {
      if (keepsOpen(job, spec.submittedAt)) break;
      named.delete(job);
    }
    const [first] = named;
    const group = first?.spec.group ?? spec.group ?? spec.number;
    const isFull = group < 0 || (this.groups.get(group)?.jobs.size ?? 0) >= maxGroupSize;
    return isFull ? -spec.number : group;
  }

  add(job: JobController): void {
    if (job.spec.group === undefined) return;
    const { jobs = new Set<JobController>(), recent = 0 } = this.groups.get(job.spec.group) ?? {};
    this.groups.set(job.spec.group, { jobs: jobs.add(job), recent: recent + 1 });
    for (const key of keysOf(job.spec))
      if (key !== undefined) this.open.set(key, (this.open.get(key) ?? new Set()).add(job));
  }

  onEnded(job: JobController): void {
    this.ended.set(++this.endedCount, job);
    const position = this.endedCount - Math.floor(this.keepEnded);
    const oldest = this.ended.get(position);
    this.ended.delete(position);
    if (oldest !== undefined) this.expire(oldest);
  }

  /** Ends the retention of a job. One that was rejected does not stay for its group. */
  expire(job: JobController): void {
    const { group: id = 0 } = job.spec;
    const group = this.groups.get(id);
    if (group === undefined || (job.rejection && group.jobs.delete(job))) this.remove(job);
    if (group === undefined || --group.recent > 0) return;
    this.groups.delete(id);
    for (const member of group.jobs) this.remove(member);
  }

  private remove(job: JobController): void {
    for (const key of keysOf(job.spec)) {
      const jobs = this.open.get(key ?? "");
      if (jobs?.delete(job) && jobs.size === 0) this.open.delete(key ?? "");
    }
    this.forget(job.spec.id);
  }
}

function keysOf({ id, user, name }: JobSpec): [string | undefined, string | undefined] {
  return [findArrayID(id), name === undefined ? undefined : `${user} ${name}`];
}

/** Whether a job of the same name that is submitted at this time joins this job's group. */
function keepsOpen(job: JobController, at: Millis): boolean {
  const { endedAt } = job.progress;
  if (endedAt === null) return !isCancelled(job);
  return at < endedAt + (job.outcome === "failed" && !isReported(job) ? openAfterFailureMs : 0);
}
