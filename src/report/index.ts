export { type Comparison, compareRuns } from "./comparison/compare-runs.js";
export { renderComparison } from "./comparison/render-comparison.js";
export * from "./deprecated.js";
export { type Metrics, metricsOf } from "./metrics/metrics.js";
export { Recorder, type Scene } from "./page/recorder.js";
export { writeReport } from "./page/write-report.js";
export { Follower } from "./recorded/follower.js";
export { renderCost, renderSummary } from "./render-summary.js";
export { type RunResult, resultOf } from "./result.js";
export type { QueueSample, Sample } from "./sample.js";
export { Sampler } from "./sampler.js";
export {
  costOf,
  type QueueSummary,
  type ReportedRun,
  type RunCost,
  type Summary,
  summarize,
} from "./summary.js";
export type { Utilisation } from "./utilisation.js";
export type { Waiting } from "./waiting.js";
