/** Synchronous code that yields each write of an asynchronous store, and resumes after it. */
export type Run = Generator<Promise<unknown>, void, undefined>;

/**
 * Executes one run at a time. A run that yields nothing ends within `start`, so a synchronous store
 * involves no promise. Runs that are started during a write are merged into one, which follows.
 */
export class Runs {
  /** True while a run waits for a write, and false while its code executes. */
  isWaiting = false;
  private current: Promise<void> | undefined;
  private next: { readonly run: Run; readonly ended: PromiseWithResolvers<void> } | undefined;

  /** Settles when all runs so far have ended; undefined if they have. */
  get pending(): Promise<void> | undefined {
    return this.next?.ended.promise ?? this.current;
  }

  /** Starts a run, or makes it the next one. Throws what it throws before its first write. */
  start(run: Run): Promise<void> | undefined {
    if (this.isWaiting) {
      this.next ??= { run, ended: Promise.withResolvers() };
      return this.next.ended.promise;
    }
    const first = run.next();
    if (!first.done) this.current = this.resume(run, first.value);
    return this.current;
  }

  private async resume(run: Run, write: Promise<unknown>): Promise<void> {
    try {
      for (let step: IteratorResult<Promise<unknown>, void> = { value: write }; !step.done;) {
        this.isWaiting = true;
        const [outcome]: [PromiseSettledResult<unknown>] = await Promise.allSettled([step.value]);
        this.isWaiting = false;
        step = outcome.status === "rejected" ? run.throw(outcome.reason) : run.next();
      }
    } finally {
      this.current = undefined;
      this.startNext();
    }
  }

  private startNext(): void {
    const { next } = this;
    this.next = undefined;
    try {
      next?.ended.resolve(this.start(next.run));
    } catch (error) {
      next?.ended.reject(error);
    }
  }
}
