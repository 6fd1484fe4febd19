import { readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import type { Sample } from "../sample.js";
import { type ReportedRun, summarize } from "../summary.js";
import { groupNodes } from "./group-nodes.js";
import { jobColumns, Words } from "./job-columns.js";
import { packPage } from "./pack.js";
import type { PageData } from "./page-data.js";
import { queueBounds } from "./queue-bounds.js";
import type { Recorder } from "./recorder.js";
import { obstaclesIn, sampleColumns } from "./sample-columns.js";

/** The page without data. Beside the sources it is not bundled, and no browser can open it. */
const page = new URL("../../page/index.html", import.meta.url);

/** What the page has where the data belongs. */
const slot = "data-of-the-run";

/**
 * A run as one HTML file that needs neither a server nor a network. What workloads contain is in
 * there as letters and digits alone, so none of it can become markup.
 *
 * @param recorder  was a witness of this run
 * @param samples  ascending by time; of none the page has no figures over time
 * @param template  the page without data, as `npm run build` makes it
 */
export function writeReport(
  run: ReportedRun,
  recorder: Recorder,
  samples: readonly Sample[] = [],
  template: string = readFileSync(page, "utf8"),
): string {
  const packed = gzipSync(packPage(pageData(run, recorder, samples)));
  const [before = "", after = ""] = template.split(slot);
  return `${before}${packed.toString("base64")}${after}`;
}

/** All that the page of a run is told. */
export function pageData(
  run: ReportedRun,
  recorder: Recorder,
  samples: readonly Sample[],
): PageData {
  const { scene, nodes, topology } = recorder;
  const words = { queues: new Words(), users: new Words(), reasons: new Words() };
  const jobs = jobColumns(run.jobs, words);
  for (const sample of samples)
    for (const path of sample.queues.keys()) words.queues.numberOf(path);
  const paths = words.queues.list();
  const bounds = queueBounds(scene.config, scene.resource);
  const obstacles = obstaclesIn(samples);
  const data: PageData = {
    head: {
      summary: summarize(run),
      unit: run.unit,
      beginsAt: scene.calendarStartAt ?? (scene.beginsAt || null),
      nodes: nodes.names,
      domains: [],
      queues: paths.map((path) => bounds.get(path) ?? { path, guaranteed: null, max: null }),
      users: words.users.list(),
      reasons: words.reasons.list(),
      jobs: run.jobs.map((job) => job.id),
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
