import type { Millis } from "../core/base/time.js";
import type { Obstacle } from "../core/model/obstacle.js";

/** The state of a leaf queue at one time, in the run's resource. */
export interface QueueSample {
  /** The amount allocated to the queue's members and placeholders. */
  readonly used: number;
  /** The amount that the queue's pending asks request, including jobs that a policy holds. */
  readonly pending: number;
  /** The queue's fair share of the cluster, capped by its demand. */
  readonly entitled: number;
}

/** The state of the cluster at one time. Amounts are in base units of the run's resource. */
export interface Sample {
  /** The time of the sample, in ms since the start of the run. */
  readonly at: Millis;
  /** The total capacity of the nodes present. */
  readonly capacity: number;
  /** The amount allocated to all members and placeholders. */
  readonly used: number;
  /** Free capacity on nodes where no pending ask fits; 0 if nothing is pending. */
  readonly stranded: number;
  /** The state of each leaf queue, by path. Leaves without usage or demand are omitted. */
  readonly queues: ReadonlyMap<string, QueueSample>;
  /** The number of pending asks, by reason. */
  readonly waiting: ReadonlyMap<Obstacle["kind"], number>;
  /** The part of `waiting` that is due to a full cluster, and not to a quota or limit. */
  readonly clusterFull?: ReadonlyMap<Obstacle["kind"], number>;
  /** The number of asks of the jobs that a policy holds, which `waiting` omits. @internal */
  readonly held?: number;
}

/** The mean of a value over time, skipping nulls. Each sample holds until the next one. */
export function timeAverage(
  samples: readonly Sample[],
  read: (sample: Sample) => number | null,
): number | null {
  let [sum, totalMs] = [0, 0];
  for (const [i, sample] of samples.entries()) {
    const value = read(sample);
    if (value === null) continue;
    // The last sample has no duration, but counts for 1 ms, so that a single sample gives a mean.
    const durationMs = Math.max(1, (samples[i + 1] ?? sample).at - sample.at);
    sum += value * durationMs;
    totalMs += durationMs;
  }
  return totalMs === 0 ? null : sum / totalMs;
}

/** The samples that hold during a period, cut to its bounds. */
export function samplesIn(
  samples: readonly Sample[],
  { from, to }: { readonly from: Millis; readonly to: Millis },
): Sample[] {
  return samples
    .filter((_, i) => (samples[i + 1]?.at ?? to) > from && (samples[i - 1]?.at ?? 0) <= to)
    .map((sample) => ({ ...sample, at: Math.min(to, Math.max(from, sample.at)) }));
}
