import { describe, expect, test } from "vitest";
import { pendingReasons } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import type { Json } from "../bed/api.js";
import {
  bareNode,
  claimingPods,
  claimTemplate,
  deviceClaim,
  deviceClass,
  fromTemplate,
  gpuClass,
  gpus,
  slice,
  using,
} from "../support/devices.js";
import { container, inPodGroup, object, pod, podGroup, pods } from "../support/objects.js";
import { nodesIn, offline } from "../support/offline-devices.js";

const nodes = ["a1", "a2", "b1", "b2"].map((name) => bareNode(name));

describe("offline", () => {
  test("claims come from templates and ComputeDomains", () => {
    const channel = { resourceClaimTemplate: { name: "channel" } };
    const cluster = offline(
      ...nodes,
      gpuClass,
      deviceClass("compute-domain-default-channel.nvidia.com", "channels"),
      slice("a2", 1),
      slice("b2", 1, { driver: "channels" }),
      claimTemplate("gpu", gpus(1)),
      object("resource.nvidia.com/v1beta1", "ComputeDomain", "domain", { spec: { channel } }),
      ...pods("train-a", 2, fromTemplate("gpu")),
      ...pods("train-b", 2, fromTemplate("channel")),
    );
    expect([nodesIn(cluster), cluster.warnings]).toEqual(["a2 b2", []]);
  });

  test("claims and templates of v1beta1 are converted", () => {
    const devices = { requests: [{ name: "gpu", deviceClassName: "gpu", count: 2 }] };
    const older = (each: Json): Json => ({ ...each, apiVersion: "resource.k8s.io/v1beta1" });
    const cluster = offline(
      ...nodes,
      gpuClass,
      slice("a1", 3),
      slice("b1", 3),
      older(claimTemplate("two", devices)),
      older(deviceClaim("own", devices)),
      pod("train-a", fromTemplate("two")),
      pod("train-b", using("own")),
    );
    expect(nodesIn(cluster)).toBe("a1 b1");
    const invalid = claimTemplate("bad", { requests: [{ ...devices.requests[0], count: "2" }] });
    expect(() => offline(older(invalid))).toThrow(/ResourceClaimTemplate bad: .*count/);
  });

  test("a copied node has devices of its own", () => {
    const cluster = offline(
      gpuClass,
      ...nodes,
      slice("a1", 2),
      ...claimingPods("train", 3, gpus(2)),
    );
    cluster.shim.react(cluster.planNodes("a1", 1) ?? [], cluster.now);
    expect(nodesIn(cluster)).toBe("a1 a1-new-1");
  });

  test("no member of a gang that gets its devices is reported as pending", () => {
    const members = [
      ...claimingPods("train", 1, gpus(1), inPodGroup("g")),
      pod("plain", container(0), inPodGroup("g")),
    ];
    const cluster = offline(gpuClass, bareNode("a1"), slice("a1", 1), podGroup("g", 2), ...members);
    expect([nodesIn(cluster), pendingReasons(cluster.shim, cluster.now)]).toEqual(["a1", []]);
  });

  test("an export without the objects for its claims gets a warning", () => {
    expect(offline(...nodes, pod("train", using("x"))).warnings.join()).toMatch(/resourceslices/);
  });
});
