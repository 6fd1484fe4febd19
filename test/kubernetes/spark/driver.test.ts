// `spark-submit` creates the driver's pod. Simulated nodes run no containers, so the driver itself
// then runs as a local process, which creates and deletes the executors' pods.
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { startGanger } from "../bed/ganger.js";
import { type Bed, startBed } from "../bed/start-bed.js";
import { until } from "../bed/until.js";
import { yunikorn } from "../support/objects.js";
import { aGang, aPod } from "../support/pods.js";

const pods = "/api/v1/namespaces/default/pods";
/** Another namespace is another queue. In the same one, the older job would go first anyway. */
const otherPods = "/api/v1/namespaces/other/pods";
const [nodes, executors] = [4, 12];

const program = `
import os, sys, time
from pyspark import SparkContext
with SparkContext():
    while not os.path.exists(sys.argv[1]):
        time.sleep(0.2)
`;

/** They state the heap, to which Spark adds its overhead. */
const taskGroups = {
  [`kubernetes.driver.annotation.${yunikorn}/task-groups`]: JSON.stringify([
    { name: "driver", minMember: 1, minResource: { cpu: "1", memory: "1Gi" } },
    { name: "executor", minMember: executors, minResource: { cpu: "4", memory: "8Gi" } },
  ]),
  [`kubernetes.driver.annotation.${yunikorn}/task-group-name`]: "driver",
  [`kubernetes.executor.annotation.${yunikorn}/task-group-name`]: "executor",
};

let bed: Bed;
beforeEach(async () => {
  bed = await startBed();
  await bed.addNodes(nodes, { cpu: 16 });
  await bed.api.post("/api/v1/namespaces", { metadata: { name: "other" } });
  startGanger(bed);
});
afterEach(() => bed?.stop());

async function sparkSubmit(mode: string, more: Json, ...args: string[]): Promise<void> {
  const settings = Object.entries({
    master: `k8s://${bed.url}`,
    "submit.deployMode": mode,
    "kubernetes.scheduler.name": "ganger",
    "kubernetes.container.image": "spark",
    "kubernetes.driver.pod.name": "driver",
    "kubernetes.submission.waitAppCompletion": false,
    "kubernetes.allocation.batch.size": 5,
    // With a known end, the gang reserves at once instead of after ten minutes.
    "kubernetes.driver.annotation.ganger/run-time-limit-seconds": 14_400,
    "executor.instances": executors,
    "executor.cores": 4,
    "executor.memory": "8g",
    "scheduler.minRegisteredResourcesRatio": 0,
    "ui.enabled": false,
    ...more,
  }).flatMap(([key, value]) => ["--conf", `spark.${key}=${value}`]);
  const environment = [
    `PATH=${[process.env["SPARK_BIN"], process.env["PATH"]].filter(Boolean).join(":")}`,
    `KUBECONFIG=${bed.kubeconfig}`,
    "SPARK_LOCAL_IP=127.0.0.1",
  ];
  const command = [...environment, "spark-submit", ...settings, ...args];
  const [code] = await once(bed.start(mode, "/usr/bin/env", command), "exit");
  expect(code, await readFile(join(bed.folder, `${mode}.log`), "utf8")).toBe(0);
}

async function listBound(selector: string): Promise<Json[]> {
  const { items } = await bed.api.get(`/api/v1/pods?labelSelector=${encodeURIComponent(selector)}`);
  return items.filter(({ spec }) => spec.nodeName);
}

const untilBound = (selector: string, count: number) =>
  until(async () => expect((await listBound(selector)).length).toBe(count), 180_000, 500);

test.each([
  ["without a declaration", {}],
  ["with task groups that omit the memory overhead", taskGroups],
])("a driver %s gets its executors while a gang has reserved every node", async (_, declared) => {
  const [script, stopFile] = [join(bed.folder, "job.py"), join(bed.folder, "stop")];
  const gang = `${yunikorn}/app-id=wide`;
  await writeFile(script, program);
  await sparkSubmit("cluster", declared, "local:///job.py");
  await untilBound("spark-role=driver", 1);
  for (const pod of aGang("wide", nodes, "16")) await bed.api.post(otherPods, pod);
  const untilReason = (name: string, reason: RegExp) =>
    until(async () => {
      const { status } = await bed.api.get(`${otherPods}/${name}`);
      expect(status.conditions[0].message).toMatch(reason);
    });
  await untilReason("wide-0", /holds a reservation/);
  await bed.api.post(otherPods, aPod("later", "4", { labels: { app: "later" } }));
  await untilReason("later", /reserved/);

  const [{ metadata }] = await listBound("spark-role=driver");
  const identity = { "app.id": metadata.labels["spark-app-selector"], "driver.host": "127.0.0.1" };
  const driver = sparkSubmit("client", { ...declared, ...identity }, script, stopFile);
  await Promise.race([driver, untilBound("spark-role=executor", executors)]);
  const bound = await listBound("spark-role=executor");
  expect(bound.map(({ spec }) => spec.containers[0].resources.requests.memory)).toEqual(
    Array(executors).fill("9011Mi"),
  );
  expect([await listBound(gang), await listBound("app=later")]).toEqual([[], []]);

  await writeFile(stopFile, "");
  await driver;
  await bed.api.patch(`${pods}/driver/status`, { status: { phase: "Succeeded" } });
  await untilBound(gang, nodes);
});
