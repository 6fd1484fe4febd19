import type { Millis } from "../../core/base/time.js";
import type { JobState } from "./job-handle.js";
import type { StopCause } from "./member.js";
import type { EndedRecords } from "./member-records.js";

/** The state that a job enters once all its members have stopped. */
export interface Ending {
  /** `waiting`: the whole job restarts. */
  readonly state: Exclude<JobState, "running">;
  readonly why: string;
  /** The reason that the members get. Absent: `cancelled` or `sibling`, by the state. */
  readonly kind?: StopCause["kind"];
  /** The delay before the restart. Absent: none. */
  readonly backoffMs?: Millis;
  /** The job restarts within its application, for which the scheduler holds capacity. */
  readonly keepsCapacity?: boolean;
  /** A member has failed, perhaps only because another's machine is gone. A loss revokes this. */
  readonly isProvisional?: boolean;
  /** A cancellation or timeout that came later, and applies if this is revoked. */
  readonly next?: Ending;
}

/** When the member with this rank failed. */
export interface RecentFailure {
  readonly at: Millis;
  readonly index: number;
}

/** What the scheduler's state does not record about a job. Persisted as JSON. */
export interface JobProgress extends EndedRecords {
  /** How often the whole job has been submitted. */
  readonly round: number;
  /** Failed attempts, over all members. */
  readonly failures: number;
  /** Recent failures after which a gang ran on. A lost machine revokes them. */
  readonly recentFailures?: readonly RecentFailure[];
  /** Null unless the job is being stopped or has ended. */
  readonly ending: Ending | null;
  readonly endedAt: Millis | null;
  /** When its first member was placed. */
  readonly startedAt?: Millis;
  /** The queue that the placement rules chose. Default: that of its spec. */
  readonly queue?: string;
  /** It waits for the jobs in its `after`, and has no application yet. False: it did.  */
  readonly isBlocked?: boolean;
  /** By scope, how many machines in a row were lost soon after the start. */
  readonly losses?: Readonly<Record<string, number>>;
  /** It has preempted another job. */
  readonly hasEvicted?: boolean;
  /** The machine of its last failure soon after a start, unless a long run has followed. */
  readonly failedEarlyOn?: string | undefined;
  /** When its user cancelled it, or a command first showed them its failure. */
  readonly reportedAt?: Millis;
  /** If it failed because of its `after`: the id of the job or array with which that began. */
  readonly cause?: string;
  /** From `setPriority`; replaces that of the spec. */
  readonly priority?: number;
}

/** The progress of a new job. */
export const noProgress: JobProgress = { round: 1, failures: 0, ending: null, endedAt: null };
