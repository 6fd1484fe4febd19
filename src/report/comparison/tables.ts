// Builds the tables of `ganger compare`. The cells are text, so that the terminal and the HTML page
// show the same.
//
// Most cells show the mean of a measure over a contender's runs: if three seeds give waits of 10,
// 12 and 14 minutes, the cell says "12 min". A cell without any value says "-".
//
// Each function for a table returns a list, which is empty if that table does not apply.

import { waitCauses } from "../../query/wait-causes.js";
import { calibrationRows } from "../metrics/calibration.js";
import { hasCost } from "../metrics/preemption-cost.js";
import { causeLabels, sharesIn, totalCausesOf, waitIn } from "../metrics/wait-split.js";
import { renderShortDuration } from "../short-duration.js";
import { type Column, left, percent, right } from "../table.js";
import { headlineOf, renderPeriod } from "../utilisation.js";
import { calibratedOf } from "./caveats.js";
import type { Comparison } from "./compare-runs.js";
import { type Contender, isFromEarlierRelease, meanOf } from "./contender.js";
import { criterionOf, queueNameIn, queuesIn } from "./job-classes.js";
import { labelsOf } from "./labels.js";
import {
  costMeasures,
  domainMeasures,
  type Measure,
  overallWaitOf,
  queueWaitOf,
  runMeasures,
} from "./measures.js";

/** A table of a comparison. */
export interface ComparisonTable {
  readonly title: string;
  readonly columns: readonly Column[];
  readonly rows: readonly (readonly string[])[];
  /** One line for each column whose title does not explain it. */
  readonly legend?: readonly string[];
}

/**
 * Builds the tables that follow those on waits: the whole cluster, the Slurm partitions, the number
 * of topology domains that a gang spans, the calibration, and interruptions.
 */
export function figureTables({ contenders, resource }: Comparison): ComparisonTable[] {
  const domains = domainMeasures(contenders.flatMap(({ runs }) => runs)).map(
    ({ level, measure }): Figure => ({
      title: level,
      measure,
      render: (mean) => mean?.toFixed(2) ?? "-",
    }),
  );
  const window = contenders.flatMap(({ runs }) => runs[0]?.utilisation.window ?? [])[0];
  // A result file of an earlier release measured another period than the window that the title
  // names, so it shows no value.
  const utilisation: Measure = (run) =>
    window !== undefined && isFromEarlierRelease(run) ? null : headlineOf(run.utilisation);
  const shown = runFigures(utilisation).filter(
    ({ measure, isAlwaysShown }) =>
      isAlwaysShown || contenders.some((each) => (meanOf(each, measure) ?? 0) > 0),
  );
  const period = window === undefined ? "" : ` (utilisation ${renderPeriod(window)})`;
  return [
    ...tableBySetting(`whole cluster${period}`, contenders, shown),
    ...partitionTable(contenders),
    ...tableBySetting("domains per gang", contenders, domains),
    ...calibrationTable(calibratedOf(contenders)),
    ...contenders.flatMap((contender) => costTable(contender, resource)),
  ];
}

/** A column that shows the mean of one measure for each setting. */
interface Figure {
  readonly title: string;
  readonly measure: Measure;
  readonly render: (mean: number | null) => string;
  /** Keeps a column in the whole cluster's table even if no setting has a value above zero. */
  readonly isAlwaysShown?: true;
}

const runFigures = (utilisation: Measure): readonly Figure[] => [
  { title: "rejected", measure: runMeasures.rejected, render: renderNumber },
  { title: "unfinished", measure: runMeasures.unfinished, render: renderNumber },
  { title: "starved", measure: runMeasures.starved, render: renderNumber, isAlwaysShown: true },
  { title: "slowdown", measure: runMeasures.slowdown, render: renderNumber, isAlwaysShown: true },
  { title: "timed out", measure: runMeasures.gangsTimedOut, render: renderNumber },
  { title: "disrupted", measure: runMeasures.gangsBroken, render: renderNumber },
  { title: "work lost", measure: runMeasures.lost, render: percent },
  { title: "utilisation", measure: utilisation, render: percent, isAlwaysShown: true },
  { title: "stranded", measure: runMeasures.stranded, render: percent },
  { title: "fairness", measure: runMeasures.jain, render: percent },
];

/** The legend's lines, by column title. */
const meanings: ReadonlyMap<string, string> = new Map([
  ["starved", "jobs that never ran, or waited over a day and over ten times their run time"],
  ["slowdown", "the mean of a job's time from submission to end, divided by its run time"],
  ["stranded", "capacity that was free while jobs waited, on nodes where none of them fitted"],
  ["fairness", "how evenly queues got their fair shares while jobs waited; 100 % is even"],
]);

/** Builds the table of the mean, median and p95 delay of all jobs under each setting. */
export function waitTable(contenders: readonly Contender[]): ComparisonTable[] {
  const criterion = criterionOf(contenders);
  const figures = (["mean", "p50", "p95"] as const).map(
    (name): Figure => ({
      title: name === "p50" ? "median" : name,
      measure: overallWaitOf(name, criterion),
      render: renderDuration,
    }),
  );
  return tableBySetting(`${criterion} of all jobs`, contenders, figures);
}

/** Builds the table of the share of each cause in the total wait under each setting. */
export function causeTable(contenders: readonly Contender[]): ComparisonTable[] {
  const total: Measure = (run) => (run.waitSplit ? waitIn(run) : null);
  // No job waited, or no result has its waits split by cause.
  if (!contenders.some((each) => meanOf(each, total))) return [];
  const labels = labelsOf(contenders.map(({ settings }) => settings));
  const rows = contenders.map((contender, i) => {
    const shares = sharesIn(totalCausesOf(contender.runs));
    return [...(labels.rows[i] ?? []), span(contender, total), ...shares.map(percent)];
  });
  const titles = ["total wait", ...waitCauses.map((cause) => causeLabels[cause])];
  return [{ title: "why jobs waited", columns: [...labels.columns, ...titles.map(right)], rows }];
}

/** Builds a table with one row per setting, and a column for each figure. */
function tableBySetting(
  title: string,
  contenders: readonly Contender[],
  figures: readonly Figure[],
): ComparisonTable[] {
  if (figures.length === 0) return [];
  const labels = labelsOf(contenders.map(({ settings }) => settings));
  const rows = contenders.map((contender, i) => [
    ...(labels.rows[i] ?? []),
    ...figures.map(({ measure, render }) => render(meanOf(contender, measure))),
  ]);
  const columns = [...labels.columns, ...figures.map((each) => right(each.title))];
  const legend = figures.flatMap((each) =>
    meanings.has(each.title) ? `${each.title}: ${meanings.get(each.title)}` : [],
  );
  return [{ title, columns, rows, legend }];
}

function partitionTable(contenders: readonly Contender[]): ComparisonTable[] {
  const all = contenders.flatMap(({ runs }) => runs[0]?.utilisation.window?.partitions ?? []);
  const titleOf = ({ name, resource }: (typeof all)[number]): string => `${name} (${resource})`;
  const figures = [...new Set(all.map(titleOf))].map(
    (title): Figure => ({
      title,
      measure: ({ utilisation: { window } }) =>
        window?.partitions.find((each) => titleOf(each) === title)?.busy ?? null,
      render: percent,
    }),
  );
  return tableBySetting("utilisation by partition", contenders, figures);
}

/** Builds the table that compares the waits recorded in a job log with the simulated ones. */
function calibrationTable(contender: Contender | undefined): ComparisonTable[] {
  const run = contender?.runs[0];
  if (run?.calibration === undefined) return [];
  const rows = calibrationRows(run.calibration, run.queues ?? []).map((row) => [
    row.name,
    String(row.jobs),
    ...[row.recorded, row.simulated].flatMap(({ mean, p50, p95 }) =>
      [mean, p50, p95].map(renderShortDuration),
    ),
  ]);
  const titles = ["jobs", "recorded mean", "median", "p95", "simulated mean", "median", "p95"];
  const columns = [left("wait of"), ...titles.map(right)];
  return [{ title: `calibration of ${contender?.settings}`, columns, rows }];
}

/** Builds the table of what interruptions cost each queue under one setting. */
function costTable(contender: Contender, resource: string): ComparisonTable[] {
  if (!contender.runs.some(({ queues }) => queues?.some(hasCost))) return [];
  const titles = [
    "mean wait",
    "mean delay",
    "evictions",
    `lost ${resource} hours`,
    "wait in guarantee",
  ];
  const rows = queuesIn([contender]).map((path) => {
    const { evictions, lostHours, guaranteeWait } = costMeasures(path);
    return [
      queueNameIn([contender], path),
      span(contender, queueWaitOf(path, "mean")),
      span(contender, queueWaitOf(path, "mean", "delay")),
      renderNumber(meanOf(contender, evictions)),
      renderNumber(meanOf(contender, lostHours)),
      span(contender, guaranteeWait),
    ];
  });
  const columns = [left("queue"), ...titles.map(right)];
  return [{ title: `interruptions under ${contender.settings}`, columns, rows }];
}

/** Formats the mean of a measure in ms over a contender's runs, such as `12 min`. */
export function span(contender: Contender, measure: Measure): string {
  return renderDuration(meanOf(contender, measure));
}

function renderDuration(mean: number | null): string {
  return mean === null ? "-" : renderShortDuration(mean);
}

function renderNumber(mean: number | null): string {
  if (mean === null) return "-";
  return String(mean < 10 ? Math.round(mean * 10) / 10 : Math.round(mean));
}
