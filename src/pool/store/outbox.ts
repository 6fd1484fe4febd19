import type { Request } from "../../core/contract/input.js";
import type { Scheduler } from "../../host/scheduler.js";
import type { StoredValue } from "./stored-values.js";

/**
 * Collects requests and the values to store with them, and submits them in one scheduler call in
 * the next microtask. The store persists a call atomically.
 *
 * A synchronous store blocks the process while it writes, so the scheduler's state is never behind
 * what the pool has sent. To keep that with an asynchronous store, every event (an exit, a timer, a
 * submission) passes through `whenIdle`. Those that arrive during a write share the next one.
 * With a synchronous store, exits share a write through `collect`.
 */
export class Outbox {
  private requests: Request[] = [];
  private values = new Map<string, string | null>();
  private callbacks: (() => void)[] = [];
  /** The callbacks of the call that has been submitted and not answered yet. */
  private inFlight: (() => void)[] | undefined;
  private scheduledFlush: Promise<void> | undefined;
  private isBatching = false;
  private error: unknown;
  /** Resolves when the scheduler has finished writing, even if that failed. */
  private writing: Promise<void> | undefined;
  private readonly deferred: (() => void)[] = [];
  /** Whether the last call was persisted synchronously. */
  private hasBlocked = false;
  private readonly collected: (() => void)[] = [];

  /** @param fail  receives the error of a failed call; no call succeeds after that */
  constructor(
    private readonly scheduler: Scheduler,
    private readonly hasStore: boolean,
    private readonly fail: (error: unknown) => void,
  ) {}

  /** Adds requests to the next call. */
  send(requests: readonly Request[]): void {
    for (const request of requests) this.requests.push(request);
    this.scheduleFlush();
  }

  /** Persists a value with the next call. */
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
   * `whenIdle` for an event that may wait until `end`, to share a blocking write with others. Any
   * other event or call runs it first, so the order of events is kept.
   */
  collect(event: () => void, end: Promise<void>): void {
    if (!this.hasBlocked || this.writing !== undefined) return this.whenIdle(event);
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
      else this.deferred.unshift(event);
    });
  }

  /** `whenFlushed` for an event whose outcome the caller awaits. */
  alone(event: () => Promise<void> | undefined): Promise<void> {
    return new Promise((resolve) => this.whenFlushed(() => resolve((async () => event())())));
  }

  /** Resolves when all events and requests so far are persisted; rejects if a call has failed. */
  async settled(): Promise<void> {
    if (this.writing !== undefined) await new Promise<void>((resolve) => this.whenIdle(resolve));
    while (this.scheduledFlush !== undefined) await this.scheduledFlush;
    if (this.writing !== undefined) await this.writing;
    if (this.error !== undefined) throw this.error;
  }

  /** Runs `fill`, and submits what it added without waiting for a microtask. */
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

  /** Call when the scheduler has answered, which means that the call is persisted. */
  confirm(): void {
    const callbacks = this.inFlight ?? [];
    this.inFlight = undefined;
    for (const callback of callbacks) callback();
  }

  /** Submits the contents now. */
  flush(): void {
    this.runCollected();
    const { requests, values, callbacks } = this;
    this.scheduledFlush = undefined;
    this.clear();
    if (this.error !== undefined) return;
    const isEmpty = requests.length === 0 && values.size === 0;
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

  /** Fails this and all later calls. */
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

  /** An event may start a write of its own; the others then wait for that one too. */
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
      if (this.writing === undefined) this.flush();
      else this.scheduledFlush = undefined;
    });
    // The error reaches `fail` and the callers of `settled`.
    this.scheduledFlush.catch(() => undefined);
  }
}
