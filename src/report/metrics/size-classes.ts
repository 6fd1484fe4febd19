import type { Millis } from "../../core/base/time.js";
import type { JobRecord, RunRecord } from "../../sim/run/run-record.js";
import { type Counted, renderUnits } from "../render-units.js";
import { type ReportedJob, waitOf } from "../reported-job.js";
import { type Waiting, waitingOf } from "../waiting.js";
import { delaysOf } from "./preemption-cost.js";

/** The waits of the jobs in one size class. */
export interface SizeClass {
  /** The range of sizes, such as `up to 8 gpu`. */
  readonly name: string;
  /** The number of jobs in the class, whatever their outcome. */
  readonly jobs: number;
  /** From the first submission until all members run, over the jobs that started. */
  readonly wait: Waiting | null;
  /** The time from submission to end, minus the run time. Absent in results of earlier releases. */
  readonly delay?: Waiting | null;
}

/** A range of job sizes. A job's size is the total of its members. */
export interface JobSize {
  readonly name: string;
  /** The inclusive upper bound. */
  readonly most: number;
}

/** The dimensions of a cluster that decide its size classes. */
export type ClusterScale = Pick<RunRecord, "nodes" | "capacity" | "nodeSize" | "maxCapacity">;

/**
 * The sizes of jobs: up to an eighth of a typical node, up to 1, 4, 16, ... nodes as long as the
 * cluster can be wider, more, and nothing.
 */
export function sizesOn(cluster: Counted & ClusterScale): readonly JobSize[] {
  const { nodes, capacity, maxCapacity = capacity, resource, unit } = cluster;
  const node = cluster.nodeSize ?? Math.max(1, Math.round(capacity / Math.max(1, nodes)));
  const eighth = Math.min(node, unit * Math.max(1, Math.floor(node / 8 / unit)));
  const bounds = eighth < node ? [eighth, node] : [node];
  for (let most = 4 * node; most < maxCapacity; most *= 4) bounds.push(most);
  // `nvidia.com/gpu` is too long for a column heading.
  const name = resource.slice(resource.lastIndexOf("/") + 1);
  const named = (amount: number) => `${renderUnits(cluster, amount)} ${name}`;
  return [
    ...bounds.map((most) => ({ name: `up to ${named(most)}`, most })),
    { name: `above ${named(Math.max(...bounds))}`, most: Number.POSITIVE_INFINITY },
    { name: `without ${name}`, most: 0 },
  ];
}

/** The index of a job's size class. */
export function sizeOf(sizes: readonly JobSize[], amount: number): number {
  return sizes.findIndex(({ most }) => (amount === 0 ? most === 0 : amount <= most));
}

/** The waits of each size class. Only the last, without the resource, is left out if empty. */
export function sizeClassesOf(run: Omit<RunRecord, "seed">): SizeClass[] {
  const sizes = sizesOn(run);
  return sizes.flatMap(({ name, most }, index) => {
    const own = run.jobs.filter(({ amount }) => sizeOf(sizes, amount) === index);
    if (most === 0 && own.length === 0) return [];
    return { name, jobs: own.length, wait: waitingOf(waitsOf(own)), delay: delaysOf(own) };
  });
}

/** The wait of each job that has one, as `waitOf` defines it. */
export function waitsOf(jobs: readonly ReportedJob[]): Millis[] {
  return jobs.map(waitOf).filter((wait) => wait !== null);
}

/** Groups jobs by the path of their queue. */
export function byQueue(jobs: readonly JobRecord[]): Map<string, JobRecord[]> {
  return Map.groupBy(jobs, ({ queue }) => queue);
}
