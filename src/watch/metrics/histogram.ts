import type { Sample } from "./metric.js";

/** A Prometheus histogram. */
export class Histogram {
  private readonly counts: number[];
  private sum = 0;
  private count = 0;

  /** @param bounds  the upper bounds of the buckets, ascending; `+Inf` is added */
  constructor(private readonly bounds: readonly number[]) {
    this.counts = bounds.map(() => 0);
  }

  /** Records a value. */
  observe(value: number): void {
    const bucket = this.bounds.findIndex((bound) => value <= bound);
    if (bucket >= 0) this.counts[bucket] = (this.counts[bucket] ?? 0) + 1;
    this.sum += value;
    this.count += 1;
  }

  /** The cumulative buckets, the sum and the count. */
  read(): readonly Sample[] {
    let below = 0;
    const buckets = this.bounds.map((bound, bucket): Sample => {
      below += this.counts[bucket] ?? 0;
      return { labels: { le: String(bound) }, value: below, part: "_bucket" };
    });
    return [
      ...buckets,
      { labels: { le: "+Inf" }, value: this.count, part: "_bucket" },
      { labels: {}, value: this.sum, part: "_sum" },
      { labels: {}, value: this.count, part: "_count" },
    ];
  }
}
