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

/** The columns that hold amounts of the run's resource. */
const amountColumns = [
  "nodeCapacity",
  "capacity",
  "barAmount",
  "jobAmount",
  "sampleStranded",
  "queueEntitled",
] as const;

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
  const obstacles = obstaclesIn(samples);
  const capacities = partitionCapacities(scene);
  const columns = {
    ...nodes.columns(),
    ...recorder.bars(),
    ...jobs,
    ...sampleColumns(samples, paths, obstacles),
  };
  // Columns hold integers, so a run with parts of a device is shown in thousandths.
  const isWhole =
    jobs.jobAmount.every(Number.isInteger) && columns.barAmount.every(Number.isInteger);
  const factor = isWhole ? 1 : 1000;
  for (const name of amountColumns)
    columns[name] = columns[name].map((n) => Math.round(n * factor));
  const bounds = queueBounds(scene.config, scene.resource, factor);
  const data: PageData = {
    head: {
      summary: summarize(run),
      ...optional("origin", origin),
      ...(run.period && { period: { from: run.period.from, to: run.period.to } }),
      unit: run.unit * factor,
      scale: {
        nodes: run.nodes,
        capacity: run.capacity * factor,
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
    columns,
  };
  const levels = topology.levels(scene.config);
  return groupNodes(
    data,
    nodes.names.map((id) => topology.pathOf(id, levels)),
  );
}
