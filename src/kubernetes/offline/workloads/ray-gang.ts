import { writeAmounts } from "../../objects/declarations/write-gang.js";
import { fieldKeys } from "../../objects/parsing/field-keys.js";
import { withDefaultRequests } from "../../objects/pods/default-requests.js";
import { podResourcesOf } from "../../objects/pods/pod-resources.js";
import { patch } from "./patch.js";
import { declaringTaskGroups, findIntendedFormat, inPodGroup } from "./pod-groups.js";
import { countText, parseField } from "./spec-schema.js";
import { annotated, labelled, type NewPod, replicate, type Workload } from "./workload.js";

/** The head, a worker group or the submitter of a Ray workload. */
export interface RayGroup {
  readonly name: string;
  readonly replicas: number;
  readonly minReplicas: number;
  /** Pods per replica. */
  readonly hosts: number;
  readonly template: NewPod;
}

const queueKey = "volcano.sh/queue-name";
const modeKey = "volcano.sh/network-topology-mode";
const tierKey = "volcano.sh/network-topology-highest-tier-allowed";
const replicaKey = "ray.io/worker-group-replica-index";

/** The pods of the groups, with what KubeRay's batch scheduler integration adds. */
export function scheduleRayGroups(
  workload: Workload,
  isAutoscaled: boolean,
  groups: readonly RayGroup[],
): readonly NewPod[] {
  const { labels } = workload;
  const pods = groups.flatMap(podsOf);
  const isVolcano =
    queueKey in labels || modeKey in labels || labels["ray.io/scheduler-name"] === "volcano";
  const format = isVolcano ? "volcano" : findIntendedFormat(workload, pods);
  if (format === undefined) return forYuniKorn(workload, groups);
  const isElastic = format === "kai" || (format === "volcano" && isAutoscaled);
  const minimum = groups
    .filter(({ template }) => !template.isDeferred)
    .map((group) => (isElastic ? { ...group, replicas: group.minReplicas } : group));
  const minMember = minimum.reduce((sum, { replicas, hosts }) => sum + replicas * hosts, 0);
  const settings = format === "volcano" ? volcanoSettings(workload, minimum) : {};
  return inPodGroup(workload, format, { minMember, ...settings }, pods);
}

function podsOf({ replicas, hosts, template }: RayGroup): readonly NewPod[] {
  return replicate(replicas * hosts, (index) =>
    patch(template, labelled({ [replicaKey]: `${Math.floor(index / hosts)}` })),
  );
}

function volcanoSettings({ labels }: Workload, minimum: readonly RayGroup[]): object {
  const {
    [queueKey]: queue,
    [modeKey]: mode,
    "ray.io/priority-class-name": priorityClassName,
  } = labels;
  if (mode !== undefined) {
    const highestTierAllowed = parseField(countText.optional(), labels[tierKey], tierKey);
    return { queue, priorityClassName, networkTopology: { mode, highestTierAllowed } };
  }
  const subGroupPolicy = minimum
    .filter(({ hosts }) => hosts > 0)
    .map(({ name, replicas, hosts }) => ({
      name,
      subGroupSize: hosts,
      minSubGroups: replicas,
      labelSelector: { matchLabels: { "ray.io/group": name } },
      matchLabelKeys: [replicaKey],
    }));
  return { queue, priorityClassName, subGroupPolicy };
}

function forYuniKorn(
  { labels, annotations }: Workload,
  groups: readonly RayGroup[],
): readonly NewPod[] {
  const inherited = labelled({
    [fieldKeys.olderApplication]: labels[fieldKeys.application],
    [fieldKeys.olderQueue]: labels[fieldKeys.queue],
  });
  if (!("ray.io/gang-scheduling-enabled" in labels))
    return groups.flatMap(podsOf).map((pod) => patch(pod, inherited));
  const declaration = declaringTaskGroups(
    groups.map(({ name, minReplicas, hosts, template }) => ({
      name,
      template,
      minMember: minReplicas * hosts,
      // Invalid quantities are reported for the pods.
      minResource: writeAmounts(podResourcesOf(withDefaultRequests(template), () => {})),
    })),
  );
  return groups.flatMap((group) => {
    const own = annotated({
      [fieldKeys.taskGroup]: group.name,
      [fieldKeys.taskGroups]: annotations[fieldKeys.taskGroups],
    });
    return podsOf(group).map((pod) => patch(pod, inherited, declaration, own));
  });
}
