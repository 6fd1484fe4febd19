import type { Texts } from "../../objects/parsing/object-meta.js";
import { InvalidObject } from "../../objects/parsing/parse-object.js";
import type { PodObject } from "../../objects/parsing/pod-object.js";
import type { Report } from "../../objects/parsing/read-amounts.js";
import type { KubernetesObject } from "../read-objects.js";
import { patch } from "./patch.js";

/** An object whose controller creates pods. */
export interface Workload {
  readonly kind: string;
  readonly name: string;
  readonly namespace: string;
  readonly labels: Texts;
  readonly annotations: Texts;
  readonly spec: unknown;
  /** The other objects of the manifest, then those of the cluster. */
  readonly known: readonly KubernetesObject[];
  /** Records an object other than a pod that the controller creates in the same namespace. */
  readonly create: (object: KubernetesObject) => void;
  readonly warn: Report;
}

/** A pod before admission. Its name and owner default to those of its workload. */
export interface NewPod extends PodObject {
  /** The name of the pod. Controllers ignore the name in the metadata of a template. */
  readonly name?: string;
  /** It is created only when earlier pods of its workload run. */
  readonly isDeferred?: boolean;
}

/** The pods that the controller of one kind creates. May throw `InvalidObject`. */
export type Controller = (workload: Workload) => readonly NewPod[];

/** A workload with more pods than this is rejected. */
export const maxPods = 10_000;

/** Thrown before a workload expands beyond `maxPods`. */
export class TooManyPods extends InvalidObject {}

/** The pods of `count` replicas. Throws `TooManyPods`. */
export function replicate(
  count: number,
  podsOf: (index: number) => NewPod | readonly NewPod[],
): readonly NewPod[] {
  const pods: NewPod[] = [];
  for (let index = 0; index < count; index++) {
    pods.push(...[podsOf(index)].flat());
    if (Math.max(count, pods.length) > maxPods) throw new TooManyPods();
  }
  return pods;
}

/** A patch that adds labels. Undefined values are left out. */
export function labelled(labels: Readonly<Record<string, string | undefined>>): object {
  return { metadata: { labels } };
}

/** A patch that adds annotations. Undefined values are left out. */
export function annotated(annotations: Readonly<Record<string, string | undefined>>): object {
  return { metadata: { annotations } };
}

/** Sets an environment variable in each container. It replaces the others, which nothing reads. */
export function withVariable(pod: NewPod, name: string, value: string): NewPod {
  const containers = (pod.spec?.containers ?? []).map((each) => ({
    ...each,
    env: [{ name, value }],
  }));
  return { ...pod, spec: { ...pod.spec, containers } };
}

/** Sets the controlling owner, which is the default application of a pod. */
export function withOwner(pod: NewPod, kind: string, name: string): NewPod {
  const ownerReferences = [{ apiVersion: "", kind, name, uid: "", controller: true }];
  return patch(pod, { metadata: { ownerReferences } });
}

/** Finds an object by name. Cluster-scoped kinds take no `namespace`. */
export function findKnown(
  known: readonly KubernetesObject[],
  kind: string,
  name: string,
  namespace?: string,
): KubernetesObject | undefined {
  return known.find(
    (each) =>
      each.kind === kind &&
      each.metadata?.name === name &&
      (namespace === undefined || namespace === (each.metadata.namespace ?? "default")),
  );
}
