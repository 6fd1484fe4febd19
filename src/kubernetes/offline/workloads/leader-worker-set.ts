import * as z from "zod";
import { kueueQueueKey } from "../../objects/declarations/kueue.js";
import { text } from "../object-schema.js";
import { claimTemplates, mountingClaims } from "./claims.js";
import { withExclusiveTopology } from "./exclusive-topology.js";
import { patch } from "./patch.js";
import { findIntendedFormat, inPodGroup, minResourcesFor, volcanoQueueKey } from "./pod-groups.js";
import { count, parseField, podTemplate, size } from "./spec-schema.js";
import {
  annotated,
  type Controller,
  labelled,
  type NewPod,
  replicate,
  type Workload,
  withOwner,
} from "./workload.js";

const prefix = "leaderworkerset.sigs.k8s.io/";
const exclusiveKey = `${prefix}exclusive-topology`;

const groupTemplate = z.object({
  size: size.default(1),
  leaderTemplate: podTemplate.optional(),
  workerTemplate: podTemplate,
  subGroupPolicy: z.object({ subGroupSize: size, subGroupPolicyType: text.optional() }).optional(),
  volumeClaimTemplates: claimTemplates,
});

type GroupTemplate = z.infer<typeof groupTemplate>;

const schema = z.object({
  replicas: count.default(1),
  startupPolicy: z.enum(["LeaderCreated", "LeaderReady"]).optional(),
  leaderWorkerTemplate: groupTemplate,
});

/** A LeaderWorkerSet. With Kueue, Volcano or KAI, each of its groups is a gang. */
export const expandLeaderWorkerSet: Controller = (set) => {
  const { replicas, startupPolicy, leaderWorkerTemplate: template } = parseField(schema, set.spec);
  const isLeaderFirst = startupPolicy === "LeaderReady";
  // With an exclusive topology, the workers are given the domain of their scheduled leader.
  const areWorkersDeferred = isLeaderFirst || exclusiveKey in set.annotations;
  return replicate(replicas, (group) => {
    const name = `${set.name}-${group}`;
    const pods = replicate(template.size, (index) => ({
      ...podOf(set, template, group, index),
      isDeferred: index > 0 && areWorkersDeferred,
    }));
    if (set.labels[kueueQueueKey]) return inKueueGroup({ ...set, name }, pods);
    const format = findIntendedFormat(set, pods);
    if (format !== "volcano" && format !== "kai") return pods;
    const minMember = isLeaderFirst ? 1 : pods.length;
    return inPodGroup(
      { ...set, name },
      format,
      {
        minMember,
        minResources: format === "volcano" ? minResourcesFor(pods) : undefined,
        queue: set.annotations[volcanoQueueKey],
      },
      pods,
    );
  });
};

function podOf(set: Workload, template: GroupTemplate, group: number, index: number): NewPod {
  const { workerTemplate, leaderTemplate = workerTemplate, volumeClaimTemplates } = template;
  const leader = `${set.name}-${group}`;
  const name = index === 0 ? leader : `${leader}-${index}`;
  const subgroup = findSubgroup(template, index)?.toString();
  const pod = patch(
    index === 0
      ? withOwner(leaderTemplate, "StatefulSet", set.name)
      : withOwner(workerTemplate, "StatefulSet", leader),
    { name },
    labelled({
      [`${prefix}name`]: set.name,
      [`${prefix}group-index`]: `${group}`,
      [`${prefix}group-key`]: leader,
      [`${prefix}worker-index`]: `${index}`,
      [`${prefix}subgroup-index`]: subgroup,
      [`${prefix}subgroup-key`]: subgroup && `${leader}.${subgroup}`,
    }),
    annotated({
      [exclusiveKey]: set.annotations[exclusiveKey],
      [`${prefix}size`]: `${template.size}`,
    }),
    mountingClaims(set, volumeClaimTemplates, name),
  );
  return withExclusiveTopology(
    withExclusiveTopology(pod, `${prefix}group-key`, set.annotations[exclusiveKey]),
    `${prefix}subgroup-key`,
    set.annotations[`${prefix}subgroup-exclusive-topology`],
  );
}

/**
 * Returns the index of a pod's subgroup; undefined: none. If only the workers divide evenly, the
 * leader is an extra member of the first subgroup.
 */
function findSubgroup(
  { size, subGroupPolicy: policy }: GroupTemplate,
  index: number,
): number | undefined {
  if (policy === undefined) return undefined;
  if (index === 0) return policy.subGroupPolicyType === "LeaderExcluded" ? undefined : 0;
  const extra = size % policy.subGroupSize === 1 ? 1 : 0;
  return Math.floor((index - extra) / policy.subGroupSize);
}

function inKueueGroup({ name, labels }: Workload, pods: readonly NewPod[]): readonly NewPod[] {
  const membership = patch(
    labelled({ [kueueQueueKey]: labels[kueueQueueKey], "kueue.x-k8s.io/pod-group-name": name }),
    annotated({ "kueue.x-k8s.io/pod-group-total-count": `${pods.length}` }),
  );
  return pods.map((pod) => patch(pod, membership));
}
