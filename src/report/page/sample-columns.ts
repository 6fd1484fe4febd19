import type { Obstacle } from "../../core/model/obstacle.js";
import type { Sample } from "../sample.js";
import type { Columns } from "./page-data.js";

/** The page columns that come from samples. */
type SampleColumns = Pick<
  Columns,
  Extract<keyof Columns, `sample${string}`> | "queueEntitled" | "waiting"
>;

/** The pending reasons in the samples, most frequent first. */
export function obstaclesIn(samples: readonly Sample[]): Obstacle["kind"][] {
  const sums = new Map<Obstacle["kind"], number>();
  for (const { waiting } of samples) {
    for (const [kind, asks] of waiting) sums.set(kind, (sums.get(kind) ?? 0) + asks);
  }
  return [...sums].sort(([a, most], [b, more]) => more - most || (a < b ? -1 : 1)).map(([a]) => a);
}

/** Converts samples to columns for the given queues and pending reasons. */
export function sampleColumns(
  samples: readonly Sample[],
  queues: readonly string[],
  obstacles: readonly Obstacle["kind"][],
): SampleColumns {
  const column = (figure: (sample: Sample) => number) =>
    Float64Array.from(samples, (sample) => Math.round(figure(sample)));
  return {
    sampleAt: column((sample) => sample.at),
    sampleStranded: column((sample) => sample.stranded),
    queueEntitled: Float64Array.from(
      queues.flatMap((path) => [...column((sample) => sample.queues.get(path)?.entitled ?? 0)]),
    ),
    waiting: Float64Array.from(
      obstacles.flatMap((kind) => [...column(({ waiting }) => waiting.get(kind) ?? 0)]),
    ),
  };
}
