// The pool changes two things that must agree after a crash: the scheduler's state, through
// requests, and its own stored values. The outbox collects both, and submits them in one scheduler
// *call*, which the store persists atomically. That is a *flush*, and it happens in the next
// microtask. For example, when a member fails, the release of its capacity, the request for its
// retry and the new count of failures are persisted together or not at all.
//
// The outbox also orders *events*, the callbacks that change the pool: an exit, a timer, a
// submission. An event must not see a scheduler state that lags behind a write.
//
// - A synchronous store blocks the process while it writes, so that cannot happen. Exits can still
//   share one write, through `collect`.
// - With an asynchronous store, `whenIdle` defers each event that arrives during a write. `resume`
//   runs them afterwards, in order, and they share the next write.
//
// Side effects that a crash must not undo, such as aborting a member, wait in `afterCommit`.

import type { Request } from "../../core/contract/input.js";
import type { Scheduler } from "../../host/scheduler.js";
import type { StoredValue } from "./stored-values.js";

/** The pool's only way to submit to its scheduler. */
export class Outbox {
  private requests: Request[] = [];
  /** The values for the next call, as JSON text by key; null deletes a key. */
  private values = new Map<string, string | null>();
  /** The `afterCommit` callbacks that wait for the next call. */
  private callbacks: (() => void)[] = [];
  /** The callbacks of the call that has been submitted and not answered yet. */
  private inFlight: (() => void)[] | undefined;
  /** The microtask that will flush; undefined if none is scheduled. */
  private scheduledFlush: Promise<void> | undefined;
  private isBatching = false;
  /** The error of the first call that failed. */
  private error: unknown;
  /** Set during an asynchronous write. Resolves when that has finished, even if it failed. */
  private writing: Promise<void> | undefined;
  private readonly deferred: (() => void)[] = [];
  /** Whether the last call was persisted synchronously, which shows that the store blocks. */
  private hasBlocked = false;
  private readonly collected: (() => void)[] = [];

  /** @param fail  receives the error of a failed call; no call succeeds after that */
  constructor(
    private readonly scheduler: Scheduler,
    private readonly hasStore: boolean,
    private readonly fail: (error: unknown) => void,
  ) {}

  send(requests: readonly Request[]): void {
    for (const request of requests) this.requests.push(request);
    this.scheduleFlush();
  }

  persist([key, value]: StoredValue): void {
    if (!this.hasStore) return;
    this.values.set(key, value === null ? null : JSON.stringify(value));
    this.scheduleFlush();
  }

  /** Runs `callback` once everything added so far is persisted, and never if that fails. */
  afterCommit(callback: () => void): void {
    this.callbacks.push(callback);
    this.scheduleFlush();
  }

  /** Runs `event` now or, during a write, after it. The order of events is kept. */
  whenIdle(event: () => void): void {
    if (this.writing !== undefined) return void this.deferred.push(event);
    this.runCollected();
    event();
    this.watchWrites();
  }

  /**
   * Like `whenIdle`, but with a synchronous store the event may wait until `end` resolves, so that
   * several events share one blocking write. Any other event or flush runs it first, so the order
   * of events is kept.
   */
  collect(event: () => void, end: Promise<void>): void {
    // Waiting pays only if the store blocks. An asynchronous one shares writes through `deferred`.
    if (!this.hasBlocked || this.writing !== undefined) return this.whenIdle(event);
    // The first event arranges the run of all.
    if (this.collected.push(event) === 1) void end.then(() => this.runCollected());
  }

  /**
   * Runs `event` once no write is under way, and the scheduler's state includes everything that was
   * sent.
   */
  whenFlushed(event: () => void): void {
    this.whenIdle(() => {
      this.flush();
      if (this.writing === undefined) event();
      // The flush has begun a write. This event keeps its turn, ahead of those that were deferred.
      else this.deferred.unshift(event);
    });
  }

  /**
   * Runs `event` as `whenFlushed` does, so that its requests share no call with earlier ones.
   * Settles with the event's outcome.
   */
  alone(event: () => Promise<void> | undefined): Promise<void> {
    // The async wrapper turns an exception of the event into a rejection.
    return new Promise((resolve) => this.whenFlushed(() => resolve((async () => event())())));
  }

  /** Resolves when all events and requests so far are persisted; rejects if a call has failed. */
  async settled(): Promise<void> {
    // Wait in turn for the deferred events, for the flush of what they add, and for its write.
    if (this.writing !== undefined) await new Promise<void>((resolve) => this.whenIdle(resolve));
    while (this.scheduledFlush !== undefined) await this.scheduledFlush;
    if (this.writing !== undefined) await this.writing;
    if (this.error !== undefined) throw this.error;
  }

  /**
   * Runs `fill`, and then flushes at once. If `fill` throws, all that waits for the flush is
   * dropped.
   */
  batch(fill: () => void): void {
    this.isBatching = true;
    try {
      fill();
    } catch (error) {
      // Half of a change must not be persisted.
      this.clear();
      throw error;
    } finally {
      this.isBatching = false;
    }
    this.flush();
  }

  /**
   * Runs the `afterCommit` callbacks of the submitted call. Call it when the scheduler has
   * answered, which means that the call is persisted.
   */
  confirm(): void {
    const callbacks = this.inFlight ?? [];
    this.inFlight = undefined;
    for (const callback of callbacks) callback();
  }

  /** Submits the requests and values now. After a failed call, it only drops them. */
  flush(): void {
    this.runCollected();
    const { requests, values, callbacks } = this;
    this.scheduledFlush = undefined;
    this.clear();
    if (this.error !== undefined) return;
    const isEmpty = requests.length === 0 && values.size === 0;
    // The callbacks wait until everything before them is persisted. With nothing to submit and no
    // unanswered call, that is so already. Otherwise they join `inFlight`, which `confirm` runs.
    if (isEmpty && this.inFlight === undefined) return callbacks.forEach((run) => void run());
    this.inFlight = [...(this.inFlight ?? []), ...callbacks];
    if (isEmpty) return;
    try {
      this.scheduler.submit(requests, values);
    } catch (error) {
      this.abort(error);
      throw error;
    }
    this.watchWrites();
    this.hasBlocked = this.hasStore && this.writing === undefined;
  }

  abort(error: unknown): void {
    this.error ??= error;
    this.fail(error);
  }

  private runCollected(): void {
    try {
      for (const event of this.collected.splice(0)) event();
    } catch (error) {
      this.abort(error);
    }
  }

  private watchWrites(): void {
    this.writing ??= this.scheduler.pendingWrite
      ?.catch((error: unknown) => this.abort(error))
      .then(() => this.resume());
  }

  /**
   * Runs the deferred events after a write, and then flushes. An event may start a write of its
   * own, and the remaining events then wait for that one too.
   */
  private resume(): void {
    this.writing = undefined;
    while (this.writing === undefined) {
      const event = this.deferred.shift();
      try {
        if (event === undefined) return this.flush();
        this.whenIdle(event);
      } catch (error) {
        this.abort(error);
      }
    }
  }

  private clear(): void {
    this.requests = [];
    this.values = new Map();
    this.callbacks = [];
  }

  private scheduleFlush(): void {
    if (this.isBatching || this.scheduledFlush !== undefined) return;
    this.scheduledFlush = Promise.resolve().then(() => {
      // During a write, `resume` flushes instead.
      if (this.writing === undefined) this.flush();
      else this.scheduledFlush = undefined;
    });
    // The error reaches `fail` and the callers of `settled`.
    this.scheduledFlush.catch(() => undefined);
  }
}
