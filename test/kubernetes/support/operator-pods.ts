import type { Json } from "../bed/api.js";
import { ObjectCluster } from "./object-cluster.js";
import { annotated, gpu, labelled, merge, nodes, object, pod, rack } from "./objects.js";

// Pods and PodGroups of the shape that each operator writes. Each pod needs a whole node.

export const clusterOf = (names: string, objects: readonly Json[] = [], settings = {}) =>
  new ObjectCluster([...nodes(names), ...objects], settings).wait(3000);

export const ownedBy = (kind: string, name: string): Json => ({
  metadata: { ownerReferences: [{ apiVersion: "v1", kind, name, uid: name, controller: true }] },
});
export const inPhase = (phase: string): Json => ({ status: { phase } });
export const inGroup = (name: string): Json => annotated({ "scheduling.k8s.io/group-name": name });

/** A Volcano PodGroup, whose `minResources` are a number of whole nodes. */
export function group(name: string, minMember: number, size?: number, ...more: Json[]): Json {
  const minResources = size && { cpu: `${size}`, [gpu]: `${8 * size}` };
  return object(
    "scheduling.volcano.sh/v1beta1",
    "PodGroup",
    name,
    { spec: { minMember, minResources } },
    ...more,
  );
}

export const job = (name: string, parallelism: number, ...more: Json[]): Json =>
  object("batch/v1", "Job", name, { spec: { parallelism } }, ...more);

/** The pods with one value of a label get a rack of their own. */
function exclusive(key: string, value: string): Json {
  const term = (...matchExpressions: Json[]) => ({
    requiredDuringSchedulingIgnoredDuringExecution: [
      { labelSelector: { matchExpressions }, topologyKey: rack },
    ],
  });
  const values = [value];
  const podAffinity = term({ key, operator: "In", values });
  const podAntiAffinity = term({ key, operator: "Exists" }, { key, operator: "NotIn", values });
  return { spec: { affinity: { podAffinity, podAntiAffinity } } };
}

export const inRackOf = (node: string): Json => ({ spec: { nodeSelector: { [rack]: node[0] } } });

const lws = "leaderworkerset.sigs.k8s.io/";

/** Index 0 is the leader of a LeaderWorkerSet's group. */
export function lwsPod(name: string, index: number, size: number, ...more: Json[]): Json {
  return pod(
    `${name}-${index}`,
    inGroup(name),
    ownedBy("StatefulSet", index === 0 ? "leaders" : name),
    labelled({ [`${lws}group-key`]: name, [`${lws}worker-index`]: `${index}` }),
    annotated({ [`${lws}size`]: `${size}` }),
    ...more,
  );
}

export const exclusiveGroup = (name: string): Json =>
  merge(exclusive(`${lws}group-key`, name), annotated({ [`${lws}exclusive-topology`]: rack }));

const jobSet = "jobset.sigs.k8s.io/";

/** A pod of a JobSet that has two Jobs. */
export function jobSetPod(name: string, jobName: string, ...more: Json[]): Json {
  const labels = {
    [`${jobSet}jobset-name`]: "set",
    [`${jobSet}job-key`]: jobName,
    [`${jobSet}global-replicas`]: "2",
  };
  return pod(name, ownedBy("Job", jobName), labelled(labels), ...more);
}

export const exclusiveJob = (name: string): Json =>
  merge(
    exclusive(`${jobSet}job-key`, name),
    annotated({ [`alpha.${jobSet}exclusive-topology`]: rack }),
  );

export function mpiPod(name: string, role: "launcher" | "worker"): Json {
  const prefix = "training.kubeflow.org/";
  const labels = {
    [`${prefix}operator-name`]: "mpi-operator",
    [`${prefix}job-name`]: "mpi",
    [`${prefix}job-role`]: role,
  };
  const owner = role === "launcher" ? ownedBy("Job", "mpi-launcher") : ownedBy("MPIJob", "mpi");
  return pod(name, inGroup("mpi"), labelled(labels), owner);
}

export function rayPod(name: string, ...more: Json[]): Json {
  const type = name.includes("head") ? "head" : "worker";
  const labels = { "ray.io/cluster": "ray", "ray.io/node-type": type };
  return pod(name, ownedBy("RayCluster", "ray"), labelled(labels), ...more);
}

/** How many pods whose names start with a prefix are bound. */
export const bound = (cluster: ObjectCluster, prefix: string): number =>
  cluster.nodesOf(prefix).match(/\w+/g)?.length ?? 0;
