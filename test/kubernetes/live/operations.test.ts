import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { selectedNodeKey } from "../../../src/kubernetes/objects/read-storage.js";
import type { Json } from "../bed/api.js";
import { podGroupVersion } from "../bed/api-server.js";
import { admissionPolicy, pathOf } from "../bed/apply.js";
import { until } from "../bed/until.js";
import {
  InstalledCluster,
  manifests,
  podsPath,
  scheduledCondition,
} from "../support/installed-cluster.js";
import {
  annotated,
  claim,
  container,
  driver,
  foreign,
  gpu,
  inGang,
  inPodGroup,
  inQueue,
  labelled,
  localClass,
  mounting,
  node,
  nodes,
  object,
  onlyInZone,
  pod,
  podGroup,
  pods,
  queueFile,
  runningOn,
  storageClass,
  volume,
} from "../support/objects.js";

const cluster = new InstalledCluster({ hasControllers: true });
const prod = inQueue("org.prod");

/** Admission policies take effect after a short delay. */
function untilDenied(path: string, body: Json): Promise<void> {
  return until(() =>
    expect(cluster.bed.api.post(`${path}?dryRun=All`, body)).rejects.toThrow(/denied by test/),
  );
}

test("a gang avoids a node on which bindings are denied, or is not bound at all", {
  tags: ["native"],
}, async () => {
  await cluster.add(...admissionPolicy("node", "pods/binding", "object.target.name != 'a0'"));
  await cluster.add(...nodes("a0 a1 a2 a3 a4 a5"), ...pods("train", 4, inGang("train", 4)));
  await untilDenied(`${podsPath}/train-0/binding`, {
    metadata: { name: "train-0" },
    target: { name: "a0" },
  });
  await cluster.start();
  await cluster.untilBound("train", 4);
  expect(cluster.log()).toContain("denied by test");
  await cluster.add(
    podGroup("next", 2, {}, await podGroupVersion()),
    ...pods("next", 2, inPodGroup("next")),
  );
  await cluster.untilPending("next-0", /denied by test/);
  expect(await cluster.nodesOf("next")).toEqual([]);
});

test("a denied placeholder image releases the reservation, and another image works", async () => {
  const imagePullSecrets = [{ name: "mirror" }];
  await cluster.add(
    ...admissionPolicy("image", "pods", "!object.spec.containers[0].image.contains('pause')"),
  );
  await untilDenied(podsPath, pod("probe", container(0, { image: "pause" })));
  await cluster.add(...nodes("a1 b1"), driver("spark", 2, { spec: { imagePullSecrets } }));
  await cluster.start();
  await cluster.untilPending("spark-driver", /refuses a placeholder pod.*denied by test/);
  await cluster.add(...pods("other", 2));
  await cluster.untilBound("other", 2);
  expect(await cluster.nodesOf("spark")).toEqual([]);
  await cluster.start("--placeholder-image", "example.com/idle");
  await cluster.add(...nodes("c1 c2"));
  await cluster.untilBound("spark", 3);
  const [placeholder] = await cluster.pods("spark-driver-");
  expect(placeholder.spec).toMatchObject({
    imagePullSecrets,
    containers: [{ image: "example.com/idle" }],
  });
});

test("a compressed queue file applies, and only pods within its quota ask for nodes", async () => {
  await cluster.setQueues({
    binaryData: { "queues.yaml.gz": gzipSync(queueFile).toString("base64") },
  });
  await cluster.add(
    node("a1", { status: { allocatable: { [gpu]: "0" } } }),
    ...pods("x", 5, inQueue("small")),
  );
  await cluster.start();
  await until(async () => {
    const reasons = (await cluster.pods()).map((each) => scheduledCondition(each)?.reason);
    expect(reasons.sort()).toEqual([...Array(4).fill("SchedulingSkipped"), "Unschedulable"]);
  });
  await cluster.setQueues({ data: { "queue.yaml": queueFile } });
  await until(async () =>
    expect(await cluster.bed.kubectl("-n", "ganger", "get", "events")).toContain(
      "defines no queues",
    ),
  );
  expect(cluster.log()).toContain("defines no queues");
});

test("a gang preempts for all its members or not at all, and nominates their nodes", async () => {
  await cluster.add(
    ...nodes("a1 b1"),
    pod("x-0", runningOn("a1")),
    pod("theirs", foreign, runningOn("b1")),
  );
  await cluster.add(...pods("train", 2, inGang("train", 2), prod));
  await cluster.start();
  await cluster.untilPending("train-0", /^Unschedulable/);
  expect(await cluster.nodesOf("x")).toEqual(["a1"]);
  await cluster.kill();
  await cluster.add(node("c1"), pod("x-1", runningOn("c1")));
  // The victims keep terminating while the simulated kubelet is paused.
  await cluster.bed.whilePaused("kwok", async () => {
    await cluster.start();
    await until(async () => {
      expect(
        (await cluster.pods("train")).map(({ status }) => status.nominatedNodeName).sort(),
      ).toEqual(["a1", "c1"]);
    });
  });
  await cluster.untilBound("train", 2);
  expect(await cluster.nodesOf("x")).toEqual([]);
});

test("an annotation makes a YuniKorn gang be preempted as a unit", async () => {
  await cluster.add(
    ...nodes("a1 a2 b1 b2"),
    ...pods("train", 4, inGang("train", 4), annotated({ "ganger/disruption": "gang" })),
  );
  await cluster.start();
  await cluster.untilBound("train", 4);
  await cluster.add(pod("urgent", prod));
  await cluster.untilBound("urgent", 1);
  await cluster.untilBound("train", 0);
});

test.each(["a1", "b1"])("a disruption budget protects the pod on %s", async (on) => {
  const spec = { maxUnavailable: 0, selector: { matchLabels: { on } } };
  await cluster.add(
    ...nodes("a1 b1"),
    object("policy/v1", "PodDisruptionBudget", "budget", { spec }),
  );
  await cluster.add(
    ...["a1", "b1"].map((name) => pod(`x-${name}`, runningOn(name), labelled({ on: name }))),
    pod("urgent", prod),
  );
  await cluster.start();
  await cluster.untilBound("urgent", 1);
  expect(await cluster.nodesOf("x")).toEqual([on]);
});

test("a gang is bound once its local and its ephemeral volume are", async () => {
  const { api } = cluster.bed;
  const scratch = claim("train-1-tmp", "disk");
  const volumes = [{ name: "tmp", ephemeral: { volumeClaimTemplate: { spec: scratch.spec } } }];
  await cluster.add(
    ...nodes("a1 b1 c1"),
    localClass,
    storageClass("disk", onlyInZone("b")),
    volume("ssd", "local", "c1"),
    claim("data", "local"),
  );
  await cluster.add(
    pod("train-0", inGang("train", 2), mounting("data")),
    pod("train-1", inGang("train", 2), { spec: { volumes } }),
  );
  await cluster.start();
  const { namespace, name, uid } = await until(async () => {
    expect((await api.get(pathOf(claim("data", "")))).status.phase).toBe("Bound");
    const { metadata } = await api.get(pathOf(scratch));
    expect(metadata.annotations[selectedNodeKey]).toBe("b1");
    return metadata;
  });
  await cluster.untilPending("train-0", /waiting for .* to be bound/);
  expect(await cluster.nodesOf("train")).toEqual([]);
  await cluster.add(volume("new", "disk", "b", { spec: { claimRef: { namespace, name, uid } } }));
  await until(async () => expect(await cluster.nodesOf("train")).toEqual(["b1", "c1"]));
});

test("the example queues pack GPUs", async () => {
  await cluster.bed.kubectl("replace", "-f", `${manifests}/queues.yaml`);
  await cluster.add(...nodes("a1 a2 b1 b2"), ...pods("small", 4, container(1)));
  await cluster.start();
  await cluster.untilBound("small", 4);
  await cluster.add(...pods("large", 3));
  await cluster.untilBound("large", 3);
});

test("a lost lease is logged once, and scheduling resumes", async () => {
  await cluster.start();
  await cluster.bed.whilePaused("kube-apiserver", () =>
    until(async () => expect(cluster.log()).toContain("lost the lease")),
  );
  await cluster.add(node("a1"), pod("after"));
  await cluster.untilBound("after", 1);
  expect(cluster.log().match(/lost the lease/g)).toHaveLength(1);
});
