// Plain objects with the fields that the MPI and Spark operators write.
import type { Json } from "../bed/api.js";
import { annotated, inQueue, labelled, object, yunikorn } from "./objects.js";
import { smallPod } from "./operator-cluster.js";

/** The garbage collector ignores an owner whose kind is not installed. */
function ownedBy(apiVersion: string, kind: string, name: string): Json {
  return {
    metadata: { ownerReferences: [{ apiVersion, kind, name, uid: name, controller: true }] },
  };
}

const mpiOwner = ownedBy("kubeflow.org/v2beta1", "MPIJob", "solve");

/** The scheduler-plugins PodGroup of the MPIJob `solve`. */
export function mpiGroup(minMember: number): Json {
  const spec = { minMember, minResources: { cpu: `${minMember}` }, scheduleTimeoutSeconds: 0 };
  return object("scheduling.x-k8s.io/v1alpha1", "PodGroup", "solve", mpiOwner, { spec });
}

/** A pod of the MPIJob `solve`: `launcher`, `worker-0`, ... */
export function mpiPod(name: string): Json {
  const labels = labelled({
    "scheduling.x-k8s.io/pod-group": "solve",
    "training.kubeflow.org/job-name": "solve",
    "training.kubeflow.org/job-role": name.replace(/-\d+$/, ""),
    "training.kubeflow.org/operator-name": "mpi-operator",
  });
  return smallPod(`solve-${name}`, labels, inQueue("lab"), mpiOwner);
}

/** The pods of a SparkApplication. Its driver creates the executors once it runs. */
export interface SparkObjects {
  readonly submitted: readonly Json[];
  readonly executors: readonly Json[];
}

/** A SparkApplication with one core for each pod, by its `batchScheduler`. */
export function spark(name: string, executors: number, mode: "volcano" | "yunikorn"): SparkObjects {
  const owner = ownedBy("sparkoperator.k8s.io/v1beta2", "SparkApplication", name);
  const taskGroups = [
    { name: "spark-driver", minMember: 1, minResource: { cpu: "1" } },
    { name: "spark-executor", minMember: executors, minResource: { cpu: "1" } },
  ];
  const membership = (role: string): Json =>
    mode === "volcano"
      ? annotated({ "scheduling.k8s.io/group-name": `spark-${name}-pg` })
      : annotated({
          [`${yunikorn}/task-group-name`]: `spark-${role}`,
          ...(role === "driver" && { [`${yunikorn}/task-groups`]: JSON.stringify(taskGroups) }),
        });
  const member = (suffix: string, role: string): Json =>
    smallPod(
      `${name}-${suffix}`,
      labelled({ "spark-role": role, "spark-app-selector": `spark-${name}` }),
      inQueue("lab"),
      membership(role),
      owner,
      { spec: { schedulerName: mode } },
    );
  const group = object("scheduling.volcano.sh/v1beta1", "PodGroup", `spark-${name}-pg`, owner, {
    spec: { minMember: 1, minResources: { cpu: `${executors + 1}` } },
  });
  return {
    submitted: [...(mode === "volcano" ? [group] : []), member("driver", "driver")],
    executors: Array.from({ length: executors }, (_, i) => member(`exec-${i + 1}`, "executor")),
  };
}
