// @module-tag operators
import { describe, expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { pathOf } from "../bed/apply.js";
import { until } from "../bed/until.js";
import { claimTemplate, fromTemplate, gpuClass, gpuNode, gpus } from "../support/devices.js";
import { annotated, labelled, merge, object, rack } from "../support/objects.js";
import {
  OperatorCluster,
  operatorQueues,
  smallNodes,
  smallPod,
} from "../support/operator-cluster.js";
import { mpiGroup, mpiPod, spark } from "../support/operator-objects.js";
import { jobSet, leaderWorkerSet, longRunning, rayCluster } from "../support/recipes.js";

const cluster = new OperatorCluster();

/** The guide's JobSet without its task groups. */
function plainJobSet(podLabels: Json = {}): Json {
  const set = jobSet();
  set.spec.replicatedJobs[0].template.spec.template.metadata = merge(
    longRunning,
    labelled(podLabels),
  ).metadata;
  return set;
}

async function racksOf(prefix: string): Promise<string> {
  return (await cluster.nodesOf(prefix)).map(([letter]) => letter).join("");
}

describe("a group starts only if its minResources fit", () => {
  test.each([
    ["the cluster", "a1 a2 a3 a4", 16],
    ["the quota", "a1 a2 a3 a4 a5 a6", 4],
  ])("%s: leaders leave capacity for their workers", async (_, nodes, quota) => {
    await cluster.setQueues(operatorQueues(quota));
    await cluster.add(...smallNodes(nodes), leaderWorkerSet("serve", { replicas: 4 }));
    await cluster.untilCreated("serve", 4);
    await cluster.start();
    const [leader] = await cluster.untilRunning("serve", 3);
    await cluster.untilSettled();
    expect(await cluster.running()).toEqual([leader, `${leader}-1`, `${leader}-2`]);
  });

  test("a leader without claims starts only if the devices of its workers fit", async () => {
    const set = leaderWorkerSet();
    const { workerTemplate: leaderTemplate } = set.spec.leaderWorkerTemplate;
    const workerTemplate = merge(leaderTemplate, fromTemplate("worker"));
    const nodes = ["a1", "a2", "a3"].flatMap((name) => gpuNode(name, 2));
    await cluster.add(gpuClass, claimTemplate("worker", gpus(2)), ...nodes);
    await cluster.add(
      merge(set, { spec: { leaderWorkerTemplate: { leaderTemplate, workerTemplate } } }),
    );
    await cluster.untilCreated("serve", 2);
    await cluster.start();
    const [leader] = await cluster.untilRunning("serve", 3);
    await cluster.untilSettled();
    expect(await cluster.running()).toEqual([leader, `${leader}-1`, `${leader}-2`]);
    await cluster.add(...gpuNode("a4", 2));
    await cluster.untilRunning("serve", 6);
  });

  test("of two Spark drivers on two nodes, one runs with its executor", async () => {
    const [one, two] = [spark("one", 1, "volcano"), spark("two", 1, "volcano")];
    await cluster.add(...smallNodes("a1 a2"), ...one.submitted, ...two.submitted);
    await cluster.start();
    await cluster.untilRunning("one-driver", 1);
    await cluster.start();
    await cluster.untilSettled();
    await cluster.add(...one.executors);
    await cluster.untilRunning("one", 2);
    expect(await cluster.nodesOf("two")).toEqual([]);
  });

  test("a RayJob waits for the capacity of its submitter", async () => {
    await cluster.useKubeRay("volcano");
    const spec = { entrypoint: "true", rayClusterSpec: rayCluster().spec };
    await cluster.add(...smallNodes("a1 a2 a3 a4"), object("ray.io/v1", "RayJob", "ray", { spec }));
    await cluster.start();
    await cluster.untilCreated("ray", 4);
    await cluster.untilSettled();
    expect(await cluster.running()).toEqual([]);
    await cluster.add(...smallNodes("a5"));
    await until(async () => {
      const pods = await cluster.pods("ray");
      const submitter = pods.find(({ metadata }) => metadata.labels?.["job-name"] === "ray");
      expect(submitter?.spec.nodeName).toBeDefined();
    });
  });
});

describe("members that are created only after another is bound", () => {
  test("each group of an exclusive LeaderWorkerSet gets a rack", async () => {
    const spec = { startupPolicy: "LeaderCreated", leaderWorkerTemplate: { size: 2 } };
    const exclusive = annotated({ "leaderworkerset.sigs.k8s.io/exclusive-topology": rack });
    await cluster.add(
      ...smallNodes("a1 a2 b1 b2"),
      merge(leaderWorkerSet("serve", spec), exclusive),
    );
    await cluster.start();
    await cluster.untilRunning("serve", 4);
    expect([await racksOf("serve-0"), await racksOf("serve-1")].sort()).toEqual(["aa", "bb"]);
  });

  test("each Job of an exclusive JobSet gets a rack", async () => {
    const exclusive = annotated({ "alpha.jobset.sigs.k8s.io/exclusive-topology": rack });
    await cluster.add(...smallNodes("a1 a2 b1 b2"), merge(jobSet(), exclusive));
    await cluster.start();
    await cluster.untilRunning("train", 4);
    const racks = [await racksOf("train-slice-0-"), await racksOf("train-slice-1-")];
    expect(racks.sort()).toEqual(["aa", "bb"]);
  });

  test("MPI workers start before a launcher that waits for them", async () => {
    const workers = ["worker-0", "worker-1", "worker-2"].map(mpiPod);
    await cluster.add(...smallNodes("a1 a2 a3 a4"), mpiGroup(4), ...workers);
    await cluster.start();
    await cluster.untilRunning("solve", 3);
    await cluster.add(mpiPod("launcher"));
    await cluster.untilRunning("solve", 4);
  });

  test("if their size is unknown, the reason names the setting to change", async () => {
    const set = plainJobSet({ "scheduling.x-k8s.io/pod-group": "train" });
    const first = { ...set.spec.replicatedJobs[0], replicas: 1 };
    const later = { ...first, name: "later", dependsOn: [{ name: "slice", status: "Ready" }] };
    await cluster.add(
      ...smallNodes("a1 a2 a3 a4"),
      object("scheduling.x-k8s.io/v1alpha1", "PodGroup", "train", { spec: { minMember: 4 } }),
      merge(set, { spec: { replicatedJobs: [first, later] } }),
    );
    await cluster.start();
    const [member = ""] = await cluster.untilCreated("train", 2);
    await cluster.untilPending(member, /2 of 4 members.*minResources/);
  });
});

test("the capacity for Spark executors is held without using up a ResourceQuota", async () => {
  const quota = object("v1", "ResourceQuota", "cores", { spec: { hard: { "requests.cpu": "4" } } });
  await cluster.add(...smallNodes("a1 a2 a3 a4"), quota);
  await until(async () =>
    expect((await cluster.bed.api.get(pathOf(quota))).status.used).toBeDefined(),
  );
  await cluster.start();
  const { submitted, executors } = spark("pi", 3, "yunikorn");
  await cluster.add(...submitted);
  await cluster.untilRunning("pi", 1);
  await cluster.start();
  // In another namespace, where the ResourceQuota does not apply.
  const waiting = smallPod("waiting", { metadata: { namespace: "kube-public" } });
  await cluster.add(waiting);
  await cluster.untilSettled();
  await cluster.add(...executors);
  await cluster.untilRunning("pi", 4);
});

describe("a gang whose PodGroup nothing creates gives a warning", () => {
  test("a RayCluster for KAI", async () => {
    await cluster.useKubeRay("kai-scheduler");
    const ray = merge(rayCluster(), labelled({ "kai.scheduler/queue": "lab" }));
    await cluster.add(...smallNodes("a1 a2 a3"), ray);
    await cluster.start();
    await cluster.untilWarned(/^Misunderstood: .*KAI/);
  });
});

test("a JobSet for Kueue does not start in part", async () => {
  const set = merge(plainJobSet(), labelled({ "kueue.x-k8s.io/queue-name": "lab" }));
  await cluster.add(...smallNodes("a1 a2 a3"), set);
  await cluster.start();
  await until(async () =>
    expect(JSON.stringify(await cluster.pods("train"))).toContain("it is a gang of 4 pods"),
  );
  expect(await cluster.nodesOf("train")).toEqual([]);
});
