import type { Waiting } from "../waiting.js";
import { findCalibrationWarning, findComparisonNote } from "./caveats.js";
import type { Comparison } from "./compare-runs.js";
import { type Contender, differenceTo, eligibleOf, meanOf } from "./contender.js";
import type { Difference } from "./difference.js";
import { queuesIn } from "./job-classes.js";
import {
  costMeasures,
  domainMeasures,
  type Measure,
  overallWaitOf,
  queueWaitOf,
  runMeasures,
  waitOf,
} from "./measures.js";
import { findWinner, verdictOf } from "./verdict.js";

/** A mean over all seeds, and its difference from the baseline (null for the baseline itself). */
interface Figure {
  readonly mean: number | null;
  readonly difference: Difference | null;
}

const statistics = ["mean", "p50", "p95", "max"] as const;

/** The JSON form of a comparison. Durations are in ms, and fractions go from 0 to 1. */
export function comparisonData(comparison: Comparison): object {
  const { contenders, ...whole } = comparison;
  const [base] = eligibleOf(contenders);
  const figureOf = (contender: Contender, measure: Measure): Figure => ({
    mean: meanOf(contender, measure),
    difference:
      base === undefined || base === contender ? null : differenceTo(base, contender, measure),
  });
  const figures = (contender: Contender, measures: Readonly<Record<string, Measure>>): object =>
    Object.fromEntries(
      Object.entries(measures).map(([name, measure]) => [name, figureOf(contender, measure)]),
    );
  const waits = (contender: Contender, measureOf: (statistic: keyof Waiting) => Measure): object =>
    Object.fromEntries(statistics.map((name) => [name, figureOf(contender, measureOf(name))]));
  return {
    calibrationWarning: findCalibrationWarning(contenders),
    calibrationNote: findComparisonNote(contenders),
    ...whole,
    verdict: verdictOf(comparison),
    winner: findWinner(comparison)?.settings ?? null,
    base: base?.settings,
    settings: contenders.map((contender) => ({
      settings: contender.settings,
      nodeChange: contender.nodeChange,
      wait: waits(contender, overallWaitOf),
      delay: waits(contender, (statistic) => overallWaitOf(statistic, "delay")),
      sizes: (contender.runs[0]?.sizes ?? []).map(({ name, jobs }, index) => ({
        name,
        jobs,
        wait: waits(contender, (statistic) => waitOf({ name, index }, statistic)),
        delay: waits(contender, (statistic) => waitOf({ name, index }, statistic, "delay")),
      })),
      queues: queuesIn([contender]).map((queue) => ({
        queue,
        wait: waits(contender, (statistic) => queueWaitOf(queue, statistic)),
        delay: waits(contender, (statistic) => queueWaitOf(queue, statistic, "delay")),
        ...figures(contender, costMeasures(queue)),
      })),
      domains: domainMeasures(contender.runs).map(({ level, measure }) => ({
        level,
        ...figureOf(contender, measure),
      })),
      figures: figures(contender, runMeasures),
      runs: contender.runs,
    })),
  };
}
