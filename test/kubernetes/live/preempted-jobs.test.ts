// ganger hides a victim from its Job by removing a finalizer, which relies on the Job controller's code.
import { expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { endPod, pathOf, remove } from "../bed/apply.js";
import { stoppedKubeletKey } from "../bed/stages.js";
import { until } from "../bed/until.js";
import { InstalledCluster, podsPath } from "../support/installed-cluster.js";
import { exits } from "../support/kubelet-statuses.js";
import {
  annotated,
  container,
  inGang,
  inQueue,
  lastingJob,
  merge,
  node,
  pod,
} from "../support/objects.js";

const cluster = new InstalledCluster({ hasControllers: true, hasJobPodGroups: false });
const rules = [{ action: "Ignore", onPodConditions: [{ type: "DisruptionTarget" }] }];
/** Eight pods that fill a node. Once deleted, they wait for the test to give them an exit. */
const jobOf = (...ofPods: Json[]) =>
  lastingJob("train", 8, container(1), annotated({ [stoppedKubeletKey]: "true" }), ...ofPods, {
    spec: { schedulerName: "ganger" },
  });
const statusOf = async (job: Json) => (await cluster.bed.api.get(pathOf(job))).status;
const untilReady = (job: Json, count = 8) =>
  until(async () => expect((await statusOf(job)).ready).toBe(count), 90_000);

/** An owner takes some GPUs and ends. All eight pods must be evicted, and they exit in this phase. */
async function preempt(job: Json, gpus: number, phase: string): Promise<void> {
  const owner = pod("owner", container(gpus), inQueue("org.prod"));
  await cluster.add(node("a1"), job);
  await cluster.start();
  await untilReady(job);
  await cluster.add(owner);
  const victims = await until(async () => {
    const leaving = (await cluster.pods("train")).filter((each) => each.metadata.deletionTimestamp);
    expect(leaving).toHaveLength(8);
    return leaving;
  });
  for (const { metadata } of victims) await endPod(cluster.bed, metadata.name, phase);
  await untilReady(job, 0);
  for (const { metadata } of victims)
    await cluster.bed.api.delete(`${podsPath}/${metadata.name}?gracePeriodSeconds=0`);
  await cluster.untilBound("owner", 1);
  await remove(cluster.bed, owner);
}

test.each([
  ["the defaults", jobOf(), 8, "Failed"],
  ["OnFailure", jobOf({ spec: { restartPolicy: "OnFailure" } }), 8, "Failed"],
  ["a program that exits with 0", jobOf(), 8, "Succeeded"],
  [
    "indexes, a podFailurePolicy and that program",
    merge(jobOf(), {
      spec: { completionMode: "Indexed", backoffLimitPerIndex: 0, podFailurePolicy: { rules } },
    }),
    8,
    "Succeeded",
  ],
  ["a gang that loses one GPU", jobOf(inGang("train", 8)), 1, "Failed"],
])("a preempted Job with %s runs again, and uses no retry", async (_, job, gpus, phase) => {
  await preempt(job, gpus, phase);
  await untilReady(job);
  const { failed, succeeded, conditions } = await statusOf(job);
  expect([failed, succeeded, conditions]).toEqual([undefined, undefined, undefined]);
  for (const { metadata } of await cluster.pods("train"))
    await endPod(cluster.bed, metadata.name, "Succeeded");
  await until(async () => expect((await statusOf(job)).completionTime).toBeDefined());
});

test("a Job with backoffLimit: 0 fails, and its pods name the remedy", async () => {
  const job = merge(jobOf(inGang("train", 8)), { spec: { backoffLimit: 0 } });
  await cluster.add(node("a1"), job);
  await cluster.start();
  await untilReady(job);
  await cluster.add(pod("owner", inQueue("org.prod")));
  await until(async () => {
    expect((await statusOf(job)).conditions[0].reason).toBe("BackoffLimitExceeded");
    expect(await cluster.bed.kubectl("get", "events")).toContain("raise that limit");
  });
});

test("a gang whose trial pod is evicted after a cordon runs, and uses no retry", async () => {
  const { api } = cluster.bed;
  const ofGanger = { spec: { schedulerName: "ganger" } };
  await cluster.add(node("a1"), pod("first"));
  await cluster.start();
  await until(async () => expect((await cluster.pods("first"))[0].status.phase).toBe("Running"));
  await api.patch(`${podsPath}/first/status`, { status: exits(128, "StartError") });
  await until(async () => expect(cluster.log()).toContain("StartError"));
  const job = lastingJob("train", 16, container(1), inGang("train", 16), ofGanger);
  await cluster.add(job);
  // KWOK does not start a pod that has an address, so the trial lasts.
  const setAddresses = async (podIP: string | null) => {
    const status = { podIP, podIPs: podIP && [{ ip: podIP }] };
    for (const { metadata } of await cluster.pods("train"))
      await api.patch(`${podsPath}/${metadata.name}/status`, { status });
  };
  await until(async () => expect(await cluster.pods("train")).toHaveLength(16));
  await setAddresses("10.0.0.1");
  await cluster.add(node("a2"));
  await cluster.untilBound("train", 1);
  await cluster.bed.kubectl("cordon", "a2");
  await until(async () => expect(cluster.log()).toContain("its gang lost capacity"));
  await cluster.untilBound("train", 0);
  await setAddresses(null);
  await cluster.add(node("a3"));
  await untilReady(job, 16);
  expect((await statusOf(job)).failed).toBeUndefined();
});
