import { describe, expect, test } from "vitest";
import { selectedNodeKey } from "../../../src/kubernetes/objects/read-storage.js";
import type { Json } from "../bed/api.js";
import {
  attachLimit,
  attachment,
  boundClaim,
  claim,
  container,
  foreign,
  inPodGroup,
  mounting,
  node,
  nodes,
  pod,
  podGroup,
  runningOn,
  storageClass,
  terminating,
} from "../support/objects.js";
import { urgent, urgentCluster } from "../support/urgent-queue.js";

const user = (name: string, claims: string, ...more: Json[]): Json =>
  pod(name, container(0), mounting(...claims.split(" ")), ...more);
const onA1 = runningOn("a1");
const oneNode = (limit: number, ...objects: Json[]) =>
  urgentCluster(
    node("a1"),
    attachLimit("a1", limit),
    ...["x", "y", "z"].flatMap((name) => boundClaim(name)),
    ...objects,
  );
const csi = (driver: string, volumeHandle: string): Json => ({
  spec: { csi: { driver, volumeHandle } },
});
const inline = { ...attachment("i", "a1"), spec: { attacher: "disk.example.com", nodeName: "a1" } };

test.each<[string, boolean, Json[]]>([
  ["nothing is attached", true, []],
  ["a pod uses another volume", false, [user("old", "y", onA1)]],
  ["a pod of another scheduler does", false, [user("old", "y", onA1, foreign)]],
  ["a terminating pod does", false, [user("old", "y", onA1, terminating)]],
  ["a finished pod did", true, [user("old", "y", runningOn("a1", "Succeeded"))]],
  ["that claim is being deleted", false, [user("old", "y", onA1), ...boundClaim("y", terminating)]],
  ["a pod uses the same volume", true, [user("old", "x", onA1), attachment("x", "a1")]],
  ["it is shared, and the node is over its limit", true, [user("old", "x y", onA1)]],
  [
    "a pod uses the same disk through another volume",
    true,
    [user("old", "y", onA1), ...boundClaim("y", csi("disk.example.com", "x"))],
  ],
  [
    "a pod uses a volume of another driver",
    true,
    [user("old", "y", onA1), ...boundClaim("y", csi("other.example.com", "y"))],
  ],
  ["another volume is still attached", false, [attachment("y", "a1")]],
  ["its own volume is still attached", true, [attachment("x", "a1")]],
  ["a volume is attached to another node", true, [attachment("y", "b1")]],
  ["an inline disk is attached", false, [inline]],
])("with a limit of one, when %s, a pod is bound: %s", (_, isBound, objects) => {
  expect(oneNode(1, ...objects, user("new", "x")).nodesOf("new")).toBe(isBound ? "a1" : "");
});

test.each<[string, (cluster: ReturnType<typeof oneNode>) => unknown]>([
  ["the volume is detached", (cluster) => cluster.delete("VolumeAttachment/y")],
  ["the limit is raised", (cluster) => cluster.add(attachLimit("a1", 2))],
  ["the CSINode is deleted", (cluster) => cluster.delete("CSINode/a1")],
  ["the driver is removed", (cluster) => cluster.patch("CSINode/a1", { spec: { drivers: null } })],
])("a pod waits and asks for a node until %s", (_, change) => {
  const cluster = oneNode(1, user("old", "y", onA1), attachment("y", "a1"), user("new", "x"));
  expect(cluster.delete("Pod/old").wait(60_000).pending("new")).toMatchObject({
    sentence: expect.stringContaining('cannot attach more volumes of driver "disk.example.com"'),
    wantsNode: true,
  });
  change(cluster);
  expect(cluster.nodesOf("new")).toBe("a1");
});

test("a volume counts once with its pod and its attachment", () => {
  const cluster = oneNode(2, user("old", "y", onA1), attachment("y", "a1"), user("new", "x x"));
  expect(cluster.nodesOf("new")).toBe("a1");
});

test("pods that arrive together share the limit", () => {
  const cluster = oneNode(2, user("p1", "x"), user("p2", "y"), user("p3", "z"));
  expect(cluster.nodesOf("p")).toBe("a1 a1");
});

test("no volume is provisioned for a node that could not attach it", () => {
  const claims = [storageClass("disk"), claim("c1", "disk"), claim("c2", "disk")];
  const { objects } = oneNode(1, ...claims, user("p1", "c1"), user("p2", "c2"));
  const selected = ["c1", "c2"].map(
    (name) => objects.get(`PersistentVolumeClaim/${name}`).metadata.annotations?.[selectedNodeKey],
  );
  expect(selected).toEqual(["a1", undefined]);
});

test("in-tree volumes and provisioners count against the limit of their CSI driver", () => {
  const cluster = oneNode(
    1,
    attachLimit("a1", 1, "ebs.csi.aws.com"),
    ...boundClaim("y", { spec: { csi: undefined, awsElasticBlockStore: { volumeID: "vol-1" } } }),
    storageClass("gp2", { provisioner: "kubernetes.io/aws-ebs" }),
    claim("c", "gp2"),
    user("old", "y", onA1),
    user("new", "c"),
  );
  expect(cluster.pending("new")?.sentence).toContain('driver "ebs.csi.aws.com"');
});

describe("a gang", () => {
  const gang = (...claims: string[]): Json[] => [
    podGroup("g", claims.length),
    ...claims.map((name, i) => user(`g-${i}`, name, inPodGroup("g"))),
  ];

  test("waits whole until all its volumes can be attached", () => {
    const cluster = oneNode(2, ...gang("x", "y", "z"));
    expect(cluster.nodesOf("g")).toBe("");
    expect(cluster.add(attachLimit("b1", 1), ...nodes("b1")).nodesOf("g")).toBe("a1 a1 b1");
  });

  test("needs one attachment for a shared volume", () => {
    expect(oneNode(1, ...gang("x", "x", "x")).nodesOf("g")).toBe("a1 a1 a1");
  });
});

describe("preemption", () => {
  const preempted = () =>
    oneNode(
      2,
      user("low-1", "x", onA1, urgent(0)),
      user("low-2", "y", onA1, urgent(1)),
      pod("diskless", container(0), onA1, urgent(0)),
      attachment("x", "a1"),
      attachment("y", "a1"),
      user("high", "z", urgent(9)),
    ).wait(5000);

  test("evicts one user of a volume, and binds once that is detached", () => {
    const cluster = preempted().delete("Pod/low-1").wait(120_000);
    expect(cluster.pending("high")).toMatchObject({
      sentence: "waiting for the volumes of preempted pods to be detached from a1",
      nominatedNodeName: "a1",
    });
    expect(cluster.delete("VolumeAttachment/x").nodesOf("high")).toBe("a1");
    expect(cluster.evicted).toEqual(["low-1"]);
  });

  test("gives up the node if the volume stays attached for ten minutes", () => {
    const cluster = preempted()
      .delete("Pod/low-1")
      .add(...nodes("b1"));
    expect(cluster.wait(599_000).nodesOf("high")).toBe("");
    expect(cluster.wait(3_600_000).nodesOf("high")).toBe("b1");
    expect(cluster.boundAt("high")).toBeLessThanOrEqual(605_000);
  });

  test("evicts nothing if a pod that must stay shares the volume", () => {
    const users = [user("low", "x", onA1, urgent(0)), user("other", "x", onA1, foreign)];
    expect(oneNode(1, ...users, user("high", "z", urgent(9))).wait(60_000).evicted).toEqual([]);
  });
});
