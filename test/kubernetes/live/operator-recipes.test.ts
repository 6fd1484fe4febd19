// @module-tag operators
import { cp, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { until } from "../bed/until.js";
import { manifests, podsPath } from "../support/installed-cluster.js";
import { inQueue, labelled } from "../support/objects.js";
import {
  OperatorCluster,
  operatorQueues,
  smallNodes,
  smallPod,
} from "../support/operator-cluster.js";
import { jobSet, leaderWorkerSet, rayCluster } from "../support/recipes.js";

const cluster = new OperatorCluster();

/** Checks a gang of one-core pods in `root.lab`, on a cluster that is one node short. */
async function expectStartsOnlyWithOneMoreNode(prefix: string, size: number): Promise<void> {
  await cluster.untilCreated(prefix, size);
  await cluster.untilSettled();
  expect(await cluster.running()).toEqual([]);
  await cluster.add(...smallNodes("b1"));
  await cluster.untilRunning(prefix, size);
  await cluster.add(...smallNodes("b2"), smallPod("extra", inQueue("lab")));
  await cluster.untilPending("extra", /queue root\.lab/);
}

async function startWithQuota(cores: number): Promise<void> {
  await cluster.setQueues(operatorQueues(cores));
  await cluster.start();
}

/** Installs the shipped manifests with another setting, and returns the Deployment's arguments. */
async function install(schedulerNames: string): Promise<string[]> {
  const folder = join(cluster.bed.folder, schedulerNames);
  await cp(manifests, folder, { recursive: true });
  const file = join(folder, "kustomization.yaml");
  const text = await readFile(file, "utf8");
  await writeFile(
    file,
    text.replace("schedulerNames=ganger\n", `schedulerNames=${schedulerNames}\n`),
  );
  await cluster.bed.kubectl("apply", "-k", folder);
  const deployment = "/apis/apps/v1/namespaces/ganger/deployments/ganger";
  const { spec } = await cluster.bed.api.get(deployment);
  await cluster.bed.api.delete(deployment);
  const args: string[] = spec.template.spec.containers[0].args;
  return args.filter((arg) => arg.startsWith("--scheduler-name"));
}

describe("the recipes of the guide wait whole, start whole and count against their queue", () => {
  test.each(["yunikorn", "volcano", "scheduler-plugins"])("RayCluster, %s", async (mode) => {
    await cluster.useKubeRay(mode);
    await cluster.add(...smallNodes("a1 a2 a3"), rayCluster());
    await startWithQuota(4);
    await expectStartsOnlyWithOneMoreNode("ray", 4);
  });

  test("JobSet", async () => {
    await cluster.add(...smallNodes("a1 a2 a3"), jobSet());
    await startWithQuota(4);
    await expectStartsOnlyWithOneMoreNode("train", 4);
  });

  test("LeaderWorkerSet", async () => {
    const set = leaderWorkerSet("serve", { replicas: 1, startupPolicy: "LeaderCreated" });
    await cluster.add(...smallNodes("a1 a2"), set);
    await startWithQuota(3);
    await expectStartsOnlyWithOneMoreNode("serve", 3);
  });
});

describe("the scheduler names in the kustomization", () => {
  test("decide whose pods are scheduled and protected from relabelling", async () => {
    await cluster.useKubeRay("yunikorn");
    await cluster.add(...smallNodes("a1 a2 a3 a4"), rayCluster());
    await cluster.start(...(await install("ganger")));
    const [head] = await cluster.untilCreated("ray", 4);
    await cluster.untilSettled();
    expect(await cluster.running()).toEqual([]);
    await cluster.start(...(await install("ganger,yunikorn")));
    await cluster.untilRunning("ray", 4);
    await until(() =>
      expect(
        cluster.bed.api.patch(`${podsPath}/${head}?dryRun=All`, labelled({ queue: "root.other" })),
      ).rejects.toThrow("queue and user of a bound pod cannot be changed"),
    );
  });

  test("name the Lease by the first, which the service account may renew", async () => {
    await cluster.add(...smallNodes("a1"), smallPod("single"));
    await cluster.start(...(await install("volcano,ganger")));
    await cluster.untilRunning("single", 1);
    await until(async () => {
      const { spec } = await cluster.bed.api.get(
        "/apis/coordination.k8s.io/v1/namespaces/ganger/leases/volcano",
      );
      expect(Date.parse(spec.renewTime) - Date.parse(spec.acquireTime)).toBeGreaterThan(500);
    });
  });
});
