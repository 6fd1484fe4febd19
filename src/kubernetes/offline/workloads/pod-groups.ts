import * as z from "zod";
import { noResources, plus } from "../../../core/model/resources/resources.js";
import { writeAmounts } from "../../objects/declarations/write-gang.js";
import { fieldKeys } from "../../objects/parsing/field-keys.js";
import type { Quantities } from "../../objects/parsing/pod-object.js";
import { withDefaultRequests } from "../../objects/pods/default-requests.js";
import { podResourcesOf } from "../../objects/pods/pod-resources.js";
import { readPod } from "../../objects/pods/read-pod.js";
import { patch } from "./patch.js";
import { mapping, size } from "./spec-schema.js";
import { annotated, labelled, type NewPod, type Workload } from "./workload.js";

/** The annotation that names a Volcano queue. */
export const volcanoQueueKey = "scheduling.volcano.sh/queue-name";
const kaiQueueKey = "kai.scheduler/queue";
const formats = {
  native: {
    apiVersion: "scheduling.k8s.io/v1beta1",
    join: (podGroupName: string) => ({ spec: { schedulingGroup: { podGroupName } } }),
  },
  volcano: {
    apiVersion: "scheduling.volcano.sh/v1beta1",
    join: (name: string) => annotated({ "scheduling.k8s.io/group-name": name }),
  },
  "scheduler-plugins": {
    apiVersion: "scheduling.x-k8s.io/v1alpha1",
    join: (name: string) => labelled({ "scheduling.x-k8s.io/pod-group": name }),
  },
  kai: {
    apiVersion: "scheduling.run.ai/v2alpha2",
    join: (name: string) => annotated({ "pod-group-name": name }),
  },
};

type Format = keyof typeof formats;

/** The names under which kubectl lists the PodGroups of these formats. */
export function podGroupResources(wanted: readonly string[]): readonly string[] {
  return Object.entries(formats).flatMap(([format, { apiVersion }]) =>
    wanted.includes(format) ? `podgroups.${apiVersion.split("/")[0]}` : [],
  );
}

/** Creates a PodGroup named after the workload, unless the pods already declare a gang. */
export function inPodGroup(
  { name, labels, annotations, create }: Workload,
  format: Format,
  spec: object,
  pods: readonly NewPod[],
): readonly NewPod[] {
  if (pods.some((pod) => readPod(pod).taskGroupName !== null)) return pods;
  const { apiVersion, join } = formats[format];
  const queue = format === "kai" ? labels[kaiQueueKey] : undefined;
  const metadata = { name, labels, annotations };
  create({ apiVersion, kind: "PodGroup", metadata, spec: patch(spec, { queue }) });
  return pods.map((pod) => patch(pod, join(name)));
}

/**
 * The `minResources` that an operator computes for the pods of its minimum. They matter only if
 * some of these are created later.
 */
export function minResourcesFor(pods: readonly NewPod[]): Quantities | undefined {
  if (!pods.some(({ isDeferred }) => isDeferred)) return undefined;
  // Invalid quantities are reported for the pods.
  const sizes = pods.map((pod) => podResourcesOf(withDefaultRequests(pod), () => {}));
  return writeAmounts(sizes.reduce(plus, noResources));
}

/**
 * The gang scheduler that a manifest was written for. Most operators take it from their own
 * configuration, which a manifest does not show.
 */
export function findIntendedFormat(
  { labels, annotations }: Workload,
  pods: readonly NewPod[],
): Exclude<Format, "native"> | undefined {
  const names = new Set(pods.map(({ spec }) => spec?.schedulerName));
  if (names.has("kai-scheduler") || labels[kaiQueueKey]) return "kai";
  if (names.has("volcano") || annotations[volcanoQueueKey]) return "volcano";
  return names.has("scheduler-plugins-scheduler") ? "scheduler-plugins" : undefined;
}

/** The fields of a native PodGroup that workloads embed under `scheduling`. */
export const nativeScheduling = z.looseObject({
  schedulingPolicy: z
    .object({ basic: mapping, gang: z.object({ minCount: size.optional() }) })
    .partial()
    .optional(),
});

/** Creates a native PodGroup. By default it is a gang of all the pods. */
export function inNativeGroup(
  workload: Workload,
  { schedulingPolicy: policy = { gang: {} }, ...spec }: z.infer<typeof nativeScheduling>,
  pods: readonly NewPod[],
): readonly NewPod[] {
  const gang = policy.gang && { minCount: policy.gang.minCount ?? pods.length };
  return inPodGroup(workload, "native", { ...spec, schedulingPolicy: { ...policy, gang } }, pods);
}

/** A YuniKorn task group whose placeholders have the constraints of `template`. */
export interface NewTaskGroup {
  readonly name: string;
  readonly minMember: number;
  readonly minResource: object;
  readonly template: NewPod;
}

/** A patch that declares YuniKorn task groups. */
export function declaringTaskGroups(groups: readonly NewTaskGroup[]): object {
  const declared = groups.map(({ name, minMember, minResource, template }) => {
    const { nodeSelector, tolerations, affinity } = template.spec ?? {};
    return { name, minMember, minResource, nodeSelector, tolerations, affinity };
  });
  return annotated({ [fieldKeys.taskGroups]: JSON.stringify(declared) });
}
