// @module-tag operators
import { beforeAll, expect, test } from "vitest";
import { remove } from "../bed/apply.js";
import { startMpiOperator } from "../bed/operators.js";
import { inQueue } from "../support/objects.js";
import { OperatorCluster, smallNodes, smallPod } from "../support/operator-cluster.js";
import { mpiJob } from "../support/recipes.js";

const cluster = new OperatorCluster();
const urgent = smallPod("urgent", inQueue("high"));

beforeAll(() => startMpiOperator(cluster.bed));

/** Fills the cluster with an MPIJob, and has another queue reclaim one node. */
async function reclaimFrom(spec = {}): Promise<void> {
  await cluster.add(...smallNodes("a1 a2 a3 a4"), mpiJob(spec));
  await cluster.start();
  await cluster.untilRunning("solve", 4);
  await cluster.add(urgent);
  await cluster.untilRunning("urgent", 1);
  await cluster.untilSettled();
}

test("an MPIJob is preempted whole, and starts again without having used a retry", async () => {
  await reclaimFrom();
  await cluster.untilRunning("solve", 0);
  await remove(cluster.bed, urgent);
  await cluster.untilRunning("solve", 4);
  const launcher = await cluster.bed.api.get(
    "/apis/batch/v1/namespaces/default/jobs/solve-launcher",
  );
  expect(launcher.status.failed ?? 0).toBe(0);
});

test("an elastic MPIJob loses only a surplus worker", async () => {
  await reclaimFrom({ runPolicy: { schedulingPolicy: { minAvailable: 3 } } });
  expect(await cluster.untilRunning("solve", 3)).toContainEqual(expect.stringMatching(/launcher/));
});
