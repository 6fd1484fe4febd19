import { expect, test } from "vitest";
import { DeviceCluster } from "../support/device-cluster.js";
import { bareNode, claimingPods, gpuNode, gpus, slice } from "../support/devices.js";
import { annotated, driver, labelled, merge, pod, pods } from "../support/objects.js";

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
