const firstMs = 250;
const longestMs = 30_000;

/** Exponential backoff with jitter. */
export class BackOff {
  private failures = 0;

  /** @param random returns a number in [0, 1) */
  constructor(private readonly random: () => number = Math.random) {}

  /**
   * Records a failure and returns the delay before the next attempt.
   *
   * @param atLeastMs  the delay that the server asked for
   */
  fail(atLeastMs = 0): number {
    const longMs = Math.min(longestMs, firstMs * 2 ** this.failures);
    this.failures += 1;
    return atLeastMs + longMs * (0.5 + this.random() / 2);
  }

  succeed(): void {
    this.failures = 0;
  }
}
