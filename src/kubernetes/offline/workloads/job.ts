import * as z from "zod";
import { patch } from "./patch.js";
import { findIntendedFormat, inNativeGroup, inPodGroup, nativeScheduling } from "./pod-groups.js";
import { count, countText, parseField, podTemplate, templateMetadata } from "./spec-schema.js";
import {
  type Controller,
  labelled,
  type NewPod,
  replicate,
  type Workload,
  withOwner,
} from "./workload.js";

const jobSpec = z.object({
  parallelism: count.default(1),
  completions: count.optional(),
  completionMode: z.enum(["Indexed", "NonIndexed"]).optional(),
  activeDeadlineSeconds: count.optional(),
  scheduling: nativeScheduling.optional(),
  template: podTemplate,
});

/** The template of a Job in a CronJob or JobSet. */
export const jobTemplate = z.object({ metadata: templateMetadata, spec: jobSpec });

/** The pods that a Job runs at once. */
export function podsOfJob(job: Workload, spec: z.infer<typeof jobSpec>): readonly NewPod[] {
  const { parallelism, completions = parallelism, completionMode, scheduling, template } = spec;
  const pods = replicate(Math.min(parallelism, completions), (index) =>
    patch(
      template,
      labelled({
        "job-name": job.name,
        "batch.kubernetes.io/job-name": job.name,
        "batch.kubernetes.io/controller-uid": job.name,
        "batch.kubernetes.io/job-completion-index":
          completionMode === "Indexed" ? `${index}` : undefined,
      }),
    ),
  );
  if (scheduling === undefined) return pods;
  return inNativeGroup(job, { schedulingPolicy: { basic: {} }, ...scheduling }, pods);
}

/** A Job of the API group `batch`. */
export const expandJob: Controller = (job) => {
  const pods = podsOfJob(job, parseField(jobSpec, job.spec));
  if (findIntendedFormat(job, pods) !== "kai") return pods;
  const key = "kai.scheduler/batch-min-member";
  const minMember = parseField(countText.default(1), job.annotations[key], key);
  return inPodGroup(job, "kai", { minMember }, pods);
};

/** One run of a CronJob. */
export const expandCronJob: Controller = (cronJob) => {
  const { metadata, spec } = parseField(z.object({ jobTemplate }), cronJob.spec).jobTemplate;
  const { name } = cronJob;
  cronJob.create(patch({ kind: "Job" }, { metadata: { ...metadata, name }, spec }));
  const pods = expandJob(patch({ ...cronJob, spec }, metadata, { name }));
  return pods.map((pod) => withOwner(pod, "Job", name));
};
