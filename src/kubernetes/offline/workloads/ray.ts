import * as z from "zod";
import { couplingVariables } from "../../objects/declarations/coupling.js";
import { flag, text } from "../object-schema.js";
import { patch } from "./patch.js";
import { type RayGroup, scheduleRayGroups } from "./ray-gang.js";
import { count, mapping, parseField, podTemplate } from "./spec-schema.js";
import { type Controller, labelled, type NewPod, type Workload, withVariable } from "./workload.js";

const workerGroup = z.object({
  groupName: text.optional(),
  replicas: count.default(0),
  minReplicas: count.default(0),
  maxReplicas: count.default(Infinity),
  numOfHosts: count.default(1),
  suspend: flag.optional(),
  template: podTemplate,
});

const clusterSpec = z.object({
  headGroupSpec: z.object({ template: podTemplate }),
  workerGroupSpecs: z.array(workerGroup).default([]),
  enableInTreeAutoscaling: flag.default(false),
  autoscalerOptions: z.object({ resources: mapping.optional() }).optional(),
});

type ClusterSpec = z.infer<typeof clusterSpec>;

const submitter = {
  name: "ray-job-submitter",
  resources: { requests: { cpu: "500m", memory: "200Mi" } },
};
const autoscalerResources = { requests: { cpu: "500m", memory: "512Mi" } };

const jobSpec = z.object({
  rayClusterSpec: clusterSpec.optional(),
  submissionMode: text.default("K8sJobMode"),
  submitterPodTemplate: podTemplate.default({ spec: { containers: [submitter] } }),
});

/** A RayCluster. */
export const expandRayCluster: Controller = (cluster) =>
  podsOfCluster(cluster, parseField(clusterSpec, cluster.spec));

/** The cluster of a RayService. */
export const expandRayService: Controller = (service) => {
  const spec = parseField(z.object({ rayClusterConfig: clusterSpec }), service.spec);
  return podsOfCluster(service, spec.rayClusterConfig);
};

/** The cluster of a RayJob, unless it selects an existing one, and its submitter. */
export const expandRayJob: Controller = (job) => {
  const {
    rayClusterSpec: cluster,
    submissionMode,
    submitterPodTemplate,
  } = parseField(jobSpec, job.spec);
  const submitters = submissionMode === "K8sJobMode" ? [submitterPodTemplate] : [];
  if (cluster === undefined) return submitters;
  const containers = submissionMode === "SidecarMode" ? [submitter] : [];
  const sidecar = { headGroupSpec: { template: { spec: { containers } } } };
  return podsOfCluster(job, patch(cluster, sidecar), submitters);
};

/** One run of a RayCronJob. */
export const expandRayCronJob: Controller = (cronJob) => {
  const { jobTemplate } = parseField(z.object({ jobTemplate: mapping }), cronJob.spec);
  return expandRayJob({ ...cronJob, spec: jobTemplate });
};

function podsOfCluster(
  workload: Workload,
  spec: ClusterSpec,
  submitters: readonly NewPod[] = [],
): readonly NewPod[] {
  const single = { replicas: 1, minReplicas: 1, hosts: 1 };
  const nodeGroup = (name: string, type: string, template: NewPod) => ({
    name,
    template: patch(
      template,
      labelled({
        "ray.io/cluster": workload.name,
        "ray.io/is-ray-node": "yes",
        "ray.io/node-type": type,
        "ray.io/group": name,
      }),
    ),
  });
  const resources = spec.autoscalerOptions?.resources ?? autoscalerResources;
  const containers = spec.enableInTreeAutoscaling ? [{ name: "autoscaler", resources }] : [];
  const creator = workload.kind === "RayCronJob" ? "RayJob" : workload.kind;
  const head = withVariable(
    patch(spec.headGroupSpec.template, { spec: { containers } }),
    couplingVariables.rayTags,
    `kuberay_crd=${creator}`,
  );
  const workers = spec.workerGroupSpecs
    .filter(({ suspend }) => !suspend)
    .map(
      ({ groupName, replicas, minReplicas, maxReplicas, numOfHosts, template }, i): RayGroup => ({
        ...nodeGroup(groupName ?? `group-${i}`, "worker", template),
        replicas: Math.max(minReplicas, Math.min(replicas, maxReplicas)),
        minReplicas,
        hosts: numOfHosts,
      }),
    );
  return scheduleRayGroups(workload, spec.enableInTreeAutoscaling, [
    { ...single, ...nodeGroup("headgroup", "head", head) },
    ...workers,
    ...submitters.map((pod) => ({
      ...single,
      name: "submittergroup",
      template: { ...pod, isDeferred: true },
    })),
  ]);
}
