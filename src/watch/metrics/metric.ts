/** One value of a metric, with its labels. */
export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
  /** Which part of a histogram it is; absent elsewhere. */
  readonly part?: "_bucket" | "_sum" | "_count";
}

/** A Prometheus metric that is read on demand. */
export interface Metric {
  readonly name: string;
  readonly help: string;
  readonly type: "counter" | "gauge" | "histogram";
  readonly labels: readonly string[];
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
