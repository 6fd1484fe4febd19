/** One value of a metric, with its labels. */
export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
  /** Which part of a histogram it is; absent elsewhere. */
  readonly part?: "_bucket" | "_sum" | "_count";
}

/** A nested list never changes. @internal */
export type GroupedSamples = readonly (Sample | readonly Sample[])[];

/** A Prometheus metric that is read on demand. */
export interface Metric {
  readonly name: string;
  readonly help: string;
  readonly type: "counter" | "gauge" | "histogram";
  readonly labels: readonly string[];
  readonly read: () => readonly Sample[];
}

/** @internal */
type Read = Metric["read"] & { readonly grouped?: () => GroupedSamples };

/** A `read` whose groups are rendered only once. @internal */
export function readingGroups(grouped: () => GroupedSamples): Read {
  return Object.assign(() => grouped().flat(), { grouped });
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

/** Most series of a large cluster are zeros, so their text is kept between scrapes. */
const textOfGroup = new WeakMap<readonly Sample[], { name: string; text: string }>();

function linesOf({ name, help, type, read }: Metric & { read: Read }): readonly string[] {
  const values = (read.grouped ?? read)().map((each) => {
    if ("value" in each) return lineOf(name, each);
    const known = textOfGroup.get(each);
    if (known?.name === name) return known.text;
    const text = each.map((sample) => lineOf(name, sample)).join("\n");
    textOfGroup.set(each, { name, text });
    return text;
  });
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
