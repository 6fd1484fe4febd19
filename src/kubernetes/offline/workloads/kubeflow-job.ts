import * as z from "zod";
import { ascending } from "../../../core/base/order.js";
import { couplingVariables } from "../../objects/declarations/coupling.js";
import { isLeader } from "../../objects/declarations/operators.js";
import { amounts, flag, text } from "../object-schema.js";
import { patch } from "./patch.js";
import { findIntendedFormat, inPodGroup, minResourcesFor, volcanoQueueKey } from "./pod-groups.js";
import { count, parseField, podTemplate } from "./spec-schema.js";
import { type Controller, labelled, type NewPod, replicate, withVariable } from "./workload.js";

const prefix = "training.kubeflow.org/";

const schedulingPolicy = z
  .object({
    minAvailable: count,
    minResources: amounts,
    queue: text,
    priorityClass: text,
  })
  .partial();

const schema = z.looseObject({
  launcherCreationPolicy: text.optional(),
  elasticPolicy: z.object({ minReplicas: count, maxReplicas: count }).partial().optional(),
  enableDynamicWorker: flag.optional(),
  runPolicy: z.object({ schedulingPolicy }).partial().optional(),
});

const replicaSpecs = z.record(
  text,
  z.object({ replicas: count.default(1), template: podTemplate }),
);

/** A PyTorchJob, MPIJob or other job of kubeflow.org, whose replica types are in `field`. */
export function expandKubeflowJob(field: string): Controller {
  return (job) => {
    const spec = parseField(schema, job.spec);
    const types = Object.entries(parseField(replicaSpecs, spec[field], `spec.${field}`));
    const variable = findVariable(job.kind, spec, types);
    const pods = types.flatMap(([type, { replicas, template: given }]) => {
      const template = variable ? withVariable(given, ...variable) : given;
      const role = type.toLowerCase();
      const isDeferred =
        role === "launcher" && spec.launcherCreationPolicy === "WaitForWorkersReady";
      return replicate(replicas, (index) =>
        patch(
          template,
          { isDeferred },
          labelled({
            [`${prefix}operator-name`]: job.kind === "MPIJob" ? "mpi-operator" : undefined,
            [`${prefix}job-name`]: job.name,
            [`${prefix}job-role`]: job.kind === "MPIJob" || role === "master" ? role : undefined,
            [`${prefix}replica-type`]: role,
            [`${prefix}replica-index`]: `${index}`,
          }),
        ),
      );
    });
    const policy = spec.runPolicy?.schedulingPolicy;
    const format = findIntendedFormat(job, pods) ?? (policy && "volcano");
    if (format === undefined) return pods;
    const {
      minAvailable: minMember = pods.length,
      queue = job.annotations[volcanoQueueKey],
      priorityClass: priorityClassName,
      minResources = minResourcesFor(launchersFirst(pods).slice(0, minMember)),
    } = policy ?? {};
    const settings = {
      volcano: { minResources, queue, priorityClassName },
      "scheduler-plugins": { minResources },
      kai: {},
    };
    return inPodGroup(job, format, { minMember, ...settings[format] }, pods);
  };
}

/** The variable by which the operator tells each pod of its peers, as far as the scheduler reads it. */
function findVariable(
  kind: string,
  { elasticPolicy: elastic, enableDynamicWorker }: z.infer<typeof schema>,
  types: readonly (readonly [type: string, { readonly replicas: number }])[],
): readonly [name: string, value: string] | undefined {
  const total = types.reduce((sum, [, { replicas }]) => sum + replicas, 0);
  const { minReplicas: least, maxReplicas: most } = elastic ?? {};
  switch (kind) {
    case "PyTorchJob":
      return [couplingVariables.torchNodes, `${least ?? most ?? total}:${most ?? least ?? total}`];
    case "XGBoostJob":
      return [couplingVariables.worldSize, `${total}`];
    case "JAXJob":
      return [couplingVariables.jaxProcesses, `${total}`];
    case "TFJob": {
      const roles = types
        .filter(([, { replicas }]) => replicas > 0)
        .map(([type]) => type.toLowerCase());
      return [
        couplingVariables.tensorFlow,
        JSON.stringify({ [enableDynamicWorker ? "sparseCluster" : "cluster"]: roles }),
      ];
    }
    default:
      return undefined;
  }
}

function launchersFirst(pods: readonly NewPod[]): readonly NewPod[] {
  return [...pods].sort(ascending(({ metadata }) => Number(!isLeader(metadata?.labels ?? {}))));
}
