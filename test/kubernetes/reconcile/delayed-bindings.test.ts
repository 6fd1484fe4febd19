import { describe, expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import type { ObjectCluster } from "../support/object-cluster.js";
import {
  attachLimit,
  boundClaim,
  boundTo,
  claim,
  container,
  foreign,
  gpu,
  inPodGroup,
  mounting,
  node,
  nodes,
  pod,
  podGroup,
  runningOn,
  selecting,
  storageClass,
  volume,
} from "../support/objects.js";
import { urgent, urgentCluster } from "../support/urgent-queue.js";

const clusterWith = (...objects: Json[]) =>
  urgentCluster(
    node("a1"),
    storageClass("disk"),
    claim("x", "disk"),
    claim("y", "disk"),
    ...objects,
  );
const provision = (cluster: ObjectCluster, name: string, ...more: Json[]) =>
  cluster
    .add(volume(name, "disk", "a", ...more))
    .patch(`PersistentVolumeClaim/${name}`, boundTo(name));
const intruder = (...more: Json[]): Json => pod("intruder", foreign, runningOn("a1"), ...more);
const port = { ports: [{ hostPort: 80 }] };
const gang = (spec: Json = {}): Json[] => [
  podGroup("g", 2, spec),
  pod("g-0", inPodGroup("g"), mounting("x"), urgent(0)),
  pod("g-1", inPodGroup("g"), urgent(0)),
];

describe("a pod that waits for its volume", () => {
  test("is nominated for its node, like the other members of its gang", () => {
    const cluster = clusterWith(node("a2"), ...gang());
    const nominated = ["g-0", "g-1"].map((name) => cluster.pending(name)?.nominatedNodeName);
    expect(nominated.sort()).toEqual(["a1", "a2"]);
  });

  test.each<[string, Json]>([
    ["its resources", intruder()],
    ["its host port", intruder(container(0, port))],
    ["the last attachment", intruder(container(0), mounting("z"))],
  ])("is not bound while another scheduler's pod has %s", (_, other) => {
    const waiting = pod("p", container(8, port), mounting("x"));
    const cluster = clusterWith(attachLimit("a1", 1), ...boundClaim("z"), waiting).add(other);
    expect(provision(cluster, "x").nodesOf("p")).toBe("");
    expect(cluster.pending("p")?.nominatedNodeName).toBeUndefined();
    expect(cluster.delete("Pod/intruder").nodesOf("p")).toBe("a1");
  });

  test("is not bound while another scheduler's pod has its exclusive claim", () => {
    const cluster = clusterWith(pod("p", mounting("x"))).add(intruder(container(0), mounting("x")));
    provision(cluster, "x", { spec: { accessModes: ["ReadWriteOncePod"] } });
    expect(cluster.nodesOf("p")).toBe("");
  });

  test("goes to another node if its own has shrunk", () => {
    const cluster = clusterWith(pod("p", mounting("x"))).add(node("a2"));
    cluster.patch("Node/a1", { status: { allocatable: { [gpu]: "7" } } });
    expect(provision(cluster, "x").nodesOf("p")).toBe("a2");
  });

  test("takes the space that is left if it is ready before its neighbour", () => {
    const waiting = ["x", "y"].map((name) => pod(`p-${name}`, container(4), mounting(name)));
    const cluster = clusterWith(...waiting).add(intruder(container(4)));
    provision(provision(cluster, "y"), "x");
    expect([cluster.nodesOf("p-x"), cluster.nodesOf("p-y")]).toEqual(["", "a1"]);
  });

  test("keeps its whole gang unbound if one node is taken", () => {
    const cluster = clusterWith(node("a2"), ...gang()).add(intruder(runningOn("a2")));
    expect(provision(cluster, "x").nodesOf("g")).toBe("");
    expect(cluster.add(...nodes("a3")).nodesOf("g")).toBe("a1 a3");
  });
});

describe("a victim that waits for its volume", () => {
  const high = pod("high", urgent(9), selecting("a1"));

  test("is pending again, and runs after the preemptor", () => {
    const cluster = clusterWith(pod("p", mounting("x"), urgent(0))).wait(1000);
    expect(cluster.add(high).wait(5000).nodesOf("")).toBe("a1");
    expect(provision(cluster, "x").nodesOf("p")).toBe("");
    expect(cluster.pending("p")?.nominatedNodeName).toBeUndefined();
    expect([cluster.delete("Pod/high").nodesOf("p"), cluster.evicted]).toEqual(["a1", []]);
  });

  test.each([{}, { disruptionMode: "PodGroup" }])("takes its gang (%j) with it", (spec) => {
    const cluster = clusterWith(node("a2"), ...gang(spec)).wait(1000);
    expect(cluster.add(high).wait(5000).nodesOf("high")).toBe("a1");
    expect(provision(cluster, "x").wait(3_600_000).nodesOf("g")).toBe("");
    expect(cluster.pending("g-1")?.sentence).toContain("8 of 16 nvidia.com/gpu in use");
    cluster.delete("Pod/high");
    expect([cluster.nodesOf("g"), cluster.evicted]).toEqual(["a1 a2", []]);
  });
});
