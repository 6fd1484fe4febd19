import { hashOf } from "../../../core/base/hash.js";
import type { Gang, TaskGroup } from "../declarations/gang.js";
import { writeGang } from "../declarations/write-gang.js";
import { fieldKeys } from "../parsing/field-keys.js";
import type { Texts } from "../parsing/object-meta.js";
import { pausePodSpec } from "./pause-pod.js";
import type { PodFacts } from "./read-pod.js";

/**
 * The manifest of a placeholder pod. It repeats the gang declaration for recovery.
 *
 * @param first  the oldest pod of the application, which becomes its owner
 * @param name  from `placeholderName`
 * @param nodeName  null: the pod is created pending
 */
export function placeholderPod(
  first: PodFacts,
  gang: Gang,
  group: TaskGroup,
  name: string,
  nodeName: string | null,
  placeholderImage?: string,
) {
  const { schedulerName } = first;
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      namespace: first.namespace,
      name,
      labels: withoutNames(group.labels),
      annotations: { ...group.annotations, ...writeGang(gang), ...writeMember(first, group) },
      ownerReferences: [
        { apiVersion: "v1", kind: "Pod", name: first.name, uid: first.uid, controller: false },
      ],
    },
    spec: {
      ...(nodeName !== null && { nodeName }),
      ...pausePodSpec(group, group.minResource, { schedulerName, placeholderImage }),
      ...(first.priorityClassName !== null && { priorityClassName: first.priorityClassName }),
      ...(first.imagePullSecrets && { imagePullSecrets: first.imagePullSecrets }),
    },
  };
}

/**
 * The name of a placeholder: unique in its namespace, valid there, and the same after a restart.
 *
 * @param number  from 0 on
 */
export function placeholderName(first: PodFacts, group: TaskGroup, number: number): string {
  const hash = hashOf(JSON.stringify([first.uid, first.applicationID, group.name])) >>> 0;
  const parts = [slugOf(first.name), slugOf(group.name), hash.toString(36), `${number}`];
  return parts.filter((part) => part !== "").join("-");
}

function slugOf(name: string): string {
  const words = name.toLowerCase().split(/[^a-z0-9]+/);
  return words.join("-").slice(0, 20).replace(/^-|-$/g, "");
}

/**
 * Returns the annotations that put a placeholder pod in its application and task group. They are
 * not labels, because an application ID need not be a valid label value.
 */
function writeMember(first: PodFacts, group: TaskGroup): Texts {
  return {
    [fieldKeys.application]: first.applicationID,
    ...(first.queueName !== null && { [fieldKeys.queue]: first.queueName }),
    [fieldKeys.user]: JSON.stringify(first.ugi),
    [fieldKeys.taskGroup]: group.name,
    [fieldKeys.placeholder]: "true",
  };
}

/** Drops the labels that would override a placeholder pod's application and queue. */
function withoutNames(labels: Texts): Texts {
  const names: readonly string[] = [fieldKeys.application, fieldKeys.queue, fieldKeys.olderQueue];
  return Object.fromEntries(Object.entries(labels).filter(([label]) => !names.includes(label)));
}
