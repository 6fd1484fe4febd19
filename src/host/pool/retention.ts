import type { JobController } from "./job-controller.js";
import { findArrayID, namePauseMs } from "./job-sets.js";

/** The jobs of an array, or those of one user with one name. */
interface JobSet {
  /** Unfinished, or among the last that have ended. In submission order. */
  readonly recent: Set<JobController>;
  /** Older ones that stay for the sake of those. */
  readonly held: JobController[];
}

/** Bounds what a name that is always in use can hold. */
const maxHeldByName = 1000;

/**
 * Decides when ended jobs are forgotten: the oldest first, but a set must not seem to have succeeded
 * because its failed jobs are gone. So an array goes as a whole, and a failure stays while its name
 * may mean it.
 */
export class Retention {
  /** Ended jobs, oldest first. The first `expired` of them are no longer recent. */
  private readonly ended: JobController[] = [];
  private expired = 0;
  private readonly sets = new Map<string, JobSet>();

  /** @param keepEnded  how many ended jobs are recent */
  constructor(
    private readonly keepEnded: number,
    private readonly forget: (id: string) => void,
  ) {}

  add(job: JobController): void {
    for (const key of [findArrayID(job.spec.id), findNameKey(job)]) {
      if (key === undefined) continue;
      const set = this.sets.get(key) ?? { recent: new Set(), held: [] };
      set.recent.add(job);
      this.sets.set(key, set);
    }
  }

  onEnded(job: JobController): void {
    this.ended.push(job);
    const oldest = this.ended[this.expired];
    if (oldest === undefined || this.ended.length - this.expired <= this.keepEnded) return;
    this.expire(oldest);
    this.expired += 1;
    if (this.expired <= this.keepEnded) return;
    this.ended.splice(0, this.expired);
    this.expired = 0;
  }

  /** Ends the retention of a job. One that was rejected is already forgotten. */
  expire(job: JobController): void {
    const array = this.leave(findArrayID(job.spec.id), job);
    const named = this.leave(findNameKey(job), job);
    const own = job.rejection === undefined ? [job] : [];
    array?.held.push(...own);
    const due = array === undefined ? own : array.recent.size === 0 ? array.held : [];
    for (const { spec } of named ? holdFailures(named, due) : due) this.forget(spec.id);
  }

  private leave(key: string | undefined, job: JobController): JobSet | undefined {
    if (key === undefined) return undefined;
    const set = this.sets.get(key);
    if (set?.recent.delete(job) && set.recent.size === 0) this.sets.delete(key);
    return set;
  }
}

function findNameKey({ spec: { user, name } }: JobController): string | undefined {
  return name === undefined ? undefined : `${user} ${name}`;
}

/** Returns the jobs to forget. Those after a failure are held too, since one may be its repeat. */
function holdFailures({ recent, held }: JobSet, due: readonly JobController[]): JobController[] {
  const hasFailed = ({ outcome }: JobController): boolean => outcome === "failed";
  const isHeld = held.length < maxHeldByName && (held.length > 0 || due.some(hasFailed));
  if (isHeld) held.push(...due);
  const [oldest] = recent;
  const failedAt = held.filter(hasFailed).at(-1)?.progress.endedAt ?? -Infinity;
  const isNeeded = oldest !== undefined && oldest.spec.submittedAt <= failedAt + namePauseMs;
  return [...(isHeld ? [] : due), ...(isNeeded ? [] : held.splice(0))];
}
