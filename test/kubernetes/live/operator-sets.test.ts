// @module-tag operators
// Sets that are preempted, and sets whose controllers create some pods only later.
import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { endPod, remove } from "../bed/apply.js";
import { until } from "../bed/until.js";
import { annotated, container, inQueue, labelled, merge, object } from "../support/objects.js";
import {
  nodeWithCores,
  OperatorCluster,
  smallNodes,
  smallPod,
} from "../support/operator-cluster.js";
import { jobSet, leaderWorkerSet, longRunning } from "../support/recipes.js";

const cluster = new OperatorCluster();

test.each([
  ["a JobSet without retries", jobSet("set"), 4],
  [
    "a JobSet without restarts",
    merge(jobSet("set", { backoffLimit: 1 }), { spec: { failurePolicy: { maxRestarts: 0 } } }),
    4,
  ],
  ["a LeaderWorkerSet", leaderWorkerSet("set", { replicas: 1 }), 3],
])("%s is preempted whole, and runs again", async (_, set, size) => {
  const urgent = smallPod("urgent", inQueue("high"));
  const uids = async () => (await cluster.pods("set")).map(({ metadata }) => metadata.uid);
  await cluster.add(nodeWithCores("a1", size), set);
  await cluster.start();
  await cluster.untilRunning("set", size);
  const victims = await uids();
  await cluster.add(urgent);
  await cluster.untilRunning("urgent", 1);
  await until(async () =>
    expect((await uids()).filter((uid) => victims.includes(uid))).toEqual([]),
  );
  await remove(cluster.bed, urgent);
  await cluster.untilRunning("set", size);
});

/** As Kubeflow Trainer writes them: an initializer of one core, then trainers, and their PodGroup. */
function withInitializer(name: string, trainers: number, cores: number): Json[] {
  const set = jobSet(name);
  const stage = (own: string, size: number, cpu: number, more: Json = {}) => {
    const { spec } = set.spec.replicatedJobs[0].template.spec.template;
    const template = merge(
      { spec },
      container(0, { resources: { requests: { cpu: `${cpu}` } } }),
      longRunning,
      inQueue("lab"),
      labelled({ "scheduling.x-k8s.io/pod-group": name }),
    );
    const job = { spec: { parallelism: size, completions: size, template } };
    return { name: own, replicas: 1, template: job, ...more };
  };
  const dependsOn = [{ name: "init", status: "Complete" }];
  const replicatedJobs = [stage("init", 1, 1), stage("node", trainers, cores, { dependsOn })];
  const minResources = { cpu: `${1 + trainers * cores}` };
  const spec = { minMember: 1 + trainers, minResources, scheduleTimeoutSeconds: 1 };
  return [
    object("scheduling.x-k8s.io/v1alpha1", "PodGroup", name, { spec }),
    merge(set, { spec: { replicatedJobs } }),
  ];
}

async function finish(prefix: string): Promise<void> {
  const [name] = await cluster.untilRunning(prefix, 1);
  await endPod(cluster.bed, name, "Succeeded");
}

test("of two JobSets that fit only in sum, one runs after the other", async () => {
  const [one, two] = [withInitializer("one", 2, 3), withInitializer("two", 2, 3)];
  await cluster.add(...["a1", "a2", "a3"].map((name) => nodeWithCores(name, 5)), ...one);
  await cluster.start();
  await cluster.untilRunning("one", 1);
  await cluster.add(...two);
  const [waiting] = await cluster.untilCreated("two", 1);
  await cluster.untilPending(waiting, /^Unschedulable/);
  await finish("one-init");
  for (const name of await cluster.untilRunning("one-node", 2))
    await endPod(cluster.bed, name, "Succeeded");
  await finish("two-init");
  await cluster.untilRunning("two-node", 2);
});

test("trainers keep their nodes after their initializer, also under a new leader", async () => {
  const nodes = ["a1", "a2"].map((name) => nodeWithCores(name, 3));
  const large = container(0, { resources: { requests: { cpu: "3" } } });
  await cluster.add(...smallNodes("b1"), ...nodes, ...withInitializer("tune", 2, 3));
  await cluster.start();
  await cluster.untilRunning("tune", 1);
  await cluster.add(smallPod("later", large));
  await cluster.start();
  await cluster.untilPending("later", /^Unschedulable/);
  await finish("tune-init");
  await cluster.untilRunning("tune-node", 2);
});

test("a leader keeps the nodes of its late workers, also under a new leader", async () => {
  const workerTemplate = annotated({ "ganger/grace-period-seconds": "1" });
  const [one, two] = ["one", "two"].map((name) =>
    leaderWorkerSet(name, { replicas: 1, leaderWorkerTemplate: { workerTemplate } }),
  );
  await cluster.add(...smallNodes("a1 a2 a3 a4"), one, two);
  await cluster.untilCreated("", 2);
  let leader = "";
  await cluster.bed.whilePaused("lws", async () => {
    await cluster.start();
    [leader] = await cluster.untilRunning("", 1);
    await cluster.start();
    // A gang without its places would be evicted after its grace period.
    await sleep(3000);
    expect(await cluster.running()).toEqual([leader]);
  });
  await cluster.untilRunning(leader, 3);
  await remove(cluster.bed, leader.startsWith("one") ? one : two);
  await cluster.untilRunning(leader.startsWith("one") ? "two" : "one", 3);
});
