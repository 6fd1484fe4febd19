import type { KubernetesObject } from "../read-objects.js";
import { expandDeployment, expandStatefulSet } from "./apps.js";
import { expandCronJob, expandJob } from "./job.js";
import { expandJobSet } from "./job-set.js";
import { expandKubeflowJob } from "./kubeflow-job.js";
import { expandLeaderWorkerSet } from "./leader-worker-set.js";
import { expandRayCluster, expandRayCronJob, expandRayJob, expandRayService } from "./ray.js";
import { expandScheduledSparkApplication, expandSparkApplication } from "./spark.js";
import { expandTrainJob } from "./train-job.js";
import { expandVolcanoJob } from "./volcano-job.js";
import type { Controller } from "./workload.js";

const controllers: readonly (readonly [group: string, kind: string, Controller])[] = [
  ["", "ReplicationController", expandDeployment],
  ["apps", "Deployment", expandDeployment],
  ["apps", "ReplicaSet", expandDeployment],
  ["apps", "StatefulSet", expandStatefulSet],
  ["batch", "Job", expandJob],
  ["batch", "CronJob", expandCronJob],
  ["batch.volcano.sh", "Job", expandVolcanoJob],
  ["jobset.x-k8s.io", "JobSet", expandJobSet],
  ["kubeflow.org", "JAXJob", expandKubeflowJob("jaxReplicaSpecs")],
  ["kubeflow.org", "MPIJob", expandKubeflowJob("mpiReplicaSpecs")],
  ["kubeflow.org", "PaddleJob", expandKubeflowJob("paddleReplicaSpecs")],
  ["kubeflow.org", "PyTorchJob", expandKubeflowJob("pytorchReplicaSpecs")],
  ["kubeflow.org", "TFJob", expandKubeflowJob("tfReplicaSpecs")],
  ["kubeflow.org", "XGBoostJob", expandKubeflowJob("xgbReplicaSpecs")],
  ["leaderworkerset.x-k8s.io", "LeaderWorkerSet", expandLeaderWorkerSet],
  ["ray.io", "RayCluster", expandRayCluster],
  ["ray.io", "RayCronJob", expandRayCronJob],
  ["ray.io", "RayJob", expandRayJob],
  ["ray.io", "RayService", expandRayService],
  ["sparkoperator.k8s.io", "ScheduledSparkApplication", expandScheduledSparkApplication],
  ["sparkoperator.k8s.io", "SparkApplication", expandSparkApplication],
  ["trainer.kubeflow.org", "TrainJob", expandTrainJob],
];

/** The kinds that contain pod templates, but create no pods. */
const definitions = [
  "ClusterTrainingRuntime",
  "TrainingRuntime",
  "CustomResourceDefinition",
  "Workload",
];

/** Whether an object is a pod or creates pods. */
export function isWork(object: KubernetesObject): boolean {
  const { kind, spec } = object;
  if (kind === "Pod" || findController(object) !== undefined) return true;
  return !definitions.includes(kind) && JSON.stringify(spec ?? {}).includes('"containers":');
}

/** The controller of an object. Without an API group, the kind alone decides. */
export function findController({ apiVersion, kind }: KubernetesObject): Controller | undefined {
  const [group, version] = String(apiVersion).split("/");
  return controllers.find(
    (each) => each[1] === kind && (version === undefined || each[0] === group),
  )?.[2];
}
