import * as z from "zod";
import { operatorKeys } from "../../objects/declarations/operators.js";
import { text } from "../object-schema.js";
import { mountingClaims } from "./claims.js";
import { patch } from "./patch.js";
import { inPodGroup } from "./pod-groups.js";
import { count, mapping, parseField, podTemplate, size } from "./spec-schema.js";
import { type Controller, labelled, type NewPod, replicate, type Workload } from "./workload.js";

const taskKey = "volcano.sh/task-spec";
const partitionKey = "volcano.sh/partition-id";

const task = z.object({
  name: text.optional(),
  replicas: count.default(1),
  minAvailable: count.optional(),
  dependsOn: z.object({ name: z.array(text).default([]) }).prefault({}),
  partitionPolicy: z
    .object({
      partitionSize: size,
      minPartitions: count.default(0),
      networkTopology: mapping.optional(),
    })
    .optional(),
  template: podTemplate,
});

type Task = z.infer<typeof task>;

const schema = z.object({
  tasks: z.array(task),
  minAvailable: count.optional(),
  volumes: z.array(z.object({ volumeClaimName: text, volumeClaim: mapping }).partial()).default([]),
  queue: text.optional(),
  priorityClassName: text.optional(),
  networkTopology: mapping.optional(),
});

/** A Job of batch.volcano.sh, with its PodGroup. */
export const expandVolcanoJob: Controller = (job) => {
  const { tasks: given, minAvailable, volumes, ...settings } = parseField(schema, job.spec);
  const tasks = given.map((each, i) => ({ ...each, name: each.name || `default${i}` }));
  const mounts = volumes.map(({ volumeClaimName: claimName, volumeClaim: spec = {} }, i) => {
    const name = `job-volume-${i}`;
    if (claimName) return { spec: { volumes: [{ name, persistentVolumeClaim: { claimName } }] } };
    return mountingClaims(job, [{ metadata: { name }, spec }], job.name);
  });
  const pods = tasks.flatMap((each) => podsOfTask(job, each)).map((pod) => patch(pod, ...mounts));
  const total = tasks.reduce((sum, each) => sum + minimumOf(each), 0);
  const minMember = minAvailable || total;
  // Volcano checks the minimum of each task only if the job's minimum covers them all.
  const checked = minMember < total ? [] : tasks;
  const minTaskMember = Object.fromEntries(checked.map((each) => [each.name, minimumOf(each)]));
  const subGroupPolicy = tasks.flatMap((each) => findSubGroupPolicy(each) ?? []);
  return inPodGroup(
    job,
    "volcano",
    { ...settings, minMember, minTaskMember, subGroupPolicy },
    pods,
  );
};

function podsOfTask(
  job: Workload,
  { name, replicas, dependsOn, partitionPolicy, template }: Task,
): readonly NewPod[] {
  return replicate(replicas, (index) =>
    patch(
      template,
      { isDeferred: dependsOn.name.length > 0 },
      labelled({
        [operatorKeys.volcanoJob]: job.name,
        "volcano.sh/task-index": `${index}`,
        [taskKey]: name,
        [partitionKey]: partitionPolicy && `${Math.floor(index / partitionPolicy.partitionSize)}`,
      }),
    ),
  );
}

function minimumOf({ minAvailable, partitionPolicy: policy, replicas }: Task): number {
  return (
    minAvailable ?? (policy?.minPartitions ? policy.minPartitions * policy.partitionSize : replicas)
  );
}

function findSubGroupPolicy({ name, partitionPolicy: policy }: Task): object | undefined {
  if (policy === undefined) return undefined;
  return {
    name,
    subGroupSize: policy.partitionSize,
    minSubGroups: policy.minPartitions,
    labelSelector: { matchLabels: { [taskKey]: name } },
    matchLabelKeys: [partitionKey],
    networkTopology: policy.networkTopology,
  };
}
