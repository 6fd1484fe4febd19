import { optional } from "../../core/base/optional.js";
import type { RunResult } from "../result.js";
import type { Contender } from "./contender.js";

/** Runs of one workload under several settings, with the same seeds each. */
export interface Comparison {
  /** The name of the workload. */
  readonly workload: string;
  /** The number of nodes in the first result. */
  readonly nodes: number;
  /** The resource type in which the runs are measured. */
  readonly resource: string;
  /** Base units per displayed unit, such as 1000 for vcore. */
  readonly unit: number;
  /** The total capacity of the nodes in the first result, in base units of `resource`. */
  readonly capacity: number;
  /** The seeds that every setting has a run for, in ascending order. */
  readonly seeds: readonly number[];
  /** One entry per setting, in order of first appearance. */
  readonly contenders: readonly Contender[];
  /** True if the runs differ in their `gangerVersion`. */
  readonly mixesReleases?: boolean;
}

/**
 * Pairs runs by seed, leaving out seeds that any setting lacks.
 *
 * @param results  runs of one workload, at most one per setting and seed
 */
export function compareRuns(results: readonly RunResult[]): Comparison {
  const bySettings = new Map<string, Map<number, RunResult>>();
  for (const result of results) {
    const { settings, seed } = result;
    bySettings.getOrInsertComputed(settings, () => new Map()).set(seed, result);
  }
  const all = [...bySettings.values()];
  const seeds = [...new Set(results.map(({ seed }) => seed))]
    .filter((seed) => all.every((own) => own.has(seed)))
    .sort((a, b) => a - b);
  const versions = new Set(all.flatMap((own) => seeds.map((seed) => own.get(seed)?.gangerVersion)));
  const contenders = [...bySettings].map(([settings, own]): Contender => {
    const paired = seeds.flatMap((seed) => own.get(seed) ?? []);
    const exactRuns = paired.filter(({ perturbed }) => !perturbed).map(({ metrics }) => metrics);
    return {
      settings,
      ...optional("nodeChange", paired[0]?.nodeChange),
      runs: paired.map(({ metrics }) => metrics),
      ...(exactRuns.length > 0 && exactRuns.length < paired.length && { exactRuns }),
    };
  });
  const [first] = results;
  return {
    workload: first?.workload ?? "",
    nodes: first?.nodes ?? 0,
    resource: first?.resource ?? "",
    unit: first?.unit ?? 1,
    capacity: first?.capacity ?? 0,
    seeds,
    contenders,
    ...(versions.size > 1 && { mixesReleases: true }),
  };
}
