import * as z from "zod";
import { kueueQueueKey } from "../../objects/declarations/kueue.js";
import { claimTemplates, mountingClaims } from "./claims.js";
import { patch } from "./patch.js";
import { count, parseField, podTemplate } from "./spec-schema.js";
import { type Controller, labelled, replicate } from "./workload.js";

// Kueue admits the kinds in this file through their pods, so it copies its queue label to them.

const deploymentSpec = z.object({ replicas: count.default(1), template: podTemplate });

/** A Deployment, ReplicaSet or ReplicationController. */
export const expandDeployment: Controller = ({ spec, labels }) => {
  const { replicas, template } = parseField(deploymentSpec, spec);
  const pod = patch(template, labelled({ [kueueQueueKey]: labels[kueueQueueKey] }));
  return replicate(replicas, () => pod);
};

const statefulSetSpec = deploymentSpec.extend({
  podManagementPolicy: z.enum(["OrderedReady", "Parallel"]).optional(),
  ordinals: z.object({ start: count.default(0) }).prefault({}),
  volumeClaimTemplates: claimTemplates,
});

/** A StatefulSet, with the claims of each pod. */
export const expandStatefulSet: Controller = (set) => {
  const spec = parseField(statefulSetSpec, set.spec);
  return replicate(spec.replicas, (index) => {
    const ordinal = spec.ordinals.start + index;
    const name = `${set.name}-${ordinal}`;
    return patch(
      spec.template,
      labelled({
        "statefulset.kubernetes.io/pod-name": name,
        "apps.kubernetes.io/pod-index": `${ordinal}`,
        [kueueQueueKey]: set.labels[kueueQueueKey],
      }),
      mountingClaims(set, spec.volumeClaimTemplates, name),
      { name, isDeferred: index > 0 && spec.podManagementPolicy !== "Parallel" },
    );
  });
};
