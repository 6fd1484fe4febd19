import { expect, test } from "vitest";
import { ObjectCluster } from "../support/object-cluster.js";
import * as make from "../support/objects.js";

const { boundClaim, container, mounting, node, nodes, object, pod } = make;

test("a node that rejects a pod is closed to that namespace for a minute", () => {
  const cluster = new ObjectCluster([...nodes("a1 a2"), pod("first")]);
  const nodeOfNext = (...more) => {
    const name = cluster.add(pod("next", ...more)).nodesOf("next");
    cluster.delete("Pod/next");
    return name;
  };
  expect(cluster.nodesOf("first")).toBe("a1");
  cluster.patch("Pod/first", { status: { phase: "Failed", reason: "UnexpectedAdmissionError" } });
  expect(nodeOfNext()).toBe("a2");
  expect(nodeOfNext({ metadata: { namespace: "other" } })).toBe("a1");
  cluster.wait(60_000);
  expect(nodeOfNext()).toBe("a1");
});

test("a pod waits for a node with the CSI driver if the driver asks for that", () => {
  const name = "disk.example.com";
  const spec = { preventPodSchedulingIfMissing: true };
  const driver = object("storage.k8s.io/v1", "CSIDriver", name, { spec });
  const cluster = new ObjectCluster([...nodes("a1 a2"), driver, ...boundClaim("data")]);
  expect(cluster.add(pod("p", mounting("data"))).pending("p")?.sentence).toContain("not installed");
  cluster.add(object("storage.k8s.io/v1", "CSINode", "a2", { spec: { drivers: [{ name }] } }));
  expect(cluster.nodesOf("p")).toBe("a2");
});

test("bindMountOptions needs a node that declares the feature", () => {
  const able = node("a2", { status: { declaredFeatures: ["VolumeBindMountOptions"] } });
  const mounts = container(1, { volumeMounts: [{ name: "tmp", bindMountOptions: ["noexec"] }] });
  expect(new ObjectCluster([node("a1"), able, pod("p", mounts)]).nodesOf("p")).toBe("a2");
});
