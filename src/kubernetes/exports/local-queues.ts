// Kueue's workloads name a LocalQueue, which the scheduler does not know. A dry run on imported
// ClusterQueues follows that name, or else no quota would apply.

import type { Change } from "../cache/change.js";
import { jobKeyOf } from "../cache/cluster-book.js";
import type { PodFacts } from "../objects/pods/read-pod.js";
import type { KubernetesObject } from "./read-objects.js";
import { patch } from "./workloads/patch.js";
import { kueueQueueKey } from "./workloads/pod-groups.js";
import type { NewPod, Workload } from "./workloads/workload.js";

/** The queue path of each LocalQueue's ClusterQueue, by `namespace/name`. */
export type LocalQueues = ReadonlyMap<string, string>;

/** Newer versions of Kueue add it to the pods of all kinds of workload. */
const admittedKey = "kueue.x-k8s.io/local-queue-name";

/** Puts the pods among the changes for these objects into their ClusterQueues. */
export function inClusterQueues(
  changes: readonly Change[],
  objects: readonly KubernetesObject[],
  localQueues: LocalQueues,
): readonly Change[] {
  const ofJobs = new Map<string, string | undefined>();
  for (const { kind, metadata: { namespace, name, labels } = {} } of objects)
    if (kind === "Job") ofJobs.set(`${namespace || "default"}/${name}`, labels?.[kueueQueueKey]);
  return changes.map((change) => {
    if (change.kind !== "pod") return change;
    const { pod } = change;
    const name = pod.labels[admittedKey] ?? ofJobs.get(jobKeyOf(pod)) ?? pod.labels[kueueQueueKey];
    const queueName = name && localQueues.get(`${pod.namespace}/${name}`);
    if (!queueName) return change;
    const flatQueueName = queueName.slice(queueName.lastIndexOf(".") + 1);
    return { ...change, pod: { ...pod, queueName, flatQueueName } };
  });
}

/** Gives a new pod the LocalQueue of its workload, or else the one that is called `default`. */
export function withLocalQueue(
  pod: NewPod,
  { namespace, labels }: Workload,
  localQueues: LocalQueues | undefined,
): NewPod {
  const name = labels[kueueQueueKey] ?? pod.metadata?.labels?.[kueueQueueKey] ?? "default";
  if (!localQueues?.has(`${namespace}/${name}`)) return pod;
  return patch(pod, { metadata: { labels: { [kueueQueueKey]: name } } });
}

/** Where the answer differs from the scheduler's or from Kueue's, after `inClusterQueues`. */
export function warnOfLocalQueues(pods: readonly PodFacts[]): readonly string[] {
  const caveat =
    "LocalQueues apply only in this dry run: without Kueue, pods must name their ClusterQueue";
  const lost = pods.find(
    ({ labels, queueName, hasEnded }) =>
      "kueue.x-k8s.io/podset" in labels && queueName === null && !hasEnded,
  );
  if (lost === undefined) return [caveat];
  const cause = "neither it nor a Job names a known LocalQueue";
  return [caveat, `Pod "${lost.name}": ${cause}, so it counts against no ClusterQueue`];
}
