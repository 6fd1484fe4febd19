import { readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { optional } from "../../core/base/optional.js";
import { findDisplayName } from "../../sim/display-names.js";
import { partitionCapacities } from "../../sim/logs/partitions.js";
import type { Comparison } from "../comparison/compare-runs.js";
import type { Sample } from "../sample.js";
import { type ReportedRun, summarize } from "../summary.js";
import { type ComparisonPage, comparisonPage } from "./comparison-page.js";
import { groupNodes } from "./group-nodes.js";
import { jobColumns, StringTable } from "./job-columns.js";
import { packPage } from "./pack.js";
import type { Origin, PageData } from "./page-data.js";
import { comparisonPrefix } from "./page-data.js";
import { queueBounds } from "./queue-bounds.js";
import type { Recorder } from "./recorder.js";
import { obstaclesIn, sampleColumns } from "./sample-columns.js";

/** The page template. Only the built copy in dist is bundled and opens in a browser. */
const page = new URL("../../page/index.html", import.meta.url);

/** The marker in the template that the data replaces. */
const slot = "data-of-the-run";

/**
 * Renders a run as one self-contained HTML file. The data is embedded as base64, so names in a
 * workload cannot become markup.
 *
 * @param recorder  must have observed this run
 * @param samples  in time order; needed for fair shares, stranded capacity and pending reasons
 * @param template  the page without data, as built by `npm run build`
 */
export function writeReport(
  run: ReportedRun,
  recorder: Recorder,
  samples: readonly Sample[] = [],
  template: string = readFileSync(page, "utf8"),
): string {
  return writePage(pageData(run, recorder, samples), template);
}

/** Embeds the data of a run in the template. */
export function writePage(data: PageData, template: string = readFileSync(page, "utf8")): string {
  return template.replace(slot, gzipSync(packPage(data)).toString("base64"));
}

/** The findings replace the comparison's verdict. */
interface ComparisonOptions extends Partial<Pick<ComparisonPage, "origin" | "findings">> {
  readonly template?: string;
}

/** Renders a comparison as one self-contained HTML file, from the same template. */
export function writeComparison(
  comparison: Comparison,
  warnings: readonly string[],
  { template = readFileSync(page, "utf8"), ...own }: ComparisonOptions = {},
): string {
  const packed = gzipSync(JSON.stringify({ ...comparisonPage(comparison, warnings), ...own }));
  return template.replace(slot, comparisonPrefix + packed.toString("base64"));
}

/** The data that a report embeds. */
export function pageData(
  run: ReportedRun,
  recorder: Recorder,
  samples: readonly Sample[],
  origin?: Origin,
): PageData {
  const { scene, nodes, topology } = recorder;
  const words = { queues: new StringTable(), users: new StringTable(), reasons: new StringTable() };
  const records = run.period?.allJobs ?? run.jobs;
  const jobs = jobColumns(records, new Set(run.jobs), words);
  for (const sample of samples)
    for (const path of sample.queues.keys()) words.queues.numberOf(path);
  const paths = words.queues.list();
  const bounds = queueBounds(scene.config, scene.resource);
  const obstacles = obstaclesIn(samples);
  const capacities = partitionCapacities(scene);
  const data: PageData = {
    head: {
      summary: summarize(run),
      ...optional("origin", origin),
      ...(run.period && { period: { from: run.period.from, to: run.period.to } }),
      unit: run.unit,
      beginsAt: scene.calendarStartAt ?? (scene.beginsAt || null),
      nodes: nodes.names,
      domains: [],
      queues: paths.map((path) => ({
        guaranteed: null,
        max: null,
        ...bounds.get(path),
        path: findDisplayName(run, path) ?? path,
        ...optional("partition", capacities.get(path)),
      })),
      users: words.users.list().map((user) => findDisplayName(run, user) ?? user),
      ...optional("warnings", scene.warnings),
      reasons: words.reasons.list(),
      jobs: records.map((job) => job.id),
      obstacles,
      left: recorder.left,
    },
    columns: {
      ...nodes.columns(),
      ...recorder.bars(),
      ...jobs,
      ...sampleColumns(samples, paths, obstacles),
    },
  };
  const levels = topology.levels(scene.config);
  return groupNodes(
    data,
    nodes.names.map((id) => topology.pathOf(id, levels)),
  );
}
