import { type ClusterBook, jobKeyOf, warnPod } from "../../cache/cluster-book.js";
import { findFirst, type Pod } from "../../cache/entries.js";
import { isPlaced } from "../../cache/pod-state.js";
import { operatorKeys } from "../../objects/declarations/operators.js";
import { quote } from "../../objects/parsing/quote.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";

// Many workloads become gangs only through another component: KAI's pod grouper, Volcano's
// controller, Kueue, or a setting of their operator. Without it their pods look like single pods,
// so ganger warns when such a workload has started in part.

const workloadKinds: readonly (readonly [label: string, kind: string])[] = [
  [operatorKeys.jobSet, "JobSet"],
  [operatorKeys.rayCluster, "RayCluster"],
  [operatorKeys.lwsGroup, "LeaderWorkerSet group"],
  [operatorKeys.kubeflowJob, "Kubeflow job"],
];

const gangSchedulers = ["kai-scheduler", "volcano", "scheduler-plugins-scheduler"];

/**
 * Identifies the workload of a pod that is in no gang, but whose workload is usually meant as one.
 */
function findWorkload(book: ClusterBook, pod: PodFacts): string | undefined {
  const { namespace, labels, controller, originalScheduler, schedulerName, flatQueueName } = pod;
  if (pod.gang !== null || pod.taskGroupName !== null) return undefined;
  for (const [label, kind] of workloadKinds)
    if (labels[label]) return `${kind} ${quote(`${namespace}/${labels[label]}`)}`;
  const isMeant =
    flatQueueName !== undefined ||
    gangSchedulers.includes(originalScheduler ?? schedulerName) ||
    book.jobs.get(jobKeyOf(pod))?.kueueQueue !== undefined;
  const [kind, name] = isMeant ? (controller?.split("/") ?? []) : [];
  // The replicas of a service are independent.
  if (kind === undefined || /^(Replica|Daemon|Stateful)Set$/.test(kind)) return undefined;
  return `${kind} ${quote(`${namespace}/${name}`)}`;
}

/** Adds a pod to the index of the workloads that `findWorkload` identifies, or removes it. */
export function indexWorkload(book: ClusterBook, pod: Pod, operation: "add" | "delete"): void {
  const { workloads } = book;
  const key = operation === "add" ? findWorkload(book, pod.facts) : workloads.keys.get(pod);
  if (key === undefined) return;
  workloads.pods[operation](key, pod);
  workloads.changed.add(key);
  if (operation === "add") workloads.keys.set(pod, key);
}

/**
 * Warns once of each changed workload that has placed and pending pods after a scheduling cycle.
 */
export function warnOfPartialStarts(book: ClusterBook): void {
  const { pods, changed, warned } = book.workloads;
  for (const key of changed) {
    const members = [...pods.get(key)];
    if (members.length === 0) warned.delete(key);
    if (warned.has(key)) continue;
    const pending = findFirst(
      { members: members.filter(({ inCore }) => inCore.as === "ask") },
      () => true,
    );
    if (pending === undefined || !members.some((pod) => isPlaced(book, pod))) continue;
    warned.add(key);
    warnPod(book, pending, [
      `${key} has started in part, because its pods declare no gang.`,
      causeOf(book, pending),
    ]);
  }
  changed.clear();
}

function causeOf(book: ClusterBook, pod: PodFacts): string {
  const { labels, schedulerName, originalScheduler = "" } = pod;
  if (gangSchedulers.includes(originalScheduler))
    return `Its pods no longer name ${originalScheduler}, so create it again with a PodGroup of its own.`;
  if (schedulerName === "kai-scheduler" || "kai.scheduler/queue" in labels)
    return "KAI's pod grouper, which creates the PodGroup, does not seem to be running.";
  if ("kueue.x-k8s.io/podset" in labels)
    return "Kueue has admitted it by quota alone. Create it again with a PodGroup or task groups.";
  if ("kueue.x-k8s.io/queue-name" in labels || book.jobs.get(jobKeyOf(pod))?.kueueQueue)
    return "It names a Kueue queue, but Kueue does not seem to be running.";
  if (schedulerName === "volcano")
    return "Neither its operator nor Volcano's controller has created a PodGroup.";
  return (
    "Create it again with a PodGroup or task groups, or with gang scheduling on in its operator. " +
    "A queue label of Kueue or KAI on the workload has no effect unless they are running."
  );
}
