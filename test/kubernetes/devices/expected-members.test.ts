import { expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { DeviceCluster } from "../support/device-cluster.js";
import {
  bareNode,
  claimingPod,
  claimingPods,
  deviceClaim,
  gpuNode,
  gpus,
  slice,
  using,
  where,
  withAttributes,
} from "../support/devices.js";
import {
  annotated,
  driver,
  gpu,
  inQueue,
  inTaskGroups,
  labelled,
  merge,
  pod,
  pods,
} from "../support/objects.js";
import { exclusiveGroup, group, inGroup, inPhase, job, ownedBy } from "../support/operator-pods.js";

const twoNodes = [...gpuNode("a1", 8), ...gpuNode("a2", 8)];
const executor = merge(
  labelled({ "yunikorn.apache.org/app-id": "spark" }),
  annotated({ "yunikorn.apache.org/task-group-name": "workers" }),
);

test.for([
  ["plain requests", pods("executor", 2, executor)],
  ["claims", claimingPods("executor", 2, gpus(8), executor)],
] as const)("a driver starts, and devices are held for executors with %s", ([, executors]) => {
  const cluster = new DeviceCluster(...twoNodes, driver("spark", 2)).wait(5000);
  expect(cluster.nodesOf("spark-driver")).not.toBe("");
  expect([...cluster.objects.values()].filter(({ kind }) => kind === "Pod")).toHaveLength(1);
  cluster.add(pod("other")).wait(1000);
  cluster.add(...executors).wait(5000);
  expect(cluster.nodesOf("executor").split(" ").sort()).toEqual(["a1", "a2"]);
  expect(cluster.nodesOf("other")).toBe("");
});

test("a driver waits until the devices of its executors are published", () => {
  const cluster = new DeviceCluster(bareNode("a1"), bareNode("a2"), driver("spark", 2)).wait(5000);
  expect(cluster.add(slice("a1", 8)).wait(5000).nodesOf("spark")).toBe("");
  expect(cluster.add(slice("a2", 8)).wait(5000).nodesOf("spark-driver")).not.toBe("");
});

const [large, small] = [withAttributes({ model: "large" }), withAttributes({ model: "small" })];
const onlyLarge = where('model == "large"');
const lws = "leaderworkerset.sigs.k8s.io/";
const ofTwo = (name: string, index: number): Json =>
  merge(
    labelled({ [`${lws}group-key`]: name, [`${lws}worker-index`]: `${index}` }),
    annotated({ [`${lws}size`]: "2" }),
  );
const lwsMember = (name: string, index: number, devices: Json, ...more: Json[]): Json[] =>
  claimingPod(`${name}-${index}`, devices, inGroup(name), ofTwo(name, index), ...more);
const lwsGroup = (name: string, minMember: number, stated: Json = {}): Json =>
  group(name, minMember, undefined, { spec: { minResources: { cpu: "2", ...stated } } });

test.for(["PodGroup", "task group"])("leaders with claims leave room for workers: %s", (format) => {
  const taskGroups = [{ name: "workers", minMember: 2, minResource: { cpu: "1" } }];
  const member = (name: string, index: number): Json[] =>
    format === "PodGroup"
      ? lwsMember(name, index, gpus(8))
      : claimingPod(
          `${name}-${index}`,
          gpus(8),
          inTaskGroups(name, taskGroups),
          ofTwo(name, index),
        );
  const leaders = ["p", "q"].flatMap((name) => [lwsGroup(name, 1), ...member(name, 0)]);
  const cluster = new DeviceCluster(...twoNodes, ...leaders).wait(5000);
  expect(cluster.allocated).toHaveLength(8);
  cluster.add(...member("p", 1)).wait(3000);
  expect(cluster.nodesOf("p").split(" ").sort()).toEqual(["a1", "a2"]);
  expect(cluster.nodesOf("q")).toBe("");
});

test("a new leader holds the devices of expected workers again", () => {
  const cluster = new DeviceCluster(...twoNodes, lwsGroup("p", 1), ...lwsMember("p", 0, gpus(8)));
  cluster.wait(3000).restart().add(pod("other")).wait(3000);
  expect(cluster.nodesOf("other")).toBe("");
});

test.for([
  ["too few devices", [large]],
  ["too few matching devices", [large, small]],
] as const)("an exclusive leader avoids a rack with %s for its worker", ([, devices]) => {
  const member = (index: number) => lwsMember("p", index, gpus(1, onlyLarge), exclusiveGroup("p"));
  const racks = [gpuNode("a1", [...devices]), gpuNode("b1", [large]), gpuNode("b2", [large])];
  const cluster = new DeviceCluster(...racks.flat(), lwsGroup("p", 2), ...member(0)).wait(3000);
  cluster.add(...member(1)).wait(3000);
  expect(cluster.nodesOf("p").split(" ").sort()).toEqual(["b1", "b2"]);
});

test.for([
  ["waits if its workers would exceed the quota", {}, ""],
  ["starts if minResources leaves no devices for workers", { [gpu]: "2" }, "a1"],
] as const)("a leader with claims %s", ([, stated, expected]) => {
  const leader = lwsMember("p", 0, gpus(2), inQueue("pair"));
  const cluster = new DeviceCluster(...gpuNode("a1", 8), lwsGroup("p", 1, stated), ...leader);
  expect(cluster.wait(3000).nodesOf("p")).toBe(expected);
});

test("a claim that a leader names is not expected again for its workers", () => {
  const leader = pod("p-0", using("shared"), inGroup("p"), ofTwo("p", 0));
  const objects = [deviceClaim("shared", gpus(2)), lwsGroup("p", 1), leader];
  expect(new DeviceCluster(...gpuNode("a1", 2), ...objects).wait(3000).nodesOf("p")).toBe("a1");
});

const ofJob = merge(inGroup("g"), ownedBy("Job", "train"));
const replacement = claimingPod("g-2", gpus(1, onlyLarge), ofJob);
const runningJob = (): DeviceCluster =>
  new DeviceCluster(
    ...gpuNode("a1", [large, large, small, small]),
    job("train", 2),
    group("g", 2),
    ...claimingPods("g", 2, gpus(1, onlyLarge), ofJob),
  ).wait(3000);
const fail = (cluster: DeviceCluster): DeviceCluster =>
  cluster.patch("Pod/g-0", inPhase("Failed")).finish("g-0").wait(1000);

test.for([
  ["the same kind", onlyLarge, ""],
  ["any kind", {}, "a1/d2"],
] as const)("a held place keeps its device from a claim for %s", ([, selector, expected]) => {
  const cluster = fail(runningJob()).add(...claimingPod("other", gpus(1, selector)));
  cluster
    .wait(9000)
    .add(...replacement)
    .wait(1000);
  expect([cluster.devicesOf("g-2"), cluster.devicesOf("other")]).toEqual(["a1/d0", expected]);
});

test("a replacement gets its device if another claim arrives with it", () => {
  const cluster = fail(runningJob()).add(...claimingPod("other", gpus(1)), ...replacement);
  expect([cluster.devicesOf("g-2"), cluster.devicesOf("other")]).toEqual(["a1/d0", "a1/d2"]);
});

test.for(["expires", "is withdrawn"])("a held device is free once its place %s", (how) => {
  const cluster = fail(runningJob().add(...claimingPod("other", gpus(1, onlyLarge))));
  expect(cluster.pending("other")?.sentence).toContain("the matching devices are in use");
  if (how === "expires") cluster.wait(300_000);
  else cluster.patch("Job/train", { spec: { parallelism: 1 } }).wait(1000);
  expect(cluster.devicesOf("other")).toBe("a1/d0");
});
