import { optional } from "../../core/base/optional.js";
import { findDisplayName } from "../../sim/display-names.js";
import { partitionCapacities } from "../../sim/logs/partitions.js";
import { renderJobName } from "../reported-job.js";
import type { Sample } from "../sample.js";
import { type ReportedRun, summarize } from "../summary.js";
import { groupNodes } from "./group-nodes.js";
import { jobColumns, StringTable } from "./job-columns.js";
import type { Origin, PageData } from "./page-data.js";
import { queueBounds } from "./queue-bounds.js";
import type { Recorder } from "./recorder.js";
import { obstaclesIn, sampleColumns } from "./sample-columns.js";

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
      scale: {
        nodes: run.nodes,
        capacity: run.capacity,
        ...optional("nodeSize", run.nodeSize),
        ...optional("maxCapacity", run.maxCapacity),
      },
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
      jobs: records.map(renderJobName),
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
