import { describe, expect, test } from "vitest";
import { pathOf, remove } from "../bed/apply.js";
import { until } from "../bed/until.js";
import { podsPath } from "../support/installed-cluster.js";
import { inQueue } from "../support/objects.js";
import { isRunning, OperatorCluster, smallNodes, smallPod } from "../support/operator-cluster.js";
import { mpiGroup, mpiPod } from "../support/operator-objects.js";
import { jobSet, leaderWorkerSet, rayCluster } from "../support/recipes.js";

const cluster = new OperatorCluster();
const mpiWorkers = ["worker-0", "worker-1", "worker-2"].map(mpiPod);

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
    await cluster.fail("serve-0-1");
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

test("a pending RayCluster with task groups that is scaled down starts once it fits", async () => {
  await cluster.useKubeRay("yunikorn");
  await cluster.add(...smallNodes("a1 a2 a3"), rayCluster());
  await cluster.start();
  await cluster.untilCreated("ray", 4);
  await cluster.untilSettled();
  const smaller = rayCluster("ray", { replicas: 2, minReplicas: 2 });
  await cluster.bed.api.patch(pathOf(smaller), smaller);
  await cluster.untilCreated("ray", 3);
  await cluster.untilSettled();
  await cluster.add(...smallNodes("b1 b2"));
  await cluster.untilRunning("ray", 3);
});

describe("workers are preempted before their", () => {
  const urgent = (count: number) =>
    Array.from({ length: count }, (_, i) => smallPod(`urgent-${i}`, inQueue("high")));

  test.each(["yunikorn", "volcano", "scheduler-plugins"])("Ray head, %s", async (mode) => {
    await cluster.useKubeRay(mode);
    await cluster.add(...smallNodes("a1 a2 a3 a4"), rayCluster());
    await cluster.start();
    const [head] = await cluster.untilRunning("ray", 4);
    await cluster.add(...urgent(3));
    await cluster.untilRunning("urgent", 3);
    expect(head).toMatch(/^ray-head/);
    expect(await cluster.running("ray")).toEqual([head]);
  });

  test("MPI launcher, which is also part of the minimum", async () => {
    await cluster.add(...smallNodes("a1 a2 a3"), mpiGroup(3), ...mpiWorkers, mpiPod("launcher"));
    await cluster.start();
    expect(await cluster.untilRunning("solve", 3)).toContain("solve-launcher");
    await cluster.add(...urgent(2));
    await cluster.untilRunning("urgent", 2);
    expect(await cluster.running("solve")).toEqual(["solve-launcher"]);
  });

  test("leader", async () => {
    const leaderWorkerTemplate = { restartPolicy: "None" };
    const set = leaderWorkerSet("serve", { replicas: 1, leaderWorkerTemplate });
    await cluster.add(...smallNodes("a1 a2 a3"), set);
    await cluster.start();
    await cluster.untilRunning("serve", 3);
    await cluster.add(...urgent(2));
    await cluster.untilRunning("urgent", 2);
    expect(await cluster.running("serve")).toEqual(["serve-0"]);
  });
});
