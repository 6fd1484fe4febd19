import { type ClusterBook, jobKeyOf, warnPod } from "../../cache/cluster-book.js";
import { findFirst, type Pod } from "../../cache/entries.js";
import { isPlaced } from "../../cache/pod-state.js";
import { minimumKey } from "../../objects/declarations/coupling.js";
import { operatorKeys } from "../../objects/declarations/operators.js";
import { quote } from "../../objects/parsing/quote.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";

// A workload that is neither a declared nor an implied gang may still need all its pods, as many
// RayClusters and Indexed Jobs do. So ganger warns when such a workload has started in part.

const workloadKinds: readonly (readonly [label: string, kind: string])[] = [
  [operatorKeys.jobSet, "JobSet"],
  [operatorKeys.rayCluster, "RayCluster"],
  [operatorKeys.lwsGroup, "LeaderWorkerSet group"],
  [operatorKeys.kubeflowJob, "Kubeflow job"],
];

const gangSchedulers = ["kai-scheduler", "volcano", "scheduler-plugins-scheduler"];

/**
 * Identifies the workload of a pod that declares no gang, but whose workload is usually meant as one.
 */
function findWorkload(book: ClusterBook, pod: PodFacts): string | undefined {
  const { namespace, labels, controller, originalScheduler, schedulerName, coupling } = pod;
  const job = book.jobs.get(jobKeyOf(pod));
  const isDeclared = pod.gang !== null || (pod.taskGroupName !== null && !coupling);
  if (isDeclared || coupling?.evidence?.isStated || job?.evidence?.minimum === 0) return undefined;
  for (const [label, kind] of workloadKinds)
    if (labels[label]) return `${kind} ${quote(`${namespace}/${labels[label]}`)}`;
  const isMeant =
    (job ? job.mayBeCoupled : pod.flatQueueName !== undefined) ||
    gangSchedulers.includes(originalScheduler ?? schedulerName);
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
    const [first] = pods.get(key);
    if (first === undefined) warned.delete(key);
    if (warned.has(key) || first?.application?.submission?.plan) continue;
    const members = [...pods.get(key)];
    const pending = findFirst(
      {
        members: members.filter(
          (pod) => pod.inCore.as === "ask" && !pod.application?.submission?.plan,
        ),
      },
      () => true,
    );
    if (pending === undefined || !members.some((pod) => isPlaced(book, pod))) continue;
    warned.add(key);
    warnPod(book, pending, [
      `${key} has started in part, because its pods declare no gang.`,
      causeOf(pending),
    ]);
  }
  changed.clear();
}

function causeOf({ schedulerName }: PodFacts): string {
  if (schedulerName === "kai-scheduler")
    return "KAI's pod grouper, which creates the PodGroup, does not seem to be running.";
  if (schedulerName === "volcano")
    return "Neither its operator nor Volcano's controller has created a PodGroup.";
  return (
    `If they need each other, state their number in the annotation ${minimumKey} of its pod ` +
    'templates, and create it again. The value "1" turns this warning off.'
  );
}
