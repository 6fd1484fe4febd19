import type { Millis } from "../../core/base/time.js";
import type { JobState } from "./job-handle.js";
import type { StopCause } from "./member.js";
import type { EndedRecords } from "./member-records.js";
import type { Reason } from "./public-error.js";

/** The state that a job enters once all its members have stopped. */
export interface Ending extends Reason {
  /** `waiting`: the whole job restarts. */
  readonly state: Exclude<JobState, "running">;
  /**
   * The reason that the members get. Absent: `cancelled` for that state, and otherwise `sibling`.
   */
  readonly kind?: StopCause["kind"];
  /** The delay before the restart. Absent: none. */
  readonly backoffMs?: Millis;
  /** The job restarts within its application, for which the scheduler holds capacity. */
  readonly keepsCapacity?: boolean;
  /** A member has failed, perhaps only because another's machine is gone. A loss revokes this. */
  readonly isProvisional?: boolean;
  /** A cancellation or timeout that came later, and applies if this ending is revoked. */
  readonly next?: Ending;
}

/** When a member failed. `index` is its rank. */
export interface RecentFailure {
  readonly at: Millis;
  readonly index: number;
}

/** What the scheduler's state does not record about a job. Persisted as JSON. */
export interface JobProgress extends EndedRecords {
  /** Counts from 1, and increases whenever the whole job restarts. */
  readonly round: number;
  /** Failed attempts, over all members. */
  readonly failures: number;
  /** Recent failures after which a gang ran on. A lost machine revokes them. */
  readonly recentFailures?: readonly RecentFailure[];
  /** Null unless the job is being stopped or has ended. */
  readonly ending: Ending | null;
  /** When the job reached its final state; null until then. */
  readonly endedAt: Millis | null;
  /** When its first member was placed. */
  readonly startedAt?: Millis;
  /** The queue that the placement rules chose. Default: that of its spec. */
  readonly queue?: string;
  /**
   * True while the job waits for the jobs in its `after` or for its concurrency limit, and has no
   * application yet. False after that, and absent if the job never had to wait.
   */
  readonly isBlocked?: boolean;
  /**
   * How many machines in a row were lost soon after the start: by rank, or under `"all"` for a job
   * that restarts whole.
   */
  readonly losses?: Readonly<Record<string, number>>;
  /** Whether the job has ever preempted another job. */
  readonly hasEvicted?: boolean;
  /** The machine of its last failure soon after a start, unless a long run has followed. */
  readonly failedEarlyOn?: string | undefined;
  /** When its user cancelled it, or a command first showed them its failure. */
  readonly reportedAt?: Millis;
  /** If the job failed because of its `after`: the id of the job or array that failed first. */
  readonly cause?: string;
  /** The priority from `setPriority`, which replaces that of the spec. */
  readonly priority?: number;
}

/** The progress of a new job. */
export const noProgress: JobProgress = { round: 1, failures: 0, ending: null, endedAt: null };

/** The reason of a job that runs, and has had no problem since its start. */
export const startedText = "resources were allocated";
