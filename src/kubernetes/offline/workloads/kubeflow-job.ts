import * as z from "zod";
import { ascending } from "../../../core/base/order.js";
import { isLeader } from "../../objects/declarations/operators.js";
import { amounts, text } from "../object-schema.js";
import { patch } from "./patch.js";
import { findIntendedFormat, inPodGroup, minResourcesFor, volcanoQueueKey } from "./pod-groups.js";
import { count, parseField, podTemplate } from "./spec-schema.js";
import { type Controller, labelled, type NewPod, replicate } from "./workload.js";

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
    const pods = types.flatMap(([type, { replicas, template }]) => {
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

function launchersFirst(pods: readonly NewPod[]): readonly NewPod[] {
  return [...pods].sort(ascending(({ metadata }) => Number(!isLeader(metadata?.labels ?? {}))));
}
