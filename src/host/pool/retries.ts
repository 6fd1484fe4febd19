import type { Millis } from "../../core/base/time.js";
import { jobNote, type StoredJob } from "./job-notes.js";
import { indexOf } from "./job-requests.js";
import type { JobSpec } from "./job-spec.js";
import type { Outbox } from "./outbox.js";
import type { Timers } from "./timers.js";

/** The failures of an independent member, or of a job whose members depend on each other. */
export interface FailureHistory {
  readonly count: number;
  /** Where they happened, latest last. */
  readonly machines: readonly string[];
}

/** Stands for the whole job where a member's key or index is expected. */
export const wholeJob = "all";

const defaultDelayMs = 1000;
const maxDelayMs = 5 * 60_000;
/** Bounds the size of notes and ask tags. */
const maxRememberedMachines = 100;

/** The failure history and the backoff timers of one job. Both are persisted. */
export class Retries {
  private readonly failures = new Map<string, FailureHistory>();
  private readonly backoffs = new Map<string, { dueAt: Millis; cancel: () => void }>();

  /** @param retry  called with the key given to `backOff` when its delay is over */
  constructor(
    private readonly spec: JobSpec,
    private readonly context: { readonly outbox: Outbox; readonly timers: Timers },
    private readonly retry: (key: string) => void,
  ) {}

  /** The members in backoff. The scheduler has neither an ask nor an allocation for them. */
  get membersInBackoff(): number {
    return this.backoffs.has(wholeJob) ? this.spec.members : this.backoffs.size;
  }

  /** When the next backoff ends; Infinity if there is none. */
  get nextDueAt(): Millis {
    return [...this.backoffs.values()].reduce((at, { dueAt }) => Math.min(at, dueAt), Infinity);
  }

  /** Continues from the store. */
  recover({ failures, backoffs }: StoredJob): void {
    for (const [scope, history] of failures) this.failures.set(scope, history);
    const now = this.context.timers.now();
    for (const [key, dueAt] of backoffs) this.backOff(key, this.clamp(dueAt - now));
  }

  /** Records a failed attempt, and returns the backoff before the next one. */
  recordFailure(key: string, machine: string): Millis {
    const scope = this.scopeOf(key);
    const count = (this.failures.get(scope)?.count ?? 0) + 1;
    const earlier = this.failedMachines(key).filter((name) => name !== machine);
    const history = { count, machines: [...earlier, machine].slice(-maxRememberedMachines) };
    this.failures.set(scope, history);
    this.context.outbox.persist(jobNote("failures", this.pathOf(scope), history));
    const { retryDelayMs = defaultDelayMs } = this.spec;
    return count === 1 ? 0 : this.clamp(retryDelayMs * 2 ** Math.min(count - 2, 32));
  }

  /** The machines that the attempt with this key should avoid. */
  failedMachines(key: string): readonly string[] {
    return this.failures.get(this.scopeOf(key))?.machines ?? [];
  }

  /** Schedules the attempt with this key, or the restart of the `wholeJob`. */
  backOff(key: string, delayMs: Millis): void {
    const { outbox, timers } = this.context;
    const dueAt = timers.now() + delayMs;
    const cancel = timers.after(delayMs, () => {
      this.endBackoff(key);
      this.retry(key);
    });
    this.backoffs.set(key, { dueAt, cancel });
    outbox.persist(jobNote("backoff", this.pathOf(key), dueAt));
  }

  /** Cancels the pending retries and deletes the notes. */
  clear(): void {
    for (const key of this.backoffs.keys()) this.endBackoff(key);
    for (const scope of this.failures.keys()) {
      this.context.outbox.persist(jobNote("failures", this.pathOf(scope), null));
    }
    this.failures.clear();
  }

  private endBackoff(key: string): void {
    this.backoffs.get(key)?.cancel();
    this.backoffs.delete(key);
    this.context.outbox.persist(jobNote("backoff", this.pathOf(key), null));
  }

  private clamp(delayMs: Millis): Millis {
    return Math.min(Math.max(0, delayMs), Math.max(maxDelayMs, this.spec.retryDelayMs ?? 0));
  }

  private scopeOf(key: string): string {
    return this.spec.gang || this.spec.restart === "all" ? wholeJob : String(indexOf(key));
  }

  private pathOf(scope: string): string {
    return `${this.spec.id}/${scope}`;
  }
}
