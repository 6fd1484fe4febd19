import { isPlainObject } from "../../protocol/plain-object.js";
import { jobIndexKey } from "../mapping/declarations/kueue.js";
import { fieldKeys } from "../mapping/field-keys.js";
import type { KubernetesObject } from "./read-objects.js";

/** A part of a manifest that no schema has checked. */
export type Fields = Readonly<Record<string, unknown>>;

/** A workload with more pods is rejected. */
export const maxPods = 10_000;

/** One template per pod, with the labels that its controllers add. Capped just above `maxPods`. */
export function podTemplatesOf(workload: KubernetesObject, name: string): readonly Fields[] {
  const labels = inheritedLabels(workload, name);
  return templatesIn(fieldsOf(workload.spec), "spec").map((each) => withLabels(each, labels));
}

/** The labels that select a queue, or that affinity terms commonly refer to. */
function inheritedLabels({ kind, metadata }: KubernetesObject, name: string): Fields {
  const copied: readonly string[] = kind.startsWith("Ray")
    ? [fieldKeys.queue, fieldKeys.application, "kai.scheduler/queue"]
    : [];
  return {
    ...Object.fromEntries(
      Object.entries(metadata?.labels ?? {}).filter(([key]) => copied.includes(key)),
    ),
    ...(kind === "Job" && { "job-name": name, "batch.kubernetes.io/job-name": name }),
    ...(kind === "JobSet" && { "jobset.sigs.k8s.io/jobset-name": name }),
    ...(kind === "LeaderWorkerSet" && { "leaderworkerset.sigs.k8s.io/name": name }),
  };
}

/** @param field  the name of the field that holds `value`, or a list with it */
function templatesIn(value: Fields, field: string): readonly Fields[] {
  const replica = field === "leaderWorkerTemplate" ? leaderAndWorkers(value) : replicaOf(value);
  if (replica.length === 0) return [];
  const length = Math.min(replicasOf(value), Math.floor(maxPods / replica.length) + 1);
  return Array.from({ length }, (_, index) =>
    replica.map((each) => withLabels(each, replicaLabels(value, field, `${index}`))),
  )
    .flat()
    .slice(0, maxPods + 1);
}

function replicaOf({ template, ...others }: Fields): readonly Fields[] {
  if (isPodTemplate(template)) return [template];
  return Object.entries({ template, ...others }).flatMap(([field, below]) =>
    listOf(below).flatMap((fields) => templatesIn(fields, field)),
  );
}

function leaderAndWorkers({ size, workerTemplate, leaderTemplate }: Fields): readonly Fields[] {
  const workers = templatesIn({ replicas: countOf(size, 1) - 1, template: workerTemplate }, "");
  return [leaderTemplate ?? workerTemplate, ...workers].filter(isPodTemplate);
}

function replicaLabels({ name }: Fields, field: string, index: string): Fields {
  if (typeof name !== "string") return {};
  if (field === "tasks") return { "volcano.sh/task-spec": name };
  if (field !== "replicatedJobs") return {};
  return { "jobset.sigs.k8s.io/replicatedjob-name": name, [jobIndexKey]: index };
}

/** A Job runs at most `completions` pods at once. A Ray worker group has bounds and hosts. */
function replicasOf(fields: Fields): number {
  const { replicas, parallelism, completions, minReplicas, maxReplicas, numOfHosts } = fields;
  const wanted = Math.max(
    countOf(replicas ?? parallelism ?? minReplicas, 1),
    countOf(minReplicas, 0),
  );
  return Math.min(wanted, countOf(completions ?? maxReplicas, wanted)) * countOf(numOfHosts, 1);
}

function isPodTemplate(value: unknown): value is Fields {
  return Array.isArray(fieldsOf(fieldsOf(value)["spec"])["containers"]);
}

/** Malformed labels are left for the pod's schema to report. */
function withLabels(template: Fields, added: Fields): Fields {
  const metadata = fieldsOf(template["metadata"]);
  const labels = metadata["labels"] ?? {};
  if (!isPlainObject(labels)) return template;
  return { ...template, metadata: { ...metadata, labels: { ...added, ...labels } } };
}

/** A number of replicas, or the default if the field is not a number. */
export function countOf(value: unknown, fallback: number): number {
  return typeof value === "number" ? Math.max(0, value) : fallback;
}

/** The objects in a field that holds one object or a list. */
export function listOf(value: unknown): readonly Fields[] {
  return [value].flat().filter(isPlainObject);
}

/** Anything but an object has no fields. */
export function fieldsOf(value: unknown): Fields {
  return isPlainObject(value) ? value : {};
}
