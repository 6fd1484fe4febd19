// When the windows of a node let a job run (K-10 to K-12).
import type { NodeWindow } from "../../../src/index.js";
import type { Cluster, Job, Node } from "./cluster.js";

export const runTimeOf = ({ limitMs }: Job) => limitMs ?? 24 * 3_600_000;

/** The same before a window with `evict`. */
const likelyRunTimeOf = (job: Job) =>
  job.limitMs || job.policy?.neverPreempt
    ? runTimeOf(job)
    : Math.min(runTimeOf(job), 2 * job.predictedMs);

/** The windows that close a node to a job at any time from `from` until just before `until`. */
export const windowsAgainst = (
  job: Job,
  node: Node,
  from: number,
  until = from + 1,
): NodeWindow[] =>
  node.windows.filter(
    ({ startAt, endAt = Infinity, queues = [] }) =>
      startAt < until &&
      from < endAt &&
      !job.requiredNode &&
      job.queues.every(({ path }) => !queues.includes(path)),
  );

/** The nodes on which a job may start at every time from `from` to `to`. */
export const nodesOpenTo = ({ nodes, now }: Cluster, job: Job, from = now, to = from) =>
  nodes.filter((node) =>
    windowsAgainst(job, node, from, to + runTimeOf(job)).every(
      ({ evict, startAt }) => evict && startAt >= to + likelyRunTimeOf(job),
    ),
  );

/** The coming starts and ends of windows, in order. */
export function windowEdges({ nodes, now }: Cluster): number[] {
  const all = nodes.flatMap(({ windows }) => windows.flatMap((w) => [w.startAt, w.endAt]));
  return [...new Set(all)].filter((at) => at > now).sort((a, b) => a - b);
}

/** The first time at which the nodes that are open to a job are enough; undefined: never. */
export const findOpening = (cluster: Cluster, job: Job, areEnough: (nodes: Node[]) => boolean) =>
  [cluster.now, ...windowEdges(cluster)].find((at) => areEnough(nodesOpenTo(cluster, job, at)));
