import { firstAnswer } from "../../constraints/first-answer.js";
import { findPodFault } from "../../constraints/index.js";
import { isPlainObject } from "../../protocol/plain-object.js";
import { type KubernetesObject, type ObjectsRead, readItems } from "./read-objects.js";

type Fields = Readonly<Record<string, unknown>>;

/** What the API server and its controllers would add to a manifest. */
export interface PodDefaults {
  /** Who is asked for a node, whomever the manifest names. */
  readonly schedulerName: string;
  /** An instant in RFC 3339. */
  readonly createdAt: string;
  /** The values of priority classes, by name. */
  readonly priorities: ReadonlyMap<string, number>;
}

/** No manifest is taken that makes more pods at once. */
const maxPods = 10_000;

/**
 * The pods that would be made at once for an object that is not there yet: itself, or one for each
 * replica of every pod template in it, at whatever depth. So it knows Jobs and Deployments as well
 * as the jobs of training operators.
 */
export function expandWorkload(object: KubernetesObject, defaults: PodDefaults): ObjectsRead {
  const { kind, metadata = {}, spec } = object;
  const { name = nameFor(object), namespace = "default" } = metadata;
  const refuse = (reason: string) => ({ ok: false, message: `${kind} ${name} ${reason}` }) as const;
  if (kind === "DaemonSet") return refuse("runs on every node, whatever the queues say");
  const templates = kind === "Pod" ? [{ metadata, spec }] : templatesIn(fieldsOf(spec), 1);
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
    : refuse(`has a spec.${fault} that the API server would not take`);
}

/** Where the constraints of a pod have another form than they should; undefined: nowhere. */
function findConstraintFault(specs: readonly Fields[]): string | undefined {
  return firstAnswer(specs, (spec) => {
    const { nodeSelector, affinity, tolerations, topologySpreadConstraints } = spec;
    const constraints = { nodeSelector, affinity, tolerations, topologySpreadConstraints };
    return findPodFault({ constraints })?.replace(/^constraints\./, "");
  });
}

/** A template for each pod; more than `mostPods` are not told apart. */
function templatesIn(value: Fields, times: number): readonly Fields[] {
  const count = Math.min(times * replicasOf(value), maxPods + 1);
  const { template, ...others } = value;
  if (isPlainObject(template) && Array.isArray(fieldsOf(template["spec"])["containers"])) {
    return Array.from({ length: count }, () => template);
  }
  return Object.values({ template, ...others }).flatMap((below) => {
    const each: readonly unknown[] = Array.isArray(below) ? below : [below];
    return each.filter(isPlainObject).flatMap((fields) => templatesIn(fields, count));
  });
}

/** A Job runs no more pods at once than it wants to see completed. */
function replicasOf({ replicas, parallelism, completions }: Fields): number {
  const most = typeof completions === "number" ? completions : Number.POSITIVE_INFINITY;
  const wanted = replicas ?? parallelism;
  return typeof wanted === "number" ? Math.max(0, Math.min(wanted, most)) : 1;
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

/** Whoever names a limit alone asks for as much. */
function withRequests(containers: unknown): unknown {
  if (!Array.isArray(containers)) return containers;
  return containers.map((container: unknown) => {
    const { resources, ...others } = fieldsOf(container);
    const { limits, requests } = fieldsOf(resources);
    return { ...others, resources: { requests: { ...fieldsOf(limits), ...fieldsOf(requests) } } };
  });
}

/** Of an object that gets its name from the API server. */
function nameFor({ kind, metadata }: KubernetesObject): string {
  return metadata?.generateName?.replace(/-$/, "") || `new-${kind.toLowerCase()}`;
}

function fieldsOf(value: unknown): Fields {
  return isPlainObject(value) ? value : {};
}
