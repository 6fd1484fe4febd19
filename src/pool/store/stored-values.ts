import type { Millis } from "../../core/base/time.js";
import { type JobProgress, noProgress } from "../job/job-progress.js";
import type { JobSpec } from "../job/job-spec.js";
import type { MemberRecord } from "../job/member-records.js";
import type { FailureHistory } from "../job/retries.js";
import type { CrashRecord } from "./crash-guard.js";

/** A value to persist as JSON beside the scheduler's state; null deletes the key. */
export type StoredValue = readonly [key: string, value: unknown];

/** What is stored per job. The names are the first segment of the stored keys. */
interface JobValues {
  readonly plan: Partial<JobSpec>;
  readonly life: JobProgress;
  readonly crashes: CrashRecord;
  readonly failures: FailureHistory;
  /** When a retry is due. */
  readonly backoff: Millis;
  /** An attempt of a job that has not ended. */
  readonly member: MemberRecord;
}

/** A job as it is read from the store. */
export interface StoredJob {
  readonly spec: JobSpec;
  progress: JobProgress;
  crashes?: CrashRecord;
  readonly failures: Map<string, FailureHistory>;
  readonly backoffs: Map<string, Millis>;
  readonly attempts: Map<string, MemberRecord>;
}

/**
 * A stored value of a job; null deletes it. `path` is the job's id. For `failures`, `backoff` and
 * `member`, a slash and the rank, the attempt's key or "all" follow.
 */
export function jobValue<Kind extends keyof JobValues>(
  kind: Kind,
  path: string,
  value: JobValues[Kind] | null,
): StoredValue {
  return [`${kind}/${path}`, value];
}

/** The values of the fields that a stored spec omits. They are part of the store's format. */
const omitted: Partial<JobSpec> = {
  user: "somebody",
  members: 1,
  gang: false,
  retries: 0,
  restart: "member",
  deadlineAt: null,
  priority: 0,
  evictable: true,
  movable: true,
  data: null,
};

/**
 * A spec as it is stored. Writing it is a large part of a short job's cost, so it is kept small.
 */
export function specValue(spec: JobSpec): StoredValue {
  const stored: Record<string, unknown> = {};
  let field: keyof JobSpec;
  for (field in spec) if (spec[field] !== omitted[field]) stored[field] = spec[field];
  return jobValue("plan", spec.id, stored);
}

/** The stored jobs, in submission order. */
export function decodeJobs(stored: ReadonlyMap<string, string>): StoredJob[] {
  const jobs = new Map<string, StoredJob>();
  for (const [key, text] of stored) {
    if (!key.startsWith("plan/")) continue;
    const spec: JobSpec = { ...omitted, ...JSON.parse(text) };
    const empty = { failures: new Map(), backoffs: new Map(), attempts: new Map() };
    jobs.set(spec.id, { spec, progress: noProgress, ...empty });
  }
  for (const [key, text] of stored) {
    const [kind, id = "", scope = ""] = key.split("/");
    const job = jobs.get(id);
    if (job === undefined) continue;
    if (kind === "life") job.progress = JSON.parse(text);
    if (kind === "crashes") job.crashes = JSON.parse(text);
    if (kind === "failures") job.failures.set(scope, JSON.parse(text));
    if (kind === "member") job.attempts.set(scope, JSON.parse(text));
    if (kind === "backoff") job.backoffs.set(scope, JSON.parse(text));
  }
  return [...jobs.values()].sort((a, b) => a.spec.number - b.spec.number);
}
