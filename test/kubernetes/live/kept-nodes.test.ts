// A gang on a full cluster keeps its nodes, although a team with a smaller share waits for them.

import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { endPod } from "../bed/apply.js";
import { end, startGanger } from "../bed/ganger.js";
import { type Bed, startBed } from "../bed/start-bed.js";
import { until } from "../bed/until.js";
import { aDriver, aPod, memberOf } from "../support/pods.js";

const [own, theirs] = ["default", "other"].map((name) => `/api/v1/namespaces/${name}/pods`);

let bed: Bed;
let scheduler: ReturnType<typeof startGanger>;
beforeAll(async () => {
  bed = await startBed({ hasControllers: true });
  await bed.addNodes(4, { cpu: 4 });
  await bed.api.post("/api/v1/namespaces", { metadata: { name: "other" } });
  await bed.kubectl("create", "configmap", "ganger-history");
  scheduler = startGanger(bed);
});
afterAll(() => bed?.stop());
afterEach(async () => {
  for (const pods of [theirs, own]) await bed.api.delete(`${pods}?gracePeriodSeconds=0`);
});

async function listActive(pods) {
  const { items } = await bed.api.get(pods);
  return items.filter(({ status }) => status.phase !== "Failed");
}

const listBound = async (pods) => (await listActive(pods)).filter(({ spec }) => spec.nodeName);

async function addBacklog() {
  await until(async () => expect(await listBound(own)).toHaveLength(4));
  for (const i of [0, 1, 2]) await bed.api.post(theirs, aPod(`small-${i}`, "4"));
  await awaitReasons(theirs, 3);
}

const awaitReasons = (pods, count) =>
  until(async () => {
    const isWaiting = ({ status }) => status.conditions?.[0]?.reason === "Unschedulable";
    expect((await listActive(pods)).filter(isWaiting)).toHaveLength(count);
  }, 90_000);

test("a placeholder pod is deleted before the executors exist", async () => {
  await bed.api.post(own, aDriver("spark", 3, "4"));
  await addBacklog();
  const { metadata } = (await listBound(own)).find((pod) => pod.metadata.name !== "spark-driver");
  await bed.api.delete(`${own}/${metadata.name}`);
  await until(async () => expect(await listBound(own)).toHaveLength(3));
  await sleep(2000);
  expect(await listBound(theirs)).toEqual([]);
  for (const i of [0, 1, 2]) await bed.api.post(own, aPod(`spark-${i}`, "4", memberOf("spark")));
  await until(async () => {
    const names = (await listBound(own)).map((pod) => pod.metadata.name);
    expect(names).toEqual(["spark-0", "spark-1", "spark-2", "spark-driver"]);
  });
});

test("the leader is replaced while a gang restarts without one of its nodes", async () => {
  await bed.api.post(own, aPod("due", "4"));
  const { labels, annotations } = memberOf("train", 3, "4");
  for (const key of ["delay", "jitter-delay"])
    annotations[`pod-complete.stage.kwok.x-k8s.io/${key}`] = "1h";
  const { spec } = aPod("", "4", { spec: { restartPolicy: "Never" } });
  const template = { metadata: { labels, annotations }, spec };
  await bed.api.post("/apis/batch/v1/namespaces/default/jobs", {
    metadata: { name: "train" },
    spec: {
      completionMode: "Indexed",
      completions: 3,
      parallelism: 3,
      backoffLimitPerIndex: 3,
      template,
    },
  });
  await addBacklog();
  const members = (await listBound(own)).filter(({ metadata }) => metadata.name !== "due");
  await bed.kubectl("cordon", members[0].spec.nodeName);
  for (const { metadata } of members) await endPod(bed, metadata.name);
  await awaitReasons(own, 3);
  await end(scheduler, "SIGTERM");
  // Its pending reason shows that the new leader has scheduled.
  await bed.api.post(theirs, aPod("late", "4"));
  scheduler = startGanger(bed);
  await awaitReasons(theirs, 4);
  await bed.api.delete(`${own}/due?gracePeriodSeconds=0`);
  await until(async () => expect(await listBound(own)).toHaveLength(3));
  expect(await listBound(theirs)).toEqual([]);
});
