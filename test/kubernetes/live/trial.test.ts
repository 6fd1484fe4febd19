// The step `oldest` of CI repeats this file on the oldest supported Kubernetes.
import { expect, test } from "vitest";
import { gangerLater } from "../../support/cli.js";
import { crd, create } from "../bed/apply.js";
import { until } from "../bed/until.js";
import { InstalledCluster } from "../support/installed-cluster.js";
import {
  annotated,
  gpu,
  inGang,
  lastingJob,
  merge,
  nodes,
  object,
  pod,
  runningOn,
} from "../support/objects.js";
import { trialKubeconfig } from "../support/tenants.js";

const cluster = new InstalledCluster({ hasControllers: true });

test("a reader tries ganger on the Jobs and queues of Volcano", async () => {
  const version = "scheduling.volcano.sh/v1beta1";
  const inLab = merge(
    { spec: { schedulerName: "volcano" } },
    annotated({ "scheduling.volcano.sh/queue-name": "lab" }),
  );
  await create(cluster.bed, merge(crd(version, "Queue"), { spec: { scope: "Cluster" } }));
  await until(() =>
    create(cluster.bed, object(version, "Queue", "lab", { spec: { capability: { [gpu]: 8 } } })),
  );
  await cluster.add(
    ...nodes("a1 a2"),
    pod("first", inLab, runningOn("a1")),
    lastingJob("next", 1, inLab),
  );
  await until(async () => expect(await cluster.pods("next")).toHaveLength(1));
  const source = ["--kubeconfig", await trialKubeconfig(cluster.bed)];
  const { stdout, stderr } = await gangerLater("explain", ...source);
  expect(stderr).toBe("");
  // With its gang gates on, Kubernetes 1.38 generates a PodGroup, which names the application.
  expect(stdout).toMatch(/(next|PodGroup\/next-\S+)" waits in queue root.lab: .* 8 of 8 nvidia/);
  expect((await gangerLater("explain", "next", ...source)).stdout).toContain("8 of 8 nvidia");
  expect((await gangerLater("entitlement", "root.lab", ...source)).stdout).toMatch(
    /gpu +8 +- +8 +8 +0/,
  );
  expect((await gangerLater("what-if", "--end", "first", ...source)).stdout).toContain("next");
});

test("a Job's gang starts whole, and the next one shows its position", async () => {
  const gang = (name: string) =>
    lastingJob(name, 2, inGang(name, 2), { spec: { schedulerName: "ganger" } });
  await cluster.add(...nodes("a1 a2 a3"), gang("one"));
  await cluster.start();
  await cluster.untilBound("one", 2);
  await cluster.add(gang("two"));
  const name = await until(async () => (await cluster.pods("two"))[1].metadata.name);
  await cluster.untilPending(name, /position 1 in queue root.default$/);
  expect(await cluster.nodesOf("two")).toEqual([]);
});
