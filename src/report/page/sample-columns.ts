import type { Sample } from "../sample.js";
import type { Columns, PageReason } from "./page-data.js";

type SampleColumns = Pick<
  Columns,
  Extract<keyof Columns, `sample${string}`> | "queueEntitled" | "waiting"
>;

/** The pending reasons in the samples, most frequent first. */
export function obstaclesIn(samples: readonly Sample[]): PageReason[] {
  const sums = new Map<PageReason, number>();
  for (const waiting of samples.map(reasonsIn)) {
    for (const [kind, asks] of waiting) sums.set(kind, (sums.get(kind) ?? 0) + asks);
  }
  return [...sums].sort(([a, most], [b, more]) => more - most || (a < b ? -1 : 1)).map(([a]) => a);
}

/** Converts samples to columns for the given queues and pending reasons. */
export function sampleColumns(
  samples: readonly Sample[],
  queues: readonly string[],
  obstacles: readonly PageReason[],
): SampleColumns {
  const column = (figure: (sample: Sample) => number) => Float64Array.from(samples, figure);
  const reasons = samples.map(reasonsIn);
  return {
    sampleAt: column((sample) => Math.round(sample.at)),
    sampleStranded: column((sample) => sample.stranded),
    queueEntitled: Float64Array.from(
      queues.flatMap((path) => [...column((sample) => sample.queues.get(path)?.entitled ?? 0)]),
    ),
    waiting: Float64Array.from(
      obstacles.flatMap((kind) => reasons.map((waiting) => waiting.get(kind) ?? 0)),
    ),
  };
}

function reasonsIn({ waiting, clusterFull, held }: Sample): ReadonlyMap<PageReason, number> {
  const reasons = new Map<PageReason, number>(waiting);
  if (held) reasons.set("held", held);
  for (const [kind, asks] of clusterFull ?? []) {
    reasons.set("cluster-full", (reasons.get("cluster-full") ?? 0) + asks);
    reasons.set(kind, (reasons.get(kind) ?? 0) - asks);
    if (reasons.get(kind) === 0) reasons.delete(kind);
  }
  return reasons;
}
