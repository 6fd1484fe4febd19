import { findText, type ObjectMeta, type Texts } from "../parsing/object-meta.js";
import { quote } from "../parsing/quote.js";
import type { Report } from "../parsing/read-amounts.js";
import { type Gang, maxMembers, type Topology, unsizedGroup } from "./gang.js";

/** The label that numbers the Jobs which a JobSet creates from one template. */
export const jobIndexKey = "jobset.sigs.k8s.io/job-index";

/** The label that names a Kueue queue. */
export const kueueQueueKey = "kueue.x-k8s.io/queue-name";

/** The label with the LocalQueue that newer versions of Kueue add to all pods that they admit. */
export const admittedQueueKey = "kueue.x-k8s.io/local-queue-name";

/** Stands for the default slice size in a JobSet: the number of pods in one Job. */
export const sizeOfJob = 0;

/** The pods of a gang that come from one template and share a topology request. */
export interface PodSet {
  readonly name: string;
  readonly topology: Topology;
}

/** The name of a pod's Kueue pod group, if its pods are to start together. */
export function findKueueGroup({ labels, annotations }: ObjectMeta, warn: Report): string | null {
  const key = "kueue.x-k8s.io/pod-group-name";
  const name = findText(labels, key) ?? findText(annotations, key);
  if (name === null) return null;
  // A StatefulSet creates each pod only when the previous one is ready.
  if (findText(annotations, "kueue.x-k8s.io/pod-group-fast-admission") === "true") {
    warn(`Pod group ${quote(name)} asks for fast admission, so its pods start one by one.`);
    return null;
  }
  if (findText(annotations, "leaderworkerset.sigs.k8s.io/exclusive-topology") === null) return name;
  warn(
    `Pod group ${quote(name)} starts pod by pod: its workers are created once its leader is bound.`,
  );
  return null;
}

/** The gang of a Kueue pod group, which has no object of its own. */
export function readKueueGang(
  name: string,
  annotations: Texts | undefined,
  refuse: Report,
): Gang | null {
  const count = readCount(annotations, "kueue.x-k8s.io/pod-group-total-count", refuse);
  return count === null
    ? null
    : { taskGroups: [unsizedGroup(name, count)], style: "Hard", timeoutMs: 0 };
}

/** Reads Kueue's topology annotations, which apply to a gang of any format. */
export function readPodSet(
  { labels, annotations }: ObjectMeta,
  refuse: Report,
): PodSet | undefined {
  const required = findText(annotations, "kueue.x-k8s.io/podset-required-topology");
  const preferred = findText(annotations, "kueue.x-k8s.io/podset-preferred-topology");
  const slice = findText(annotations, "kueue.x-k8s.io/podset-slice-required-topology");
  if (!required && !preferred && !slice) return undefined;
  const sizeKey = "kueue.x-k8s.io/podset-slice-size";
  const isPerJob =
    findText(labels, jobIndexKey) !== null && findText(annotations, sizeKey) === null;
  const size = slice && !isPerJob ? readCount(annotations, sizeKey, refuse) : sizeOfJob;
  const topology = {
    ...(required && { required }),
    ...(preferred && { preferred }),
    ...(slice && size !== null && { segment: { size, required: slice } }),
  };
  const template =
    findText(annotations, "kueue.x-k8s.io/podset-group-name") ??
    findText(labels, "kueue.x-k8s.io/podset") ??
    findText(labels, "jobset.sigs.k8s.io/replicatedjob-name");
  return {
    name: template ?? [required, preferred, slice, size].filter(Boolean).join(" "),
    topology,
  };
}

function readCount(annotations: Texts | undefined, key: string, refuse: Report): number | null {
  const text = findText(annotations, key) ?? "";
  if (/^[1-9][0-9]*$/.test(text) && Number(text) <= maxMembers) return Number(text);
  refuse(`${key}: expected an integer from 1 to ${maxMembers}, got ${quote(text)}.`);
  return null;
}
