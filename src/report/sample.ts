import type { Millis } from "../core/base/time.js";
import type { Obstacle } from "../core/model/obstacle.js";

/** How one leaf queue stood at a moment. Amounts are those of the run's resource. */
export interface QueueSample {
  /** What its members and placeholders held. */
  readonly used: number;
  /** What its pending asks wanted. */
  readonly pending: number;
  /** What it was entitled to: guarantees first, then equal parts, within what it wants. */
  readonly entitled: number;
}

/** How a cluster stood at a moment of a run. */
export interface Sample {
  readonly at: Millis;
  /** The capacity of all nodes; it changes as nodes come and go. */
  readonly capacity: number;
  /** What members and placeholders held. */
  readonly used: number;
  /** Free room on nodes where no member that waited would have fitted; 0 while nobody waits. */
  readonly stranded: number;
  /** By path; a leaf that is not there held nothing and wanted nothing. */
  readonly queues: ReadonlyMap<string, QueueSample>;
  /** How many asks waited, by what was in their way. */
  readonly waiting: ReadonlyMap<Obstacle["kind"], number>;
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
    const durationMs = Math.max(1, (samples[i + 1] ?? sample).at - sample.at);
    sum += value * durationMs;
    totalMs += durationMs;
  }
  return totalMs === 0 ? null : sum / totalMs;
}
