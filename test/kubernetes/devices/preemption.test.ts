import { describe, expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { DeviceCluster } from "../support/device-cluster.js";
import {
  allocatedOn,
  claimingPod,
  claimingPods,
  deviceClaim,
  gpuNode,
  gpus,
  using,
  where,
} from "../support/devices.js";
import { container, inPodGroup, merge, pod, podGroup } from "../support/objects.js";
import { urgent } from "../support/urgent-queue.js";

const high = (devices = gpus(1)): Json[] => claimingPod("high", devices, urgent(9));
const nominated = (nominatedNodeName: string): Json => ({ status: { nominatedNodeName } });
/** A pod that has run on `a1` for a minute, and that a preemptor could evict. */
const withBystander = (): DeviceCluster =>
  new DeviceCluster(...gpuNode("a1", 1), ...claimingPod("running", gpus(1), urgent(1))).wait(
    60_000,
  );

describe.for(["a claim", "a plain request"])("a victim with %s", (style) => {
  const low =
    style === "a claim"
      ? claimingPod("low", gpus(1), urgent(0))
      : [pod("low", container(1), urgent(0))];
  const writing = (): DeviceCluster =>
    withBystander()
      .delayWrites("low")
      .add(...gpuNode("a2", 1), ...low)
      .wait(100)
      .add(...high());

  test.for([1200, 5900, 10_000])("whose write takes %i ms is the only one", (ms) => {
    const cluster = writing().wait(ms).landWrites();
    expect([cluster.nodesOf("high"), cluster.allocated]).toEqual(["a2", ["a1/d0", "a2/d0"]]);
    expect([cluster.wait(60_000).evicted, cluster.nodesOf("low")]).toEqual([[], ""]);
  });

  test("whose write arrives after a change of leader is the only one", () => {
    const cluster = writing().wait(1200).patch("Pod/high", nominated("a2"));
    expect(cluster.restart().landWrites().wait(60_000).evicted).toEqual([]);
    expect([cluster.nodesOf("high"), cluster.allocated]).toEqual(["a2", ["a1/d0", "a2/d0"]]);
  });
});

test("a victim that is deleted while its write is in flight is the only one", () => {
  const cluster = withBystander().delayWrites("low");
  cluster.add(...gpuNode("a2", 1), ...claimingPod("low", gpus(1), urgent(0))).wait(100);
  cluster.add(...high()).wait(1200);
  cluster.delete("Pod/low").landWrites().wait(10_000);
  expect([cluster.evicted, cluster.deallocate().nodesOf("high")]).toEqual([[], "a2"]);
});

test("a victim does not return to the device that its late write has allocated", () => {
  const cluster = withBystander().delayWrites("low");
  cluster.add(...gpuNode("a2", 2), ...claimingPod("low", gpus(1), urgent(0))).wait(100);
  cluster.add(...high(gpus(1, where("index == 0")))).wait(1200);
  cluster.landWrites().wait(60_000);
  expect([cluster.evicted, cluster.devicesOf("high")]).toEqual([[], "a2/d0"]);
  expect([cluster.nodesOf("low"), cluster.devicesOf("low")]).toEqual(["a2", "a2/d1"]);
});

test("a preemptor takes the device that an earlier leader wrote for a waiting gang", () => {
  const [claim, member] = claimingPod("low", gpus(1), urgent(0), inPodGroup("low"));
  const written = merge(claim, allocatedOn("a2", ["d0"], "low"));
  const cluster = withBystander().add(...gpuNode("a2", 1), podGroup("low", 2), written, member);
  cluster.add(...high()).wait(60_000);
  expect([cluster.evicted, cluster.nodesOf("high")]).toEqual([[], "a2"]);
});

describe("a new leader evicts nothing more", () => {
  const preempting = (): DeviceCluster =>
    withBystander()
      .add(...gpuNode("a2", 1), ...claimingPod("low", gpus(1), urgent(0)))
      .add(...high())
      .wait(5000)
      .patch("Pod/high", nominated("a2"));

  test.for(["terminates", "is gone"])("if it takes over when the victim %s", (when) => {
    const cluster = preempting();
    if (when === "terminates") cluster.restart().wait(10_000).delete("Pod/low");
    else cluster.delete("Pod/low").restart();
    expect(cluster.wait(30_000).pending("high")).toMatchObject({ nominatedNodeName: "a2" });
    expect([cluster.evicted, cluster.deallocate().nodesOf("high")]).toEqual([["low"], "a2"]);
  });

  test("for a minute, if the claim is never deallocated", () => {
    const cluster = preempting().delete("Pod/low").restart();
    expect(cluster.wait(59_000).evicted).toEqual(["low"]);
    expect(cluster.wait(10_000).evicted).toEqual(["low", "running"]);
  });
});

describe.for(["the same leader", "a new leader"])("under %s", (leader) => {
  const preempt = (cluster: DeviceCluster, devices: Json): DeviceCluster => {
    cluster.add(...high(devices)).wait(5000);
    cluster.patch("Pod/high", nominated("a1"));
    return leader === "a new leader" ? cluster.restart() : cluster;
  };

  test("a preemptor keeps the free devices that it needs besides its victim's", () => {
    const cluster = new DeviceCluster(
      ...gpuNode("a1", 4),
      ...claimingPod("low", gpus(1), urgent(0)),
    );
    preempt(cluster, gpus(2, where("index < 2")));
    cluster.add(...claimingPods("other", 1, gpus(1), urgent(0))).wait(5000);
    expect(cluster.devicesOf("other-0")).toBe("a1/d2");
    cluster.finish("low").wait(5000);
    expect([cluster.evicted, cluster.devicesOf("high")]).toEqual([["low"], "a1/d0 a1/d1"]);
  });

  test("the replacement of a victim does not keep their shared claim allocated", () => {
    const sharing = (name: string): Json => pod(name, using("shared"), urgent(0));
    const cluster = new DeviceCluster(
      ...gpuNode("a1", 2),
      deviceClaim("shared", gpus(1)),
      sharing("low"),
    );
    preempt(cluster, gpus(1, where("index == 0")));
    cluster.add(sharing("next")).wait(5000).delete("Pod/low").wait(5000);
    cluster.deallocate().wait(5000);
    expect([cluster.evicted, cluster.devicesOf("high")]).toEqual([["low"], "a1/d0"]);
    expect([cluster.nodesOf("next"), cluster.devicesOf("shared")]).toEqual(["a1", "a1/d1"]);
  });
});
