import type { RunRecord } from "../sim/run/run-record.js";
import { type Metrics, metricsOf } from "./metrics/metrics.js";
import type { Sample } from "./sample.js";

/** The result of one run, as plain data for `compareRuns`. */
export interface RunResult {
  /**
   * The name of the workload. Results are comparable if they agree in this, `nodes`, `resource`,
   * `unit` and `capacity`.
   */
  readonly workload: string;
  /** The number of nodes in the workload. */
  readonly nodes: number;
  /** The resource type in which the run is measured. */
  readonly resource: string;
  /** Base units per displayed unit, such as 1000 for vcore. */
  readonly unit: number;
  /** The total capacity of the nodes, in base units of `resource`. */
  readonly capacity: number;
  /** The name of the run's settings. */
  readonly settings: string;
  /** The seed of the run. Runs with equal seeds are compared with each other. */
  readonly seed: number;
  /** Whether the seed also perturbed the workload. Default: false. */
  readonly perturbed?: boolean;
  /** The release that wrote its result file. Files of 0.7.0 and earlier have none. */
  readonly gangerVersion?: string;
  /** The nodes that the settings add or remove, such as `adds 2 nodes of 8 gpu`. */
  readonly nodeChange?: string;
  /** The warnings about the run's input. */
  readonly warnings?: readonly string[];
  /** The figures by which the run is compared. */
  readonly metrics: Metrics;
}

/** Reduces a run to the result that `compareRuns` needs. */
export function resultOf(settings: string, run: RunRecord, samples: readonly Sample[]): RunResult {
  const { workload, nodes, resource, unit, capacity, seed } = run;
  const metrics = metricsOf(run, samples);
  return { workload, nodes, resource, unit, capacity, settings, seed, metrics };
}
