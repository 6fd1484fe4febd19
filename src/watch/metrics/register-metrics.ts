import type { Metric } from "./metric.js";

/** The part of the caller's `@prometheus-io/client` module that is used. */
export interface PromClient {
  /** The module's class of counters. */
  readonly Counter: MetricClass;
  /** The module's class of gauges. */
  readonly Gauge: MetricClass;
  /** The module's class of histograms. */
  readonly Histogram: MetricClass;
  /** The default registry. */
  readonly register: MetricRegistry;
}

/** The part of a Prometheus registry that is used. */
export interface MetricRegistry {
  /** Returns the metric with this name; undefined if there is none. */
  getSingleMetric(name: string): unknown;
  /** Adds a metric to the registry. */
  registerMetric(metric: object): void;
}

type MetricClass = new (settings: {
  readonly name: string;
  readonly help: string;
  readonly labelNames: string[];
  readonly registers: never[];
}) => { get(): Promise<object> };

/**
 * Adds metrics to a registry of `@prometheus-io/client`, which reads them on each scrape.
 * Skips names that are already registered, so it can be called again for new metrics.
 */
export async function registerMetrics(
  metrics: readonly Metric[],
  client: PromClient,
  registry = client.register,
): Promise<void> {
  const classes = { counter: client.Counter, gauge: client.Gauge, histogram: client.Histogram };
  for (const { name, help, type, labels, read } of metrics) {
    if (registry.getSingleMetric(name) !== undefined) continue;
    const labelNames = labels.filter((label) => type !== "histogram" || label !== "le");
    const metric = new classes[type]({ name, help, labelNames, registers: [] });
    const described = await metric.get();
    // Bypass the client's value store, in which some user-chosen label values collide.
    async function get(this: { readonly name: string }) {
      const values = read().map(({ part = "", ...value }) => {
        return { ...value, metricName: `${this.name}${part}` };
      });
      return { ...described, name: this.name, values };
    }
    registry.registerMetric(Object.assign(metric, { get, getForPromString: get }));
  }
}
