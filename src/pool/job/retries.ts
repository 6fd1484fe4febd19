// This file decides when and where a failed member of a job runs again. It has two kinds of timer:
//
// - The *backoff* is the delay before the retry is sent to the scheduler. By default it is 0 after
//   the first failure, and then 1 s, 2 s, 4 s and so on, up to 5 minutes.
// - The *avoidance* is the time in which the retry refuses the machines on which it has failed. It
//   ends at most 3 minutes after the backoff. From then on, the retry merely prefers other
//   machines.
//
// Failures are counted per *scope*. That is the member's rank if members run and restart
// independently, and otherwise `wholeJob`.
//
// During a backoff the scheduler may hold the member's place. A hold expires after
// `defaultGracePeriodMs`, 5 minutes, so several limits here stay below that. `retry` in
// `job-failures.ts` decides whether a job stays put.

import type { Millis } from "../../core/base/time.js";
import { defaultGracePeriodMs } from "../../core/model/application/gang.js";
import { jobValue, type StoredJob } from "../store/stored-values.js";
import type { JobContext } from "./job-context.js";
import { indexOf, nextKey } from "./job-requests.js";
import type { JobSpec } from "./job-spec.js";

/** The failures of an independent member, or of a job whose members depend on each other. */
export interface FailureHistory {
  /** The failures since the backoff was last reset. It determines the next backoff. */
  readonly count: number;
  /** The machines on which the failures happened, latest last. */
  readonly machines: readonly string[];
  /**
   * Until this time, the retry waits for other machines. Absent after `revoke`, and in stores of
   * earlier versions.
   */
  readonly avoidUntil?: Millis;
}

/** What `Retries` needs from its job's controller. */
export interface RetryListener {
  /** The delay of the key given to `backOff` is over. */
  onBackoffEnded(key: string): void;
  /** The ask with this key may return to the machines it failed on. Without a key: any ask. */
  onAvoidanceEnded(key?: string): void;
}

/** Stands for the whole job where a member's key or index is expected. */
export const wholeJob = "all";

const defaultDelayMs = 1000;
const maxDelayMs = 5 * 60_000;
/** Other machines may stay busy for ever, so a retry waits for them only this long. */
const maxAvoidanceMs = 3 * 60_000;
/**
 * The longest avoidance of a gang whose places may be held. It must take them before they expire.
 */
const maxHeldWaitMs = defaultGracePeriodMs - 30_000;
/** Bounds the size of stored values and ask tags. */
const maxRememberedMachines = 100;

/** A gang that restarts whole gives up its places during a backoff of this length or more. */
const longBackoffMs = 60_000;

/**
 * Whether a job's places are held during a backoff. A gang would otherwise have to collect its
 * capacity again, and its running members would wait. An independent member only waits for its
 * turn, so its place is held only if the job stays put.
 *
 * @param unfinished  how many members have not succeeded
 */
export function isWorthHolding(
  { gang, restart, members }: JobSpec,
  backoffMs: Millis,
  unfinished: number,
  staysPut = false,
): boolean {
  // Any job that stays put keeps its places during a backoff that the hold outlasts. The exception
  // is a whole restart after a member has succeeded. The scheduler has then lowered the number of
  // members that start together, so the restart needs a new application, and the places go with the
  // old one.
  if (staysPut && backoffMs > 0 && backoffMs < defaultGracePeriodMs)
    return restart === "member" || unfinished === members;
  if (!gang) return false;
  // The same exception applies to a gang that restarts whole.
  if (restart === "all") return unfinished === members && backoffMs < longBackoffMs;
  return members > 1 && backoffMs < defaultGracePeriodMs;
}

/** The failure history and the backoff timers of one job. Both are persisted. */
export class Retries {
  /** The history of each scope that has failed. */
  private readonly failures = new Map<string, FailureHistory>();
  /** The running backoffs, by the key of the next attempt, or under `wholeJob`. */
  private readonly backoffs = new Map<string, { dueAt: Millis; cancel: () => void }>();
  /** By scope, the cancellation of the timer that ends the wait for other machines. */
  private readonly avoidances = new Map<string, () => void>();

  constructor(
    private readonly spec: JobSpec,
    private readonly context: Pick<JobContext, "outbox" | "timers" | "avoidingGangs">,
    private readonly listener: RetryListener,
  ) {}

  /**
   * How many members are in backoff. The scheduler has neither an ask nor an allocation for them.
   */
  get membersInBackoff(): number {
    return this.backoffs.has(wholeJob) ? this.spec.members : this.backoffs.size;
  }

  get keysInBackoff(): Iterable<string> {
    return this.backoffs.keys();
  }

  /** When the next backoff ends; Infinity if there is none. */
  get nextDueAt(): Millis {
    return [...this.backoffs.values()].reduce((at, { dueAt }) => Math.min(at, dueAt), Infinity);
  }

  /**
   * Loads the stored histories, and starts the timers again. Each is cut to its longest possible
   * length, in case the clock has been set back.
   */
  recover({ failures, backoffs }: StoredJob): void {
    const now = this.context.timers.now();
    for (const [scope, history] of failures) {
      this.failures.set(scope, history);
      const leftMs = (history.avoidUntil ?? now) - now;
      if (leftMs > 0)
        this.avoidFor(scope, Math.min(leftMs, this.clampDelay(leftMs) + maxAvoidanceMs));
    }
    for (const [key, dueAt] of backoffs) this.backOff(key, this.clampDelay(dueAt - now));
  }

  /**
   * Records a failed attempt, starts its avoidance, and returns the backoff before the next
   * attempt. The caller starts that backoff.
   *
   * @param staysPut  the retry avoids no machine, and its backoff grows only to 3 minutes, so that
   *   its held place does not expire
   */
  recordFailure(key: string, machine: string, staysPut: boolean): Millis {
    const scope = this.scopeOf(key);
    const count = (this.failures.get(scope)?.count ?? 0) + 1;
    const earlier = this.failedMachines(key).filter((name) => name !== machine);
    const machines = [...earlier, machine].slice(-maxRememberedMachines);
    const { retryDelayMs = defaultDelayMs } = this.spec;
    // The exponent is capped, so that the power stays finite. For a job that stays put,
    // `maxAvoidanceMs` merely supplies the cap of 3 minutes.
    const doubledMs = count === 1 ? 0 : retryDelayMs * 2 ** Math.min(count - 2, 32);
    const backoffMs = this.clampDelay(doubledMs, staysPut ? maxAvoidanceMs : maxDelayMs);
    // The avoidance counts from now, and so includes the backoff. If a gang's places may be held,
    // it ends early enough for the gang to return to them before the hold expires.
    const mayBeHeld = this.spec.gang && backoffMs < defaultGracePeriodMs;
    const maxMs = mayBeHeld ? maxHeldWaitMs : Infinity;
    const avoidMs = staysPut ? 0 : Math.min(backoffMs + maxAvoidanceMs, maxMs);
    const history = { count, machines, avoidUntil: this.context.timers.now() + avoidMs };
    this.failures.set(scope, history);
    this.context.outbox.persist(jobValue("failures", this.pathOf(scope), history));
    this.avoidFor(scope, avoidMs, scope === wholeJob ? undefined : nextKey(key));
    return backoffMs;
  }

  /** Makes the next failure count as the first. The machines are still avoided. */
  resetBackoff(key: string): void {
    const scope = this.scopeOf(key);
    const before = this.failures.get(scope);
    if (before === undefined) return;
    const history = { ...before, count: 0 };
    this.failures.set(scope, history);
    this.context.outbox.persist(jobValue("failures", this.pathOf(scope), history));
  }

  /**
   * Takes back failures of a gang, so that they cause no later backoff or wait for other machines.
   */
  revoke(failures: number): void {
    const before = this.failures.get(wholeJob);
    if (before === undefined) return;
    const history = { count: Math.max(0, before.count - failures), machines: before.machines };
    this.failures.set(wholeJob, history);
    this.context.outbox.persist(jobValue("failures", this.pathOf(wholeJob), history));
    this.avoidFor(wholeJob, 0);
  }

  recordSuccess(key: string): void {
    const scope = this.scopeOf(key);
    if (scope !== wholeJob) this.avoidances.get(scope)?.();
  }

  /** Whether the avoidance of the attempt with this key is still running. */
  mayWait(key: string): boolean {
    const scope = this.scopeOf(key);
    const { avoidUntil = Infinity } = this.failures.get(scope) ?? {};
    return this.avoidances.has(scope) && this.context.timers.now() < avoidUntil;
  }

  failedMachines(key: string): readonly string[] {
    return this.failures.get(this.scopeOf(key))?.machines ?? [];
  }

  /** Starts and persists the backoff of the attempt with this key, or that of the `wholeJob`. */
  backOff(key: string, delayMs: Millis): void {
    const { outbox, timers } = this.context;
    const dueAt = timers.now() + delayMs;
    this.backoffs.get(key)?.cancel();
    const cancel = timers.after(delayMs, () => {
      this.endBackoff(key);
      this.listener.onBackoffEnded(key);
    });
    this.backoffs.set(key, { dueAt, cancel });
    outbox.persist(jobValue("backoff", this.pathOf(key), dueAt));
  }

  endBackoffs(): void {
    for (const key of this.backoffs.keys()) this.endBackoff(key);
  }

  clear(): void {
    this.endBackoffs();
    for (const scope of this.failures.keys()) {
      this.context.outbox.persist(jobValue("failures", this.pathOf(scope), null));
    }
    this.failures.clear();
    for (const cancel of this.avoidances.values()) cancel();
    this.avoidances.clear();
    this.context.avoidingGangs.delete(this.spec.id);
  }

  /**
   * Sets the avoidance of a scope to end in `ms`, and then tells the listener.
   *
   * @param key  the one ask that the avoidance concerns. Default: all asks of the job
   */
  private avoidFor(scope: string, ms: Millis, key?: string): void {
    const { outbox, timers, avoidingGangs } = this.context;
    const { id, gang } = this.spec;
    this.avoidances.get(scope)?.();
    const isInBackoff = (): boolean => this.backoffs.size > 0;
    if (gang && ms > 0) avoidingGangs.add(id, { end: () => this.avoidFor(scope, 0), isInBackoff });
    const cancel = timers.after(ms, () => {
      this.avoidances.delete(scope);
      avoidingGangs.delete(id);
      // The listener reads pending asks, which must not be placed between that and its requests.
      outbox.whenFlushed(() => outbox.batch(() => this.listener.onAvoidanceEnded(key)));
    });
    this.avoidances.set(scope, cancel);
  }

  private endBackoff(key: string): void {
    this.backoffs.get(key)?.cancel();
    this.backoffs.delete(key);
    this.context.outbox.persist(jobValue("backoff", this.pathOf(key), null));
  }

  private clampDelay(delayMs: Millis, maxMs = maxDelayMs): Millis {
    return Math.min(Math.max(0, delayMs), Math.max(maxMs, this.spec.retryDelayMs ?? 0));
  }

  private scopeOf(key: string): string {
    return this.spec.gang || this.spec.restart === "all" ? wholeJob : String(indexOf(key));
  }

  /** The part of a stored key that names the job, and a scope or an attempt's key. */
  private pathOf(scope: string): string {
    return `${this.spec.id}/${scope}`;
  }
}
