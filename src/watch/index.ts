// Monitoring: REST-style records of a state, and Prometheus metrics.

export { ApplicationHistory, type LoggedState, type Past } from "./application-history.js";
export { Histogram } from "./metrics/histogram.js";
export { type Metric, metricsContentType, renderMetrics, type Sample } from "./metrics/metric.js";
export {
  type MetricRegistry,
  type PromClient,
  registerMetrics,
} from "./metrics/register-metrics.js";
export { SchedulerMetrics } from "./metrics/scheduler-metrics.js";
export { Tally } from "./metrics/tally.js";
export * from "./records/application.js";
export type * from "./records/attempt.js";
export * from "./records/dump.js";
export type * from "./records/member.js";
export * from "./records/node.js";
export {
  listNodeUsage,
  type NodeUsageBucket,
  type NodeUsageRecord,
} from "./records/node-usage.js";
export * from "./records/partition.js";
export * from "./records/queue.js";
export * from "./records/usage.js";
export type { ResourceHistory, ResourceUse } from "./resource-time.js";
