import { describe, expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import {
  annotated,
  container,
  gpu,
  inGang,
  inPodGroup,
  labelled,
  merge,
  nodes,
  object,
  onlyInZone,
  podGroup,
  rack,
  storageClass,
} from "../support/objects.js";
import { submit } from "./submit.js";

const template = container(8);
const kind =
  (apiVersion: string, name: string) =>
  (spec: Json, ...more: Json[]) =>
    object(apiVersion, name, "train", { spec }, ...more);
const job = kind("batch/v1", "Job");
const statefulSet = kind("apps/v1", "StatefulSet");
const jobSet = kind("jobset.x-k8s.io/v1alpha2", "JobSet");
const leaderWorkerSet = kind("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet");
const volcanoJob = kind("batch.volcano.sh/v1alpha1", "Job");
const rayJob = kind("ray.io/v1", "RayJob");
const mpiJob = kind("kubeflow.org/v2beta1", "MPIJob");
const runtime = kind("trainer.kubeflow.org/v1alpha1", "ClusterTrainingRuntime");

const jobs = (name: string, replicas: unknown, parallelism = 1, pod = template) => ({
  name,
  replicas,
  template: { spec: { parallelism, template: pod } },
});
const rayCluster = (replicas: unknown) => ({
  headGroupSpec: { template: container(0) },
  workerGroupSpecs: [{ replicas, minReplicas: replicas, template }],
});
const mpi = (replicas: unknown, pod = template) => ({
  mpiReplicaSpecs: { Launcher: { template: container(0) }, Worker: { replicas, template: pod } },
});
const groupOf = (size: unknown, workerTemplate = template) => ({
  leaderWorkerTemplate: { size, workerTemplate },
});
const kai = labelled({ "kai.scheduler/queue": "prod" });
const gang = { schedulingPolicy: { gang: {} } };

const trainJob = (numNodes: unknown, more: Json = {}) =>
  kind(
    "trainer.kubeflow.org/v1alpha1",
    "TrainJob",
  )({
    runtimeRef: { name: "train" },
    trainer: { numNodes, resourcesPerNode: { limits: { [gpu]: 8 } } },
    ...more,
  });
const step = (name: string) => jobs(name, 1, 1, container(0, { name: "node" }));
const trainer = {
  template: labelled({ "trainer.kubeflow.org/trainjob-ancestor-step": "trainer" }),
};
const torch = { template: { spec: { replicatedJobs: [merge(step("node"), trainer)] } } };
const openMpi = (launcher: Json = {}) => ({
  mlPolicy: { mpi: { runLauncherAsNode: true } },
  podGroupPolicy: { coscheduling: {} },
  template: {
    spec: { replicatedJobs: [step("node"), merge(step("launcher"), trainer, launcher)] },
  },
});

describe.each<[string, (count: unknown) => Json]>([
  ["a Job with a gang policy", (n) => job({ parallelism: n, template, scheduling: gang })],
  [
    "a CronJob",
    (n) =>
      kind(
        "batch/v1",
        "CronJob",
      )({ jobTemplate: job({ parallelism: n, template, scheduling: gang }) }),
  ],
  [
    "a Job for KAI",
    (n) =>
      job(
        { parallelism: n, template },
        kai,
        annotated({ "kai.scheduler/batch-min-member": `${n}` }),
      ),
  ],
  ["a JobSet", (n) => jobSet({ replicatedJobs: [jobs("a", n)], scheduling: {} })],
  [
    "a replicated Job",
    (n) =>
      jobSet({
        replicatedJobs: [jobs("a", n)],
        scheduling: { replicatedJobs: [{ targetReplicatedJobs: ["a"] }] },
      }),
  ],
  ["a LeaderWorkerSet for KAI", (n) => leaderWorkerSet(groupOf(n), kai)],
  [
    "a LeaderWorkerSet for Kueue",
    (n) => leaderWorkerSet(groupOf(n), labelled({ "kueue.x-k8s.io/queue-name": "prod" })),
  ],
  ["a Volcano Job", (n) => volcanoJob({ tasks: [{ replicas: n, template }] })],
  ["an MPIJob with a policy", (n) => mpiJob({ ...mpi(n), runPolicy: { schedulingPolicy: {} } })],
  [
    "an MPIJob for Volcano",
    (n) => mpiJob(mpi(n, merge(template, { spec: { schedulerName: "volcano" } }))),
  ],
  [
    "a RayJob for YuniKorn",
    (n) =>
      rayJob(
        { rayClusterSpec: rayCluster(n) },
        labelled({ "ray.io/gang-scheduling-enabled": "true" }),
      ),
  ],
  [
    "a RayJob for Volcano",
    (n) => rayJob({ rayClusterSpec: rayCluster(n) }, labelled({ "volcano.sh/queue-name": "prod" })),
  ],
  ["a TrainJob", (n) => [trainJob(n), runtime({ ...torch, podGroupPolicy: { volcano: {} } })]],
  ["a TrainJob with MPI", (n) => [trainJob(n), runtime(openMpi())]],
])("%s", (_, withCount) => {
  test("starts in full, or not at all if the cluster is one node short", () => {
    const { nodes, pods } = submit(withCount(3));
    expect([new Set(nodes).size, nodes.length]).toEqual([3, pods.length]);
    expect(submit(withCount(4)).nodes).toEqual([]);
  });

  test("rejects a malformed count", () => {
    for (const count of [-1, "4", 2.5]) {
      expect(() => submit(withCount(count))).toThrow(
        new RegExp(`train: spec\\.\\S+ must be a \\S+ integer, got ${JSON.stringify(count)}$`),
      );
    }
  });
});

test("a gang cannot reach its minimum with an ordered StatefulSet", () => {
  const set = statefulSet({ replicas: 2, template: merge(template, inPodGroup("g")) });
  expect(submit([podGroup("g", 2), set])).toMatchObject({
    nodes: [],
    warnings: expect.stringContaining("never starts"),
  });
});

test.each<[string, Json]>([
  [
    "a launcher that waits for its workers",
    mpiJob({
      ...mpi(2),
      launcherCreationPolicy: "WaitForWorkersReady",
      runPolicy: { schedulingPolicy: {} },
    }),
  ],
  [
    "dependent Jobs",
    [trainJob(2), runtime(openMpi({ dependsOn: [{ name: "node", status: "Ready" }] }))],
  ],
])("the minResources of its operator let a gang start with %s", (_, manifest) => {
  const { nodes, pods, warnings } = submit(manifest);
  expect([nodes.length, warnings]).toEqual([pods.length, ""]);
});

test.each<[string, Json]>([
  [
    "JobSet",
    jobSet(
      { replicatedJobs: [jobs("a", 3, 2, container(1))] },
      annotated({ "alpha.jobset.sigs.k8s.io/exclusive-topology": rack }),
    ),
  ],
  [
    "LeaderWorkerSet",
    leaderWorkerSet(
      { replicas: 3, ...groupOf(2, container(1)) },
      annotated({ "leaderworkerset.sigs.k8s.io/exclusive-topology": rack }),
    ),
  ],
])("two racks hold two exclusive groups of a %s", (_, manifest) => {
  expect(
    submit(manifest)
      .nodes.map(([letter]) => letter)
      .join(""),
  ).toBe("aabb");
});

test("a JobSet is one application, and without host names each of its Jobs is", () => {
  const replicatedJobs = [jobs("a", 2)];
  expect(submit(jobSet({ replicatedJobs })).ids).toEqual(["default/JobSet/train"]);
  expect(submit(jobSet({ replicatedJobs, network: { enableDNSHostnames: false } })).ids).toEqual([
    "default/Job/train-a-0",
    "default/Job/train-a-1",
  ]);
});

test("the claim templates of a StatefulSet restrict its pods", () => {
  const volumeClaimTemplates = [{ metadata: { name: "data" }, spec: { storageClassName: "disk" } }];
  const set = statefulSet({ replicas: 3, template, volumeClaimTemplates });
  expect(submit([storageClass("disk", onlyInZone("b")), set]).nodes).toEqual(["b1", "b2"]);
});

const inRackB = { nodeSelector: { [rack]: "b" } };
const targetJobs = [{ name: "node" }];

test.each<Json>([
  { podSpecOverrides: [{ targetJobs, ...inRackB }] },
  { podTemplateOverrides: [{ targetJobs, spec: inRackB }] },
  {
    runtimePatches: [
      {
        trainingRuntimeSpec: {
          template: { spec: { replicatedJobs: [jobs("node", 1, 1, { spec: inRackB })] } },
        },
      },
    ],
  },
])("a TrainJob overrides an exported runtime with %j", (overrides) => {
  expect(submit(trainJob(2, overrides), [...nodes("a1 b1 b2"), runtime(torch)]).nodes).toEqual([
    "b1",
    "b2",
  ]);
});

test("a TrainJob without its runtime says how to export it", () => {
  expect(() => submit(trainJob(1))).toThrow("kubectl get clustertrainingruntime train");
});

test.each<[Json, number[]]>([
  [{}, [1000, 500]],
  [{ submissionMode: "HTTPMode" }, [1000]],
  [{ submissionMode: "SidecarMode", rayClusterSpec: { enableInTreeAutoscaling: true } }, [2000]],
])("a RayJob with %j requests %j millicores", (spec, expected) => {
  const { pods } = submit(rayJob({ rayClusterSpec: rayCluster(0) }, { spec }));
  expect(pods.map(({ resources }) => resources["vcore"])).toEqual(expected);
});

test("workloads with the same name or generateName keep their own pods", () => {
  const generated = { kind: "Job", metadata: { generateName: "train-" }, spec: { template } };
  expect(submit([generated, generated, statefulSet({ template })]).nodes).toHaveLength(3);
});

test.each<[string, Json]>([
  ["queue is ignored: it is on the Job", job({ template }, labelled({ queue: "root.small" }))],
  ["no such key", job({ template }, labelled({ "ganger/queue": "root.small" }))],
  ["assumes that it is resumed", job({ template, suspend: true })],
  ["does not know this kind", kind("example.com/v1", "Trial")({ runner: { template } })],
  ["makes no pods", [statefulSet({ replicas: 0, template }), job({ template })]],
])("a job starts with the warning: %s", (warning, manifest) => {
  expect(submit(manifest)).toMatchObject({
    nodes: ["a1"],
    warnings: expect.stringContaining(warning),
  });
});

test("a LeaderWorkerSet with Kueue and an exclusive topology starts", () => {
  const manifest = leaderWorkerSet(
    groupOf(2, container(1)),
    labelled({ "kueue.x-k8s.io/queue-name": "prod" }),
    annotated({ "leaderworkerset.sigs.k8s.io/exclusive-topology": rack }),
  );
  expect(submit(manifest).nodes).toHaveLength(2);
});

test("a JobSet whose Jobs would each be a YuniKorn gang gets a warning", () => {
  const gang = annotated(inGang("train", 2).metadata.annotations);
  const warningsFor = (more: Json) =>
    submit(jobSet({ replicatedJobs: [jobs("a", 2, 1, merge(template, gang, more))] })).warnings;
  expect(warningsFor({})).toContain("For one gang, set yunikorn.apache.org/app-id");
  expect(warningsFor(labelled({ applicationId: "train" }))).toBe("");
});
