// @module-tag operators
import { setTimeout as sleep } from "node:timers/promises";
import { describe, expect, test } from "vitest";
import { endPod, pathOf, remove } from "../bed/apply.js";
import { until } from "../bed/until.js";
import { podsPath } from "../support/installed-cluster.js";
import { annotated, container, inQueue, inTaskGroups, merge } from "../support/objects.js";
import {
  isRunning,
  nodeWithCores,
  OperatorCluster,
  operatorQueues,
  smallNodes,
  smallPod,
} from "../support/operator-cluster.js";
import { mpiGroup, mpiPod } from "../support/operator-objects.js";
import { jobSet, leaderWorkerSet, rayCluster } from "../support/recipes.js";

const cluster = new OperatorCluster();
const rayPath = "/apis/ray.io/v1/namespaces/default/rayclusters/ray";
const mpiWorkers = ["worker-0", "worker-1", "worker-2"].map(mpiPod);
/** The memory exceeds that of KubeRay's init container, so a worker equals its placeholder. */
const twoCores = container(0, { resources: { requests: { cpu: "2", memory: "1Gi" } } });

/** Starts ganger, and once a gang fills the cluster, adds a pod that waits. Returns the members. */
async function runWithWaitingPod(prefix: string, size: number): Promise<string[]> {
  await cluster.start();
  const members = await cluster.untilRunning(prefix, size);
  await cluster.add(smallPod("waiting"));
  await cluster.untilPending("waiting", /^Unschedulable/);
  return members;
}

async function expectStillWaiting(): Promise<void> {
  await cluster.untilSettled();
  expect(await cluster.nodesOf("waiting")).toEqual([]);
}

/** Waits until a gang is whole again, without any of the lost pods. */
async function untilReplaced(
  prefix: string,
  size: number,
  lost: readonly unknown[],
): Promise<void> {
  await until(async () => {
    const pods = (await cluster.pods(prefix)).filter(isRunning);
    expect(pods.filter(({ metadata }) => !lost.includes(metadata.uid))).toHaveLength(size);
  }, 90_000);
}

async function uidsOf(prefix: string): Promise<string[]> {
  return (await cluster.pods(prefix)).map(({ metadata }) => metadata.uid);
}

describe("a lost member's node is kept for its replacement", () => {
  test.each(["yunikorn", "volcano", "scheduler-plugins"])("a Ray worker, %s", async (mode) => {
    await cluster.useKubeRay(mode);
    await cluster.add(...smallNodes("a1 a2 a3 a4"), rayCluster());
    const [, worker] = await runWithWaitingPod("ray", 4);
    // KubeRay waits minutes to replace a pod that was deleted before it had seen that pod.
    await until(async () => {
      const { status } = await cluster.bed.api.get(rayPath);
      expect(status?.availableWorkerReplicas).toBe(3);
    });
    await cluster.bed.whilePaused("kuberay", async () => {
      await cluster.bed.api.delete(`${podsPath}/${worker}`);
      await cluster.untilCreated("ray", 3);
      await expectStillWaiting();
    });
    await cluster.untilRunning("ray", 4);
  });

  test("an MPI worker", async () => {
    await cluster.add(...smallNodes("a1 a2 a3 a4"), mpiGroup(4), ...mpiWorkers, mpiPod("launcher"));
    await runWithWaitingPod("solve", 4);
    await remove(cluster.bed, mpiPod("worker-1"));
    await expectStillWaiting();
    await cluster.add(mpiPod("worker-1"));
    await cluster.untilRunning("solve", 4);
  });

  test("a failed pod of a Job", async () => {
    await cluster.add(...smallNodes("a1 a2 a3 a4"), jobSet("train", { backoffLimit: 3 }));
    const [member] = await runWithWaitingPod("train", 4);
    await cluster.bed.whilePaused("kube-controller-manager", async () => {
      await cluster.fail(member);
      await expectStillWaiting();
    });
    await cluster.untilRunning("train", 4);
  });

  test("a JobSet that restarts keeps its nodes from a younger gang", async () => {
    await cluster.add(...smallNodes("a1 a2 a3 a4"), jobSet());
    await cluster.start();
    const [member] = await cluster.untilRunning("train", 4);
    const lost = await uidsOf("train");
    await cluster.add(jobSet("younger"));
    await cluster.untilCreated("younger", 4);
    await cluster.fail(member);
    await untilReplaced("train", 4, lost);
    expect(await cluster.nodesOf("younger")).toEqual([]);
  });

  test("a group of a LeaderWorkerSet that restarts", async () => {
    await cluster.add(...smallNodes("a1 a2 a3"), leaderWorkerSet("serve", { replicas: 1 }));
    await runWithWaitingPod("serve", 3);
    const lost = await uidsOf("serve");
    // The controller restarts the group only if it reads the pod while that is being deleted, and a
    // failed pod has no grace period.
    const setFinalizers = (finalizers: readonly string[]) =>
      cluster.bed.api.patch(`${podsPath}/serve-0-1`, { metadata: { finalizers } });
    await setFinalizers(["example.com/test"]);
    await cluster.fail("serve-0-1");
    await until(async () => expect(await cluster.running("serve")).not.toContain("serve-0"));
    await setFinalizers([]);
    await untilReplaced("serve", 3, lost);
    await expectStillWaiting();
  });

  test("but not if the member was scaled away", async () => {
    await cluster.useKubeRay("volcano");
    await cluster.add(...smallNodes("a1 a2 a3 a4"), rayCluster());
    await runWithWaitingPod("ray", 4);
    const smaller = rayCluster("ray", { replicas: 2, minReplicas: 2 });
    await cluster.bed.api.patch(pathOf(smaller), smaller);
    await until(async () => expect(await cluster.running("waiting")).toHaveLength(1), 15_000);
  });
});

describe("a gang that fills its quota is repaired, although another pod waits for that", () => {
  /** A Job of four pods that are retried. */
  function retryingJob(terminationGracePeriodSeconds = 30) {
    const template = { spec: { terminationGracePeriodSeconds } };
    const settings = { parallelism: 4, completions: 4, backoffLimit: 3, template };
    const { spec } = jobSet("train", settings).spec.replicatedJobs[0].template;
    return { apiVersion: "batch/v1", kind: "Job", metadata: { name: "train" }, spec };
  }

  async function fillQuota(workload) {
    await cluster.setQueues(operatorQueues(4));
    await cluster.add(...smallNodes("a1 a2 a3 a4 a5"), workload);
    await cluster.start();
    await cluster.untilRunning("train", 4);
    await cluster.add(smallPod("waiting", inQueue("lab")));
    await cluster.untilPending("waiting", /root.lab has insufficient headroom/);
    return cluster.pods("train");
  }

  test("after a drain", async () => {
    const members = await fillQuota(jobSet());
    const lost = await uidsOf("train");
    await cluster.drainNodesOf(members[0]);
    await untilReplaced("train", 4, lost);
    await expectStillWaiting();
  });

  test("after a kubelet stops, once the grace period of its pod is over", async () => {
    const [member] = await fillQuota(retryingJob(12));
    const { name, uid } = member.metadata;
    await cluster.stopKubeletOf(member);
    // The details of an existing condition are rewritten only every 30 seconds.
    await cluster.add(smallPod("waiting-too", inQueue("lab")));
    await cluster.untilPending("waiting-too", new RegExp(`terminating pod "default/${name}"`));
    await untilReplaced("train", 4, [uid]);
    expect(await uidsOf("train")).toContain(uid);
    await expectStillWaiting();
  });

  test("and finishes after its succeeded pods have gone with their nodes", async () => {
    const job = retryingJob();
    const [last, ...done] = await fillQuota(job);
    const { api } = cluster.bed;
    for (const { metadata } of done) await endPod(cluster.bed, metadata.name, "Succeeded");
    await until(async () => expect((await api.get(pathOf(job))).status.succeeded).toBe(3));
    await cluster.kill();
    for (const { spec } of done) await cluster.removeNode(spec.nodeName);
    await cluster.untilCreated("train", 1);
    await cluster.fail(last.metadata.name);
    await cluster.start();
    await untilReplaced("train", 1, [last.metadata.uid]);
  });
});

describe("one of two replicas of a LeaderWorkerSet serves on", () => {
  async function serve(startupPolicy: string) {
    await cluster.add(...smallNodes("a1 a2 a3 a4 a5 a6"));
    await cluster.add(leaderWorkerSet("serve", { startupPolicy }));
    await cluster.start();
    await cluster.untilRunning("serve", 6);
    return Promise.all([cluster.pods("serve-0"), cluster.pods("serve-1")]);
  }

  test("when a gang preempts as many pods as a replica has", async () => {
    const replicas = await serve("LeaderReady");
    const gang = inTaskGroups("u", [{ name: "workers", minMember: 3, minResource: { cpu: "1" } }]);
    const urgent = [0, 1, 2].map((i) => smallPod(`urgent-${i}`, inQueue("high"), gang));
    await cluster.add(...urgent);
    await cluster.untilRunning("urgent", 3);
    const running = (await cluster.pods("serve")).filter(isRunning).map((p) => p.metadata.uid);
    const left = replicas.map(
      (pods) => pods.filter((p) => running.includes(p.metadata.uid)).length,
    );
    expect(left.sort()).toEqual([0, 3]);
  });

  test.each(["LeaderCreated", "LeaderReady"])(
    "when both restart, and the nodes that they hold suffice only together: %s",
    async (startupPolicy) => {
      const [first, second] = await serve(startupPolicy);
      const lost = await uidsOf("serve");
      await cluster.drainNodesOf(first[1], second[1], second[2]);
      await untilReplaced("serve", 3, lost);
      const names = await cluster.running("serve");
      expect(new Set(names.map((name) => name.split("-")[1])).size).toBe(1);
    },
  );
});

test("a pending RayCluster with task groups that is scaled down starts once it fits", async () => {
  await cluster.useKubeRay("yunikorn");
  await cluster.add(nodeWithCores("a1", 5), rayCluster("ray", { template: twoCores }));
  await cluster.start();
  const [head = ""] = await cluster.untilCreated("ray", 4);
  await cluster.untilPending(head, /needs 7/);
  // A gang waits two seconds for further pods; only then does a placeholder stand in for one.
  await sleep(3000);
  const smaller = rayCluster("ray", { template: twoCores, replicas: 2, minReplicas: 2 });
  await cluster.bed.api.patch(pathOf(smaller), smaller);
  await cluster.untilCreated("ray", 3);
  await cluster.untilSettled();
  await cluster.add(nodeWithCores("a2", 5), nodeWithCores("a3", 5));
  await cluster.untilRunning("ray", 3);
});

test("an MPI launcher is part of the minimum, although it is the youngest pod", async () => {
  await cluster.add(...smallNodes("a1 a2 a3"), mpiGroup(3), ...mpiWorkers);
  // Creation times have a resolution of one second.
  await sleep(1000);
  await cluster.add(mpiPod("launcher"));
  await cluster.start();
  expect(await cluster.untilRunning("solve", 3)).toContain("solve-launcher");
});

describe("a worker is preempted, although the leader is the smallest victim that suffices", () => {
  /** The gang has a leader of one core and three workers of two. */
  async function expectLeaderSpared(prefix: string, leaderName: RegExp): Promise<void> {
    await cluster.add(nodeWithCores("a1", 7));
    await cluster.start();
    await cluster.untilRunning(prefix, 4);
    const leader = (await cluster.pods(prefix)).find(({ metadata }) =>
      leaderName.test(metadata.name),
    );
    await cluster.add(smallPod("urgent", inQueue("high")));
    await cluster.untilRunning("urgent", 1);
    await cluster.untilRunning(prefix, 3);
    expect(await uidsOf(leader.metadata.name)).toContain(leader.metadata.uid);
  }

  test.each(["yunikorn", "volcano", "scheduler-plugins"])("a Ray head, %s", async (mode) => {
    await cluster.useKubeRay(mode);
    await cluster.add(rayCluster("ray", { template: twoCores }));
    await expectLeaderSpared("ray", /^ray-head/);
  });

  test("an MPI launcher", async () => {
    const workers = mpiWorkers.map((worker) => merge(worker, twoCores));
    const group = merge(mpiGroup(4), annotated({ "ganger/disruption": "member" }));
    await cluster.add(group, ...workers, mpiPod("launcher"));
    await expectLeaderSpared("solve", /^solve-launcher/);
  });

  test("the leader of a LeaderWorkerSet", async () => {
    const leaderWorkerTemplate = {
      size: 4,
      restartPolicy: "None",
      leaderTemplate: leaderWorkerSet().spec.leaderWorkerTemplate.workerTemplate,
      workerTemplate: twoCores,
    };
    await cluster.add(leaderWorkerSet("serve", { replicas: 1, leaderWorkerTemplate }));
    await expectLeaderSpared("serve", /^serve-0$/);
  });
});
