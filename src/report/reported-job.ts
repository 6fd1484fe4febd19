import type { Millis } from "../core/base/time.js";
import type { JobRecord } from "../sim/run/run-record.js";

/** The states into which a recording divides its unfinished jobs. */
export const jobStates = Object.freeze(["failed", "cancelled", "running", "waiting"] as const);

/** The result of a simulated job, or of a recorded one, which may have the further fields. */
export interface ReportedJob extends JobRecord {
  /** The name that its user gave it. */
  readonly name?: string;
  /** Why it is unfinished, if that is known. Only a pool records failures and cancellations. */
  readonly state?: (typeof jobStates)[number];
  /** With `state`: when it failed or was cancelled, or else when the recording ends, in ms. */
  readonly stateAt?: Millis;
}

/** Whether a recorded job has not started yet, but still may. */
export function isStillWaiting({ startedAt, state }: ReportedJob): boolean {
  return startedAt === null && (state === "waiting" || state === "running");
}

/**
 * How long a job waited for its start. Without a start, the wait of a recorded job lasts until its
 * `stateAt`, and that of a simulated one is null.
 */
export function waitOf({ submittedAt, startedAt, stateAt }: ReportedJob): Millis | null {
  const until = startedAt ?? stateAt;
  return until === undefined ? null : until - submittedAt;
}

/** Names a job as in `train (96901799ac)`, or by its id alone. Names need not be unique. */
export function renderJobName({ id, name }: { id: string; name?: string | undefined }): string {
  return name === undefined ? id : `${name} (${id})`;
}

/** Counts the unfinished jobs by state, as in "2 running". Those without a state come last. */
export function countUnfinished(summary: {
  readonly unfinished: number;
  readonly states?: Readonly<Record<string, number>>;
}): [label: string, count: number][] {
  const states = Object.entries(summary.states ?? {});
  const rest = states.reduce((left, [, count]) => left - count, summary.unfinished);
  return rest === 0 && states.length > 0 ? states : [...states, ["unfinished", rest]];
}
