import { expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { endPod, pathOf, remove } from "../bed/apply.js";
import { until } from "../bed/until.js";
import { guideManifest } from "../support/guide-job.js";
import { InstalledCluster } from "../support/installed-cluster.js";

const cluster = new InstalledCluster({ hasControllers: true });
const queues = `
partitions:
  - name: default
    queues:
      - name: root
        submitacl: "*"
        properties: { preemption.maxgraceperiod: 10m }
        queues:
          - name: lab
          - name: owner
            resources: { guaranteed: { vcore: 8, memory: 8Gi } }
            properties: { preemption.delay: 1s }`;

/** The guide's Job in another size. Each member needs a node, and runs for an hour. */
function jobOf(name: string, size: number, queue = "root.lab"): Json {
  const text = JSON.stringify(guideManifest)
    .replace(/(parallelism|completions|minMember\\)": ?4/g, `$1":${size}`)
    .replaceAll('"60s"', '"1h"')
    .replace("root.lab", queue);
  return { ...JSON.parse(text), metadata: { name } };
}

/** Waits until eight pods of "train" are in a phase. */
async function untilAll(phase: string): Promise<Json[]> {
  const list = async () =>
    (await cluster.pods("train")).filter(({ status }) => status.phase === phase);
  await until(async () => expect(await list()).toHaveLength(8), 120_000);
  return list();
}

async function failAll(): Promise<void> {
  for (const { metadata } of await untilAll("Running")) await endPod(cluster.bed, metadata.name);
}

test("the guide's Job keeps its nodes through two crashes, and runs next after a preemption", async () => {
  const { bed } = cluster;
  const [train, urgent] = [jobOf("train", 8), jobOf("urgent", 8, "root.owner")];
  await bed.addNodes(8, { cpu: 1 });
  await cluster.setQueues({ data: { "queues.yaml": queues } });
  await cluster.start();
  await cluster.add(train);
  await untilAll("Running");
  await cluster.add(...[2, 4, 8].map((size) => jobOf(`later${size}`, size)));
  await until(async () => expect(await cluster.pods("later")).toHaveLength(14));

  await failAll();
  await failAll();
  await untilAll("Running");
  expect(await cluster.nodesOf("later")).toEqual([]);

  await cluster.add(urgent);
  await cluster.untilBound("urgent", 8);
  for (const { metadata } of await untilAll("Pending"))
    await cluster.untilPending(metadata.name, /position 1 /);
  await remove(bed, urgent);
  await untilAll("Running");
  expect(await cluster.nodesOf("later")).toEqual([]);
  expect((await bed.api.get(pathOf(train))).status.failed).toBe(16);
});
