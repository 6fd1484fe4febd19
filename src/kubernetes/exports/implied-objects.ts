import { isPlainObject } from "../../protocol/plain-object.js";
import { findText } from "../mapping/object-meta.js";
import { readPod } from "../mapping/read-pod.js";
import { countOf, type Fields, fieldsOf, listOf } from "./pod-templates.js";
import type { KubernetesObject } from "./read-objects.js";

/**
 * Adds what Kubernetes would add for storage: the claims of ephemeral volumes, and the default
 * StorageClass on claims that name none.
 *
 * @param existing  the storage objects that the cluster already has
 */
export function withClaims(
  objects: readonly KubernetesObject[],
  existing: readonly KubernetesObject[],
): readonly KubernetesObject[] {
  const storageClassName = [...objects, ...existing].find(
    ({ kind, metadata }) =>
      kind === "StorageClass" &&
      findText(metadata?.annotations, "storageclass.kubernetes.io/is-default-class") === "true",
  )?.metadata?.name;
  // An exported claim comes later, and so replaces the implied one.
  return [...objects.flatMap(ephemeralClaimsOf), ...objects].map((object) =>
    object.kind === "PersistentVolumeClaim"
      ? { ...object, spec: { ...{ storageClassName }, ...object.spec } }
      : object,
  );
}

function ephemeralClaimsOf({
  kind,
  metadata = {},
  spec,
}: KubernetesObject): readonly KubernetesObject[] {
  if (kind !== "Pod" || spec?.nodeName) return [];
  const { namespace = "default", name = "", uid = "" } = metadata;
  const ownerReferences = [{ apiVersion: "v1", kind, name, uid, controller: true }];
  return (spec?.volumes ?? [])
    .filter(({ ephemeral }) => ephemeral)
    .map((volume) => ({
      kind: "PersistentVolumeClaim",
      metadata: { namespace, name: `${name}-${volume.name}`, ownerReferences },
      spec: volume.ephemeral?.volumeClaimTemplate?.spec ?? {},
    }));
}

/** Adds the PodGroup that the controller of a Volcano, Kubeflow or Ray workload would create. */
export function withPodGroup(
  workload: KubernetesObject,
  pods: readonly KubernetesObject[],
): readonly KubernetesObject[] {
  const policy = gangPolicyOf(workload);
  if (!isPlainObject(policy) || pods.some((pod) => readPod(pod).taskGroupName !== null))
    return pods;
  const {
    minAvailable: minMember = pods.length,
    minTaskMember,
    queue,
    networkTopology,
    priorityClass,
    priorityClassName = priorityClass,
  } = policy;
  const name = pods[0]?.metadata?.ownerReferences?.[0]?.name ?? "";
  const groupSpec: object = { minMember, minTaskMember, queue, networkTopology, priorityClassName };
  return [
    {
      apiVersion: "scheduling.volcano.sh/v1beta1",
      kind: "PodGroup",
      metadata: { ...workload.metadata, name },
      spec: groupSpec,
    },
    ...pods.map(({ metadata, ...pod }) => ({
      ...pod,
      metadata: {
        ...metadata,
        annotations: { ...metadata?.annotations, "scheduling.k8s.io/group-name": name },
      },
    })),
  ];
}

/** The gang settings of a workload, with the field names of a Volcano Job. */
function gangPolicyOf({ apiVersion, kind, metadata, spec: given }: KubernetesObject): unknown {
  const spec = fieldsOf(given);
  if (String(apiVersion).startsWith("batch.volcano.sh/")) return volcanoPolicyOf(spec);
  if (kind.startsWith("Ray")) return rayPolicyOf(spec, fieldsOf(metadata?.labels));
  return fieldsOf(spec["runPolicy"])["schedulingPolicy"];
}

function volcanoPolicyOf(spec: Fields): Fields {
  const tasks = listOf(spec["tasks"]).map(
    ({ name, minAvailable, replicas }) => [name, countOf(minAvailable ?? replicas, 1)] as const,
  );
  const total = tasks.reduce((sum, [, count]) => sum + count, 0);
  const minAvailable = spec["minAvailable"] || total;
  // Volcano checks the minimum of each task only if the job's minimum covers them all.
  const checked = countOf(minAvailable, 0) < total ? [] : tasks.filter(([name]) => name);
  return { ...spec, minAvailable, minTaskMember: Object.fromEntries(checked) };
}

/** KubeRay's minimum is the head and `minReplicas`; for Volcano without autoscaling, all pods. */
function rayPolicyOf(spec: Fields, labels: Fields): Fields | undefined {
  const queue = labels["volcano.sh/queue-name"];
  const isVolcano = queue !== undefined || labels["ray.io/scheduler-name"] === "volcano";
  if (!isVolcano && labels["ray.io/gang-scheduling-enabled"] === undefined) return undefined;
  const cluster = fieldsOf(spec["rayClusterSpec"] ?? spec["rayClusterConfig"] ?? spec);
  if (isVolcano && !cluster["enableInTreeAutoscaling"]) return { queue };
  const minAvailable = listOf(cluster["workerGroupSpecs"]).reduce(
    (sum, { minReplicas, numOfHosts }) => sum + countOf(minReplicas, 0) * countOf(numOfHosts, 1),
    1,
  );
  return { queue, minAvailable };
}
