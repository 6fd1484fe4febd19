// Manifests that declare no gang, for the real controllers. Each needs three nodes of one core.
import { expect } from "vitest";
import type { Json } from "../bed/api.js";
import { create, remove } from "../bed/apply.js";
import { until } from "../bed/until.js";
import { type InstalledCluster, scheduledCondition } from "./installed-cluster.js";
import { container, inNamespace, merge, object } from "./objects.js";
import { isRunning, smallNodes, smallPod } from "./operator-cluster.js";
import { longRunning } from "./recipes.js";

const worker = merge(container(0), longRunning, { spec: { schedulerName: "ganger" } });
const small = merge(worker, container(0, { resources: {} }));

const jobSpec = (size: number, more: Json = {}) => ({
  parallelism: size,
  completions: size,
  completionMode: "Indexed",
  template: merge(worker, { spec: { restartPolicy: "Never" } }, more),
});
const manifest = (apiVersion: string, kind: string, spec: Json): Json =>
  object(apiVersion, kind, "train", { spec });
const jobSet = (...replicatedJobs: Json[]) =>
  manifest("jobset.x-k8s.io/v1alpha2", "JobSet", { replicatedJobs });
const leaderWorkerSet = (startupPolicy: string) =>
  manifest("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", {
    startupPolicy,
    leaderWorkerTemplate: { size: 3, workerTemplate: worker },
  });
const mpiJob = (launcherCreationPolicy: string) =>
  manifest("kubeflow.org/v2beta1", "MPIJob", {
    launcherCreationPolicy,
    mpiReplicaSpecs: {
      Launcher: { replicas: 1, template: small },
      Worker: { replicas: 3, template: worker },
    },
  });

export const uneditedJob = manifest(
  "batch/v1",
  "Job",
  jobSpec(3, { spec: { subdomain: "train" } }),
);

export const uneditedOfOperators: Record<string, Json> = {
  "JobSets of equal Jobs": jobSet({ name: "slice", replicas: 3, template: { spec: jobSpec(1) } }),
  "JobSets with a leader": jobSet(
    { name: "leader", template: { spec: jobSpec(1) } },
    { name: "workers", template: { spec: jobSpec(2) } },
  ),
  LeaderWorkerSets: leaderWorkerSet("LeaderCreated"),
  "LeaderWorkerSets with LeaderReady": leaderWorkerSet("LeaderReady"),
  MPIJobs: mpiJob("AtStartup"),
  "MPIJobs whose launchers wait": mpiJob("WaitForWorkersReady"),
  RayJobs: manifest("ray.io/v1", "RayJob", {
    entrypoint: "python train.py",
    rayClusterSpec: {
      headGroupSpec: { template: small },
      workerGroupSpecs: [
        { groupName: "pool", replicas: 3, minReplicas: 3, maxReplicas: 3, template: worker },
      ],
    },
  }),
};

let teams = 0;

/** Creates a namespace with this workload, and returns a function that lists its pods. */
export async function submitAsTeam(cluster: InstalledCluster, workload: Json) {
  const namespace = `team-${teams++}`;
  await create(cluster.bed, object("v1", "Namespace", namespace));
  const own = merge(workload, inNamespace(namespace));
  await cluster.add(own);
  const path = `/api/v1/namespaces/${namespace}/pods`;
  const list = async (): Promise<Json[]> => (await cluster.bed.api.get(path)).items;
  return {
    list,
    /** How many nodes its pods fill. */
    countNodes: async () =>
      (await list()).filter(
        (pod) => isRunning(pod) && pod.spec.containers[0].resources.requests?.cpu === "1",
      ).length,
    delete: () => remove(cluster.bed, own),
  };
}

/** Frees four full nodes one by one while two teams wait, and expects them to run one after the other. */
export async function expectTurns(cluster: InstalledCluster, workload: Json): Promise<void> {
  const blockers = [0, 1, 2, 3].map((i) => smallPod(`blocker-${i}`));
  await cluster.add(...smallNodes("a1 a2 a3 a4"), ...blockers);
  await cluster.start();
  await cluster.untilBound("blocker", 4);
  const both = [await submitAsTeam(cluster, workload), await submitAsTeam(cluster, workload)];
  const countNodes = () => Promise.all(both.map((team) => team.countNodes()));
  for (const team of both)
    await until(async () => {
      const reasons = (await team.list()).map((pod) => scheduledCondition(pod)?.message ?? "");
      // This reason comes from the core, so the gang is complete.
      expect(reasons).toContainEqual(
        expect.stringMatching(/it is a gang of [34] pods, because.*position/),
      );
    });
  for (const blocker of blockers) await remove(cluster.bed, blocker);
  await until(async () => expect((await countNodes()).sort()).toEqual([0, 3]));
  const first = (await countNodes()).indexOf(3);
  await both[first].delete();
  await until(async () => expect(await both[1 - first].countNodes()).toBe(3));
  await both[1 - first].delete();
  await until(async () => expect(await countNodes()).toEqual([0, 0]));
}
