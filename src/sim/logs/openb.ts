// The files of Alibaba's GPU trace of 2023 are called "openb". Each row of a pod list is one pod,
// and becomes a job of one member in the single queue `root.pods`. The nodes come from a separate
// list, which `openb-nodes.ts` reads.
//
// Pods can share a GPU, so GPUs are counted in thousandths: a row with `num_gpu` 1 and `gpu_milli`
// 500 requests half a GPU, as `gpu: 500`. Times are seconds from the start of the trace.
//
// The list is read twice. The first pass finds its latest time. The second pass builds the jobs.

import { amountOf, resourcesOf, typesOf } from "../../core/model/resources/resources.js";
import { clusterCapacityOf, findFitError } from "../fit.js";
import { plural, RowTally } from "../row-account.js";
import {
  type Job,
  jobSize,
  modelLabel,
  type NodePlan,
  unitOf,
  type Workload,
} from "../workload.js";
import type { WorkloadRead } from "../workload-read.js";
import { hasColumns } from "./csv.js";
import { catchInputError, InputError } from "./input-error.js";
import { maxJobs, minRunTimeMs, tooManyJobs, UniqueNames } from "./job-log.js";
import { missingNodes } from "./nodes.js";
import { forEachOpenbRow, type OpenbRow } from "./openb-nodes.js";
import { affinityTags } from "./partitions.js";
import type { TableOptions } from "./read-table.js";
import { withAccount } from "./workload-of-log.js";

/** The columns that every pod list has. Those of the times and `gpu_spec` are optional. */
const header = ["name", "cpu_milli", "memory_mib", "num_gpu", "gpu_milli"];
const timeColumns = ["creation_time", "scheduled_time", "deletion_time"];
const mebibyte = 2 ** 20;
const second = 1000;
const hour = 3600 * second;

/** Whether a text is a pod list of Alibaba's GPU trace of 2023. */
export function isOpenb(text: string): boolean {
  return hasColumns(text, header);
}

/**
 * Reads a pod list of Alibaba's GPU trace of 2023. Pods can share GPUs and require GPU models. In a
 * list without times, all pods arrive at once and run for an hour. Never throws.
 */
export function readOpenb(
  text: string,
  { nodes, resource = "gpu" }: Pick<TableOptions, "nodes" | "resource">,
): WorkloadRead {
  if (nodes === undefined) return { ok: false, message: missingNodes("the trace's node list") };
  const capacity = clusterCapacityOf(nodes);
  const unit = unitOf({ resource, devices: "gpu" });
  const tags = new Map<string, Tags>();
  const ids = new UniqueNames("#");
  const tally = new RowTally();
  const jobs: Job[] = [];
  let logEnd = 0;
  let rows = 0;
  // The first pass builds no job, so a list that is too long is refused before it fills the heap.
  const scanRow = ({ text, count }: OpenbRow): void => {
    rows += 1;
    if (rows > maxJobs) throw new InputError(tooManyJobs);
    for (const name of timeColumns) if (text(name) !== "") logEnd = Math.max(logEnd, count(name));
  };
  const addJob = (row: OpenbRow): void => {
    const job = readPod(row, logEnd, (models) => tags.getOrInsertComputed(models, tagsFor));
    const size = jobSize(job);
    const runsForMs = job.groups[0]?.runsForMs ?? 0;
    const hours = (amountOf(size, resource) * runsForMs) / unit / hour;
    const misfit = findFitError(job.id, job.groups, capacity);
    if (misfit !== undefined) tally.skip("too-large", `line ${row.line}: ${misfit}`, hours);
    else if (typesOf(size).length === 0) tally.skip("no-resources", row.line);
    else {
      const id = ids.take(job.id);
      if (id !== job.id) tally.adjust("repeated-id", row.line);
      const lacks = (name: string): boolean => logEnd > 0 && row.text(name) === "";
      if (lacks("creation_time")) tally.adjust("before-log", row.line, hours);
      else if (lacks("deletion_time")) tally.adjust("still-running", row.line, hours);
      // `readPod` has raised a run time of zero or less to this minimum.
      if (runsForMs === minRunTimeMs) tally.adjust("zero-run-time", row.line, hours);
      jobs.push({ ...job, id });
    }
  };
  return catchInputError(() => {
    // The first pass gets a tally of its own, so that no row is counted twice.
    forEachOpenbRow(text, header, new RowTally(), scanRow);
    forEachOpenbRow(text, header, tally, addJob);
    return withAccount(workloadOf(jobs, nodes, resource), tally);
  });
}

type Tags = Readonly<Record<string, string>>;

/**
 * Builds the job of a row. It runs from its scheduled time, or else its creation, until its
 * deletion. A pod without a creation time arrives at 0, and one without a deletion time ends with
 * the list.
 *
 * @param logEnd  the latest time in the list, in seconds; 0 if it has no times
 */
function readPod(
  { line, text, count }: OpenbRow,
  logEnd: number,
  tagsOf: (models: string) => Tags,
): Job {
  const [id, models] = [text("name"), text("gpu_spec")];
  if (id === "") throw new InputError("the pod has no name", line);
  const size = resourcesOf([
    ["vcore", count("cpu_milli")],
    ["memory", count("memory_mib") * mebibyte],
    ["gpu", count("num_gpu") * count("gpu_milli")],
  ]);
  // `logEnd` is also 0 if all times in the list are 0. A deletion time then shows that it has
  // times.
  const hasTimes = logEnd > 0 || text("deletion_time") !== "";
  const created = text("creation_time") === "" ? 0 : count("creation_time");
  const deleted = text("deletion_time") === "" ? logEnd : count("deletion_time");
  const started = text("scheduled_time") === "" ? created : count("scheduled_time");
  const runsForMs = hasTimes ? Math.max(minRunTimeMs, (deleted - started) * second) : hour;
  const isWaitKnown = text("creation_time") !== "" && text("scheduled_time") !== "";
  const pod = { name: "pod", members: 1, size, runsForMs };
  return {
    id,
    queue: "root.pods",
    user: "openb",
    submitAt: created * second,
    ...(isWaitKnown && started >= created && { recordedWaitMs: (started - created) * second }),
    gang: false,
    groups: [models === "" ? pod : { ...pod, tags: tagsOf(models) }],
    placeholderTimeoutMs: null,
    style: "Hard",
  };
}

/**
 * Returns the tags for a node affinity that allows only these GPU models.
 *
 * @param models  their names, joined by `|`
 */
function tagsFor(models: string): Tags {
  const allowed = { key: modelLabel, operator: "In", values: [...new Set(models.split("|"))] };
  return affinityTags([[allowed]]);
}

function workloadOf(jobs: readonly Job[], nodes: readonly NodePlan[], resource: string): Workload {
  const queues = [{ name: "pods", applicationSortPolicy: "fifo" }] as const;
  const root = { name: "root", parent: true, submitAcl: "*", queues };
  const servers = plural(nodes.length, "server");
  const nodeSort = { policy: "binpacking", weights: { gpu: 1 } } as const;
  return {
    name: `${plural(jobs.length, "pod")} of Alibaba's GPU trace of 2023 on ${servers}`,
    config: { partitions: [{ name: "default", nodeSort, root }] },
    nodes,
    jobs,
    resource,
    devices: "gpu",
  };
}
