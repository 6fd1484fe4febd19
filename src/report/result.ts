import type { RunRecord } from "../sim/run/run-record.js";
import { type Metrics, metricsOf } from "./metrics/metrics.js";
import type { Sample } from "./sample.js";

/** A run under some settings, as it is compared with others: plain data. */
export interface RunResult {
  /** Two results belong together where all is equal up to `settings`. */
  readonly workload: string;
  readonly nodes: number;
  readonly resource: string;
  /** How many of it people call one. */
  readonly unit: number;
  readonly capacity: number;
  /** What was changed for the run, as its owner wrote it. */
  readonly settings: string;
  readonly seed: number;
  /** Whether the seed also perturbed the workload. Default: false. */
  readonly perturbed?: boolean;
  readonly metrics: Metrics;
}

/** What is kept of a run. */
export function resultOf(settings: string, run: RunRecord, samples: readonly Sample[]): RunResult {
  const { workload, nodes, resource, unit, capacity, seed } = run;
  const metrics = metricsOf(run, samples);
  return { workload, nodes, resource, unit, capacity, settings, seed, metrics };
}
