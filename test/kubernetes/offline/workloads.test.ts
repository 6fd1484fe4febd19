import { expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { container, labelled, merge, object, pods, yunikorn } from "../support/objects.js";
import { near, nominee, offline } from "../support/three-nodes.js";

const template = container(8);
const ray = (group: Json, labels: Json = {}) =>
  object("ray.io/v1", "RayCluster", "train", labelled(labels), {
    spec: { headGroupSpec: { template }, workerGroupSpecs: [{ template, ...group }] },
  });
const rayGang = { "ray.io/gang-scheduling-enabled": "true" };
const leaderWorkerSet = (replicas: number, group: Json) =>
  object("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", "train", {
    spec: { replicas, leaderWorkerTemplate: { workerTemplate: container(0), ...group } },
  });
const tasks = [
  { name: "worker", replicas: 4, minAvailable: 2, template },
  { name: "ps", replicas: 1, template },
];
const nearItself = merge(container(1), near({ "job-name": "train" }));

test.each<[string, number, Json]>([
  ["a LeaderWorkerSet", 6, leaderWorkerSet(2, { size: 3 })],
  ["groups of which three fit", 6, leaderWorkerSet(4, { size: 2, leaderTemplate: template })],
  ["Ray workers with two hosts", 3, ray({ replicas: 1, numOfHosts: 2 })],
  ["Ray workers scaled to zero", 1, ray({ minReplicas: 0 })],
  ["a Ray gang that is too large", 0, ray({ replicas: 3, minReplicas: 3 }, rayGang)],
  ["an elastic Ray gang", 3, ray({ replicas: 3, minReplicas: 1 }, rayGang)],
  ["Ray in a YuniKorn queue", 1, ray({ replicas: 2 }, { [`${yunikorn}/queue`]: "root.small" })],
  ["Ray in a Volcano queue", 0, ray({ replicas: 2 }, { "volcano.sh/queue-name": "small" })],
  [
    "Volcano tasks with minimums",
    3,
    object("batch.volcano.sh/v1alpha1", "Job", "train", { spec: { tasks } }),
  ],
  [
    "affinity to the Job's name",
    2,
    object("batch/v1", "Job", "train", { spec: { parallelism: 2, template: nearItself } }),
  ],
])("%s: %i placed", (_, count, workload) => {
  expect(offline([], [workload]).split(" ").filter(Boolean)).toHaveLength(count);
});

test("a PriorityClass in the same manifest applies", () => {
  const high = object("scheduling.k8s.io/v1", "PriorityClass", "high", { value: 9 });
  const urgent = pods("train", 3, { spec: { priorityClassName: "high" } });
  expect(offline([nominee(5)], [high, ...urgent])).toBe("a1 b1 b2");
});
