import * as z from "zod";
import { InvalidObject } from "../../objects/parsing/parse-object.js";
import { amounts, flag, labels, text } from "../object-schema.js";
import { expandJobSet, jobSetSpec } from "./job-set.js";
import { patch } from "./patch.js";
import { inPodGroup, minResourcesFor, volcanoQueueKey } from "./pod-groups.js";
import { count, mapping, parseField, templateMetadata } from "./spec-schema.js";
import { type Controller, findKnown, type Workload } from "./workload.js";

const overrides = z
  .array(z.looseObject({ targetJobs: z.array(z.object({ name: text })) }))
  .default([]);

const jobSchema = z.object({
  runtimeRef: z.object({ name: text, kind: text.default("ClusterTrainingRuntime") }),
  trainer: z
    .object({
      numNodes: count,
      resourcesPerNode: z.object({ requests: amounts, limits: amounts }).partial(),
      resourceClaimsPerNode: z.array(mapping),
    })
    .partial()
    .default({}),
  runtimePatches: z.array(z.object({ trainingRuntimeSpec: mapping.optional() })).default([]),
  // Earlier versions of Kubeflow Trainer have these instead of runtimePatches.
  annotations: labels.optional(),
  podSpecOverrides: overrides,
  podTemplateOverrides: overrides,
});

const runtimeSchema = z.object({
  mlPolicy: z
    .object({ numNodes: count, mpi: z.object({ runLauncherAsNode: flag.optional() }) })
    .partial()
    .default({}),
  podGroupPolicy: z.object({ coscheduling: mapping, volcano: mapping }).partial().default({}),
  scheduling: jobSetSpec.shape.scheduling,
  template: z.object({ metadata: templateMetadata, spec: jobSetSpec }),
});

type JobSpec = z.infer<typeof jobSchema>;
type Runtime = z.infer<typeof runtimeSchema>;
type ReplicatedJob = Runtime["template"]["spec"]["replicatedJobs"][number];

/** A TrainJob of Kubeflow Trainer: the JobSet of its runtime, with the job's overrides. */
export const expandTrainJob: Controller = (job) => {
  const spec = parseField(jobSchema, job.spec);
  const { template, mlPolicy, podGroupPolicy, scheduling } = getRuntime(job, spec);
  const replicatedJobs = template.spec.replicatedJobs.map((each) =>
    withTrainer(withOverrides(each, spec), spec.trainer, mlPolicy),
  );
  const annotations = { ...template.metadata.annotations, ...spec.annotations };
  const pods = expandJobSet({
    ...job,
    annotations,
    spec: patch({ ...template.spec, replicatedJobs }, { scheduling }),
  });
  const { coscheduling, volcano } = podGroupPolicy;
  const size = { minMember: pods.length, minResources: minResourcesFor(pods) };
  if (coscheduling) return inPodGroup(job, "scheduler-plugins", { ...coscheduling, ...size }, pods);
  const queue = annotations[volcanoQueueKey];
  return volcano ? inPodGroup(job, "volcano", { ...volcano, ...size, queue }, pods) : pods;
};

function getRuntime(
  { known, namespace }: Workload,
  { runtimeRef, runtimePatches }: JobSpec,
): Runtime {
  const { kind, name } = runtimeRef;
  const runtime = findKnown(known, kind, name, kind === "TrainingRuntime" ? namespace : undefined);
  if (runtime === undefined) {
    const command = `kubectl get ${kind.toLowerCase()} ${name} -o yaml`;
    throw new InvalidObject(
      `its runtime is missing; add the output of "${command}" to the file, after a line "---"`,
    );
  }
  const patched = patch(
    runtime.spec ?? {},
    ...runtimePatches.map((each) => each.trainingRuntimeSpec),
  );
  return parseField(runtimeSchema, patched, `${kind} ${name}: spec`);
}

function withOverrides(
  job: ReplicatedJob,
  { podSpecOverrides, podTemplateOverrides }: JobSpec,
): ReplicatedJob {
  const all = [
    ...podSpecOverrides.map(({ targetJobs, ...spec }) => ({ targetJobs, spec })),
    ...podTemplateOverrides,
  ];
  const patches = all.flatMap(({ targetJobs, ...template }) =>
    targetJobs.some(({ name }) => name === job.name) ? { template: { spec: { template } } } : [],
  );
  return patch(job, ...patches);
}

/**
 * Applies the TrainJob's number of nodes and their resources to one replicated Job. With MPI, the
 * trainer step is the launcher, and the Job named `node` has the workers.
 */
function withTrainer(
  job: ReplicatedJob,
  {
    numNodes,
    resourcesPerNode: resources,
    resourceClaimsPerNode: resourceClaims,
  }: JobSpec["trainer"],
  { mpi, numNodes: defaultNodes }: Runtime["mlPolicy"],
): ReplicatedJob {
  const isTrainer =
    job.template.metadata.labels["trainer.kubeflow.org/trainjob-ancestor-step"] === "trainer";
  const isWorker = mpi ? job.name === "node" : isTrainer;
  const launcherIsNode = mpi?.runLauncherAsNode === true;
  const workers = numNodes !== undefined && launcherIsNode ? Math.max(1, numNodes - 1) : numNodes;
  const total = (isWorker ? workers : undefined) ?? (isTrainer ? defaultNodes : undefined);
  const parallelism = total && Math.ceil(total / Math.max(1, job.replicas));
  const isNode = isWorker || (isTrainer && launcherIsNode);
  const template = isNode
    ? { spec: { containers: [{ name: "node", resources }], resourceClaims } }
    : undefined;
  return patch(job, { template: { spec: { parallelism, completions: parallelism, template } } });
}
