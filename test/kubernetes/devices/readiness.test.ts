import { describe, expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { DeviceCluster } from "../support/device-cluster.js";
import * as make from "../support/devices.js";
import { container, merge, pod, terminating } from "../support/objects.js";

const { claimingPod, deviceClaim, gpuNode, gpus, slice, where } = make;
const slowDevice = { bindingConditions: ["Attached"], bindingFailureConditions: ["Broken"] };
const reporting = (device: string, type = "Attached", status = "True"): Json => ({
  status: {
    devices: [{ driver: make.gpuDriver, pool: "a1", device, conditions: [{ type, status }] }],
  },
});
/** The pod `train`, whose claim `d0` needs the device `d0`, and `d1` the device `d1`. */
const withTwoClaims = [
  ...[0, 1].map((i) => deviceClaim(`d${i}`, gpus(1, where(`index == ${i}`)))),
  pod("train", container(0), {
    spec: { resourceClaims: ["d0", "d1"].map((name) => ({ name, resourceClaimName: name })) },
  }),
];
const waiting = () =>
  new DeviceCluster(...gpuNode("a1", [slowDevice]), ...claimingPod("train", gpus(1)));

describe.each(["d0", "d1"])("a pod with two claims, of which %s reports first,", (first) => {
  const reported = (type: string) =>
    new DeviceCluster(...gpuNode("a1", [slowDevice, slowDevice]), ...withTwoClaims).patch(
      `ResourceClaim/${first}`,
      reporting(first, type),
    );

  test("waits for the other", () => {
    const [cluster, other] = [reported("Attached"), first === "d0" ? "d1" : "d0"];
    expect(cluster.nodesOf("train")).toBe("");
    expect(cluster.patch(`ResourceClaim/${other}`, reporting(other)).nodesOf("train")).toBe("a1");
  });

  test("gives up both if that is a failure", () => {
    expect(reported("Broken").allocated).toEqual([]);
  });
});

test.each([
  ["the condition is false", reporting("d0", "Attached", "False")],
  ["only another device is ready", reporting("d1")],
  ["its claim is being deleted", merge(reporting("d0"), terminating)],
])("a pod is not bound if %s", (_, change) => {
  expect(waiting().patch("ResourceClaim/train", change).nodesOf("train")).toBe("");
});

test("a claim that is deallocated before the binding is allocated again", () => {
  const cluster = waiting().add(...gpuNode("b1", 1), slice("a1", [slowDevice, {}]));
  const { status: _, ...deallocated } = cluster.claim("train");
  expect(cluster.add(deallocated).nodesOf("train")).not.toBe("");
  expect(cluster.devicesOf("train")).toMatch(/a1\/d1|b1\/d0/);
});

test.each([
  ["its allocation", "1970-01-01T00:00:00Z", 600_000],
  ["its start, if the allocation has no timestamp", undefined, 900_000],
])("a new leader waits for ten minutes from %s", (_, allocationTimestamp, deadline) => {
  const cluster = waiting().wait(300_000);
  cluster.patch("ResourceClaim/train", { status: { allocation: { allocationTimestamp } } });
  cluster.restart().add(...gpuNode("b1", 1));
  expect(cluster.wait(3_600_000).boundAt("train")).toBe(deadline);
});

test("a write that never shows is sent once, and given up after ten minutes", () => {
  const cluster = new DeviceCluster(...gpuNode("a1", 1));
  let writes = 0;
  cluster.isSlow = (each) =>
    each.kind === "reserveDevices" && each.nodeName === "a1" && ++writes > 0;
  cluster.add(...claimingPod("train", gpus(1))).add(...gpuNode("b1", 1));
  expect([cluster.wait(3_600_000).boundAt("train"), writes]).toEqual([600_000, 1]);
});

test("no claim of a pod is written while another claim has one of its devices", () => {
  const cluster = new DeviceCluster(...gpuNode("a1", 2), ...claimingPod("old", gpus(1)));
  expect(cluster.delete("Pod/old").add(...withTwoClaims).allocated).toEqual(["a1/d0"]);
  expect(cluster.deallocate().nodesOf("train")).toBe("a1");
});

describe("a device that its driver no longer lists", () => {
  const replaced = slice("a1", [{ name: "new" }]);

  test("is used if its allocation has been sent", () => {
    const cluster = new DeviceCluster(...gpuNode("a1", 1)).delayWrites("train");
    cluster.add(...claimingPod("train", gpus(1))).add(replaced);
    expect([cluster.landWrites().nodesOf("train"), cluster.allocated]).toEqual(["a1", ["a1/d0"]]);
  });

  test("is not allocated", () => {
    const cluster = new DeviceCluster(...gpuNode("a1", 1), ...claimingPod("old", gpus(1)));
    cluster.delete("Pod/old").add(...claimingPod("train", gpus(1)));
    expect(cluster.add(replaced).deallocate().wait(30_000).allocated).toEqual(["a1/new"]);
  });
});
