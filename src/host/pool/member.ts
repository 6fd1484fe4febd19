import type { Millis } from "../../core/base/time.js";
import { encodeAmounts } from "./amounts.js";
import { attemptOf, indexOf } from "./job-requests.js";
import type { JobSpec } from "./job-spec.js";

/** One attempt of one member of a job, as `start` and `attach` receive it. */
export interface Member<Data> {
  /**
   * Identifies this attempt, in letters, digits, `-`, `_` and `.`. After a crash `start` may be
   * called again with the same key, so use it as an idempotency key.
   */
  readonly key: string;
  /** The job's id. */
  readonly job: string;
  /** The member's rank in its job, from 0. */
  readonly index: number;
  /** The number of members in the job. */
  readonly members: number;
  /** Counts from 1. */
  readonly attempt: number;
  readonly machine: string;
  /** The allocated resources, in cores, bytes or units. */
  readonly room: Readonly<Record<string, number>>;
  /** A copy of the job's `data`. */
  readonly data: Data;
  /** Aborted when the member must stop: cancellation, timeout, preemption or a failed sibling. */
  readonly signal: AbortSignal;
}

/** The pool's record of a member that has an allocation. */
export class Attempt {
  isPreempted = false;
  /** Its machine or its allocation is gone. */
  isLost = false;
  /** Set as soon as the pool decides to stop it; `abort` follows once that is persisted. */
  stopReason: string | undefined;
  private controller: AbortController | undefined;

  /**
   * @param key  the allocation key
   * @param recoveredAgeMs  the age of an allocation recovered from the store; absent for a new one
   */
  constructor(
    readonly spec: JobSpec,
    readonly key: string,
    readonly machine: string,
    readonly recoveredAgeMs?: Millis,
  ) {}

  /** Created on demand, because an AbortController is expensive. */
  get signal(): AbortSignal {
    this.controller ??= new AbortController();
    return this.controller.signal;
  }

  abort(): void {
    this.controller ??= new AbortController();
    this.controller.abort(new Error(this.stopReason));
  }
}

/** The view of an attempt that the executor gets. */
export function memberFor<Data>(attempt: Attempt): Member<Data> {
  const { spec, key, machine } = attempt;
  return {
    key: `${spec.id}.${key}.${spec.number}`,
    job: spec.id,
    index: indexOf(key),
    attempt: attemptOf(key),
    members: spec.members,
    machine,
    room: encodeAmounts(spec.each),
    data: spec.data === null ? undefined : JSON.parse(spec.data),
    get signal() {
      return attempt.signal;
    },
  };
}
