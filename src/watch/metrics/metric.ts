/** One value of a metric, with its labels. */
export interface Sample {
  /** The label values, by label name. */
  readonly labels: Readonly<Record<string, string>>;
  /** The present value of this series. */
  readonly value: number;
  /** Which part of a histogram it is; absent elsewhere. */
  readonly part?: "_bucket" | "_sum" | "_count";
}

/** A Prometheus metric that is read on demand. */
export interface Metric {
  /** The name under which Prometheus stores the metric. */
  readonly name: string;
  /** The description in the `# HELP` line. */
  readonly help: string;
  /** The Prometheus type of the metric. */
  readonly type: "counter" | "gauge" | "histogram";
  /** The names of the labels that its samples have. */
  readonly labels: readonly string[];
  /** Returns the present value of each series. */
  readonly read: () => readonly Sample[];
}

/** The HTTP content type of `renderMetrics` output. */
export const metricsContentType = "text/plain; version=0.0.4; charset=utf-8";

/** Renders the current values in the Prometheus text format. */
export function renderMetrics(metrics: readonly Metric[]): string {
  return metrics
    .map((metric) => linesOf(metric).join("\n"))
    .join("\n")
    .concat("\n");
}

function linesOf({ name, help, type, read }: Metric): readonly string[] {
  const values = read().map((sample) => lineOf(name, sample));
  return [`# HELP ${name} ${escapeText(help)}`, `# TYPE ${name} ${type}`, ...values];
}

function lineOf(name: string, { labels, value, part }: Sample): string {
  let pairs = "";
  for (const key of Object.keys(labels))
    pairs += `${pairs && ","}${key}="${escapeLabel(labels[key] ?? "")}"`;
  return `${name}${part ?? ""}${pairs && `{${pairs}}`} ${value}`;
}

function escapeLabel(text: string): string {
  return /["\\\n]/.test(text) ? escapeText(text).replaceAll('"', '\\"') : text;
}

function escapeText(text: string): string {
  return text.replaceAll("\\", "\\\\").replaceAll("\n", "\\n");
}
