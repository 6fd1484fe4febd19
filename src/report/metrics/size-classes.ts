import type { Millis } from "../../core/base/time.js";
import type { JobRecord, RunRecord } from "../../sim/run/run-record.js";
import { type Counted, renderUnits } from "../render-units.js";
import { type Waiting, waitingOf } from "../waiting.js";

/** How jobs of one size fared. */
export interface SizeClass {
  /** Such as `up to 8 gpu`. */
  readonly name: string;
  readonly jobs: number;
  /** From the first submission until all members ran, of the jobs that came so far. */
  readonly wait: Waiting | null;
}

/** A size of jobs: what all members of each hold together. */
export interface JobSize {
  readonly name: string;
  /** Its jobs hold no more than that, and more than those of the size before it. */
  readonly most: number;
}

/** The sizes of jobs on a cluster: up to an eighth of a node, up to a node, and more. */
export function sizesOn(
  cluster: Counted & Pick<RunRecord, "nodes" | "capacity">,
): readonly JobSize[] {
  const { nodes, capacity, resource } = cluster;
  const node = Math.max(1, Math.round(capacity / Math.max(1, nodes)));
  const eighth = Math.max(1, Math.floor(node / 8));
  // `nvidia.com/gpu` is too long for the head of a column.
  const name = resource.slice(resource.lastIndexOf("/") + 1);
  const named = (amount: number) => `${renderUnits(cluster, amount)} ${name}`;
  return [
    { name: `up to ${named(eighth)}`, most: eighth },
    { name: `up to ${named(node)}`, most: node },
    { name: `above ${named(node)}`, most: Number.POSITIVE_INFINITY },
  ];
}

/** The place of the size that a job has. */
export function sizeOf(sizes: readonly JobSize[], amount: number): number {
  return sizes.findIndex(({ most }) => amount <= most);
}

/** How the jobs of a run fared by size; each size is there, also without a job. */
export function sizeClassesOf(run: RunRecord): SizeClass[] {
  const sizes = sizesOn(run);
  return sizes.map(({ name }, place) => {
    const own = run.jobs.filter(({ amount }) => sizeOf(sizes, amount) === place);
    return { name, jobs: own.length, wait: waitingOf(waitsOf(own)) };
  });
}

/** How long each job waited that came so far that all its members ran. */
export function waitsOf(jobs: readonly JobRecord[]): Millis[] {
  return jobs.flatMap((job) => (job.startedAt === null ? [] : [job.startedAt - job.submittedAt]));
}

/** Groups jobs by the path of their queue. */
export function byQueue(jobs: readonly JobRecord[]): Map<string, JobRecord[]> {
  const queues = new Map<string, JobRecord[]>();
  for (const job of jobs) {
    const own = queues.get(job.queue);
    if (own === undefined) queues.set(job.queue, [job]);
    else own.push(job);
  }
  return queues;
}
