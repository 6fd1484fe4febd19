import { escapeControls } from "../../protocol/escape-controls.js";
import { count } from "../../query/render-amount.js";
import { renderUnits } from "../render-units.js";
import { renderShortDuration } from "../short-duration.js";
import { type Column, renderTable } from "../table.js";
import { renderChangeTable } from "./change-table.js";
import type { Comparison } from "./compare-runs.js";
import { type Contender, eligibleOf, meanOf } from "./contender.js";
import { sizesIn } from "./job-classes.js";
import { type Labels, labelsOf } from "./labels.js";
import {
  domainMeasures,
  headlineUtilisation,
  type Measure,
  runMeasures,
  waitOf,
} from "./measures.js";
import { verdictOf } from "./verdict.js";

/** Renders a comparison as text tables and a verdict. */
export function renderComparison(comparison: Comparison): string {
  const { workload, nodes, capacity, resource, seeds, contenders } = comparison;
  const labels = labelsOf(contenders.map(({ settings }) => settings));
  const cluster = `${count(nodes, "node")} with ${renderUnits(comparison, capacity)} ${resource}`;
  const lines = [
    workload,
    `${cluster}, ${seeds.length === 1 ? "seed" : "seeds"} ${renderSeeds(seeds)}; mean values`,
    "",
    ...waitTable(comparison, labels),
    "",
    ...runTable(contenders, labels),
    ...domainTable(contenders, labels),
    ...calibrationTable(contenders),
    ...changeTables(contenders),
    "",
    ...wrap(verdictOf(comparison)),
  ];
  return `${lines.map(escapeControls).join("\n")}\n`;
}

/** Wraps text at 100 characters. */
function wrap(text: string): readonly string[] {
  return text.match(/\S.{0,99}(?=\s|$)|\S+/g) ?? [];
}

/** "1 to 5", or "1, 4 and 7". */
function renderSeeds(seeds: readonly number[]): string {
  const [first = 0, last = 0] = [seeds[0], seeds.at(-1)];
  if (seeds.length > 2 && last - first === seeds.length - 1) return `${first} to ${last}`;
  if (seeds.length > 8) return `${first} to ${last} (${seeds.length} of them)`;
  return seeds.join(", ").replace(/, (\d+)$/, " and $1");
}

const right = (title: string): Column => ({ title, align: "right" });

const figures = ["mean", "p50", "p95"] as const;

/** Three columns per size class, under the class's name. */
function waitTable({ contenders }: Comparison, labels: Labels): string[] {
  const sizes = sizesIn(contenders);
  const columns = sizes.flatMap(() => ["mean", "median", "p95"].map(right));
  const rows = contenders.map((contender, i) => [
    ...(labels.rows[i] ?? []),
    ...sizes.flatMap(({ index }) => figures.map((one) => span(contender, waitOf(index, one)))),
  ]);
  const table = renderTable([...labels.columns, ...columns], rows);
  const ends = [...(table[0] ?? "").matchAll(/p95/g)].map(({ index }) => index + 3);
  const heading = sizes.reduce((line, { name }, i) => {
    return `${line.padEnd((ends[i] ?? 0) - name.length)}${name}`;
  }, "wait");
  return [heading, ...table];
}

/** A column of the run table. By default it is omitted if all its values are zero. */
interface RunColumn {
  readonly title: string;
  readonly measure: Measure;
  readonly render: (mean: number | null) => string;
  readonly isAlwaysShown?: true;
}

const runColumns: readonly RunColumn[] = [
  { title: "rejected", measure: runMeasures.rejected, render: number },
  { title: "unfinished", measure: runMeasures.unfinished, render: number },
  { title: "starved", measure: runMeasures.starved, render: number, isAlwaysShown: true },
  { title: "slowdown", measure: runMeasures.slowdown, render: number, isAlwaysShown: true },
  { title: "timed out", measure: runMeasures.gangsTimedOut, render: number },
  { title: "disrupted", measure: runMeasures.gangsBroken, render: number },
  { title: "work lost", measure: runMeasures.lost, render: percent },
  { title: "utilisation", measure: headlineUtilisation, render: percent, isAlwaysShown: true },
  { title: "stranded", measure: runMeasures.stranded, render: percent },
  { title: "fairness", measure: runMeasures.jain, render: percent },
];

function runTable(contenders: readonly Contender[], labels: Labels): string[] {
  const shown = runColumns.filter(
    ({ measure, isAlwaysShown }) =>
      isAlwaysShown || contenders.some((contender) => (meanOf(contender, measure) ?? 0) > 0),
  );
  const rows = contenders.map((contender, i) => [
    ...(labels.rows[i] ?? []),
    ...shown.map(({ measure, render }) => render(meanOf(contender, measure))),
  ]);
  return renderTable([...labels.columns, ...shown.map(({ title }) => right(title))], rows);
}

function domainTable(contenders: readonly Contender[], labels: Labels): string[] {
  const levels = domainMeasures(contenders.flatMap(({ runs }) => runs));
  if (levels.length === 0) return [];
  const rows = contenders.map((contender, i) => [
    ...(labels.rows[i] ?? []),
    ...levels.map(({ measure }) => meanOf(contender, measure)?.toFixed(2) ?? "-"),
  ]);
  const columns = [...labels.columns, ...levels.map(({ level }) => right(level))];
  return ["", "domains per gang", ...renderTable(columns, rows)];
}

/** The waits in the log beside those simulated under the first setting. */
function calibrationTable([first]: readonly Contender[]): string[] {
  if (first?.runs[0]?.calibration === undefined) return [];
  const cells = (side: "recorded" | "simulated"): string[] =>
    figures.map((name) => span(first, ({ calibration }) => calibration?.[side][name] ?? null));
  const columns: Column[] = [
    { title: "wait", align: "left" },
    ...["mean", "median", "p95"].map(right),
  ];
  const rows = [
    ["recorded in the log", ...cells("recorded")],
    [`simulated (${first.settings})`, ...cells("simulated")],
  ];
  return ["", ...renderTable(columns, rows)];
}

function changeTables(contenders: readonly Contender[]): string[] {
  const [base] = eligibleOf(contenders);
  if (base === undefined) return [];
  const others = contenders.filter((other) => other !== base);
  return others.flatMap((other) => ["", ...renderChangeTable(base, other)]);
}

function span(contender: Contender, measure: Measure): string {
  const mean = meanOf(contender, measure);
  return mean === null ? "-" : renderShortDuration(mean);
}

function number(mean: number | null): string {
  if (mean === null) return "-";
  return String(mean < 10 ? Math.round(mean * 10) / 10 : Math.round(mean));
}

function percent(part: number | null): string {
  return part === null ? "-" : `${(part * 100).toFixed(1)} %`;
}
