/** Limits concurrency. Waiters are served in order of arrival. */
export class Semaphore {
  private readonly waiting: (() => void)[] = [];
  private free: number;

  constructor(private readonly permits: number) {
    this.free = permits;
  }

  /** Whether no permit is taken. */
  get isIdle(): boolean {
    return this.free === this.permits;
  }

  /** Runs `work` once a permit is free. */
  async take<Result>(work: () => Promise<Result>): Promise<Result> {
    if (this.free > 0) this.free -= 1;
    else await new Promise<void>((resolve) => this.waiting.push(resolve));
    try {
      return await work();
    } finally {
      const next = this.waiting.shift();
      if (next === undefined) this.free += 1;
      else next();
    }
  }
}
