import { firstAnswer } from "../../constraints/first-answer.js";
import { findPodFault } from "../../constraints/index.js";
import { type Fields, fieldsOf, maxPods, podTemplatesOf } from "./pod-templates.js";
import { type KubernetesObject, type ObjectsRead, readItems } from "./read-objects.js";

/** What the API server and its controllers would add to a manifest. */
export interface PodDefaults {
  /** Replaces the scheduler name in the manifest. */
  readonly schedulerName: string;
  /** An RFC 3339 timestamp. */
  readonly createdAt: string;
  /** The values of priority classes, by name. */
  readonly priorities: ReadonlyMap<string, number>;
}

/**
 * The pods that a workload would create: one for each replica of each pod template, at any depth.
 * This covers Jobs and Deployments as well as the jobs of training operators.
 */
export function expandWorkload(object: KubernetesObject, defaults: PodDefaults): ObjectsRead {
  const { kind, metadata = {}, spec } = object;
  const { name = nameFor(object), namespace = "default" } = metadata;
  const refuse = (reason: string) => ({ ok: false, message: `${kind} ${name} ${reason}` }) as const;
  if (kind === "DaemonSet") return refuse("cannot be submitted here: it has one pod per node");
  const templates = kind === "Pod" ? [{ metadata, spec }] : podTemplatesOf(object, name);
  if (templates.length === 0) return refuse("makes no pods");
  if (templates.length > maxPods) return refuse(`makes more than ${maxPods} pods`);
  const owner = { apiVersion: "", kind, name, uid: "", controller: true };
  const pods = templates.map((template, i) => ({
    kind: "Pod",
    metadata: {
      ...fieldsOf(template["metadata"]),
      namespace,
      name: kind === "Pod" ? name : `${name}-${i}`,
      creationTimestamp: defaults.createdAt,
      ...(kind !== "Pod" && { ownerReferences: [owner] }),
    },
    spec: completeSpec(fieldsOf(template["spec"]), defaults),
  }));
  const fault = findConstraintFault(pods.map((pod) => pod.spec));
  return fault === undefined
    ? readItems(pods)
    : refuse(`has a spec.${fault} that the API server would reject`);
}

/** The path of the first invalid constraint, if any. */
function findConstraintFault(specs: readonly Fields[]): string | undefined {
  return firstAnswer(specs, (spec) => {
    const { nodeSelector, affinity, tolerations, topologySpreadConstraints } = spec;
    const constraints = { nodeSelector, affinity, tolerations, topologySpreadConstraints };
    return findPodFault({ constraints })?.replace(/^constraints\./, "");
  });
}

function completeSpec(spec: Fields, { schedulerName, priorities }: PodDefaults): Fields {
  const { priorityClassName: name } = spec;
  const priority = typeof name === "string" ? priorities.get(name) : undefined;
  return {
    ...spec,
    schedulerName,
    ...(priority !== undefined && { priority }),
    containers: withRequests(spec["containers"]),
    initContainers: withRequests(spec["initContainers"]),
  };
}

/** Requests default to limits. */
function withRequests(containers: unknown): unknown {
  if (!Array.isArray(containers)) return containers;
  return containers.map((container: unknown) => {
    const { resources, ...others } = fieldsOf(container);
    const { limits, requests } = fieldsOf(resources);
    return { ...others, resources: { requests: { ...fieldsOf(limits), ...fieldsOf(requests) } } };
  });
}

/** A name for an object that has only a `generateName`. */
function nameFor({ kind, metadata }: KubernetesObject): string {
  return metadata?.generateName?.replace(/-$/, "") || `new-${kind.toLowerCase()}`;
}
