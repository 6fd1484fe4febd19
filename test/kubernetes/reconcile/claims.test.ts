import { expect, test } from "vitest";
import { selectedNodeKey } from "../../../src/kubernetes/objects/read-storage.js";
import type { Json } from "../bed/api.js";
import { ObjectCluster } from "../support/object-cluster.js";
import {
  annotated,
  boundClaim,
  boundTo,
  claim,
  container,
  inPodGroup,
  localClass,
  mounting,
  nodes,
  object,
  pod,
  podGroup,
  pods,
  storageClass,
  terminating,
  volume,
  zone,
} from "../support/objects.js";

const clusterWith = (...objects: readonly Json[]) =>
  new ObjectCluster([...nodes("a1 b1 b2"), storageClass("disk"), localClass, ...objects]);
const gangWith = (...claims: string[]) => [
  podGroup("train", claims.length),
  ...claims.map((name, i) => pod(`train-${i}`, inPodGroup("train"), mounting(name))),
];
const keyOf = (name: string) => `PersistentVolumeClaim/${name}`;
const claimedBy = (name: string) => ({ spec: { claimRef: { namespace: "default", name } } });
const selected = (cluster: ObjectCluster, name: string): string =>
  cluster.objects.get(keyOf(name)).metadata.annotations?.[selectedNodeKey];
const provision = (cluster: ObjectCluster, name: string, place = selected(cluster, name)) =>
  cluster.patch(keyOf(name), boundTo(name)).add(volume(name, "disk", place));

test.each<[string, Json[]]>([
  ["was not found", []],
  ["is not bound yet", [claim("data", "")]],
  ["is being deleted", [claim("data", "disk", terminating)]],
  ['is bound to the missing volume "v"', [claim("data", "", boundTo("v"))]],
])("a pod waits while its claim %s", (reason, objects) => {
  const cluster = clusterWith(...objects, pod("p", mounting("data")));
  expect(cluster.pending("p")).toMatchObject({
    sentence: `PersistentVolumeClaim "data" ${reason}`,
    wantsNode: false,
  });
  expect(cluster.add(claim("data", "", boundTo("v")), volume("v", "", "b2")).nodesOf("p")).toBe(
    "b2",
  );
});

test("without the right to read claims, a bound volume is found by its claimRef", () => {
  const bound = {
    spec: { claimRef: { namespace: "default", name: "data" } },
    status: { phase: "Bound" },
  };
  expect(clusterWith(volume("v", "", "b2", bound), pod("p", mounting("data"))).nodesOf("p")).toBe(
    "b2",
  );
});

test.each([false, true])(
  "a gang is bound only when all its claims are (restart: %s)",
  (restarts) => {
    const cluster = clusterWith(claim("x", "disk"), claim("y", "disk"), ...gangWith("x", "y"));
    provision(cluster, "x");
    if (restarts) cluster.restart();
    expect(cluster.nodesOf("train")).toBe("");
    expect(cluster.pending("train-0")?.sentence).toBe(
      "waiting for the claims of its gang to be bound",
    );
    expect(provision(cluster, "y").nodesOf("train")).toBe("a1 b1");
  },
);

test("a member that is deleted during provisioning releases the others", () => {
  const cluster = clusterWith(claim("x", "disk"), claim("y", "disk"), ...gangWith("x", "y"));
  provision(cluster, "x")
    .delete("Pod/train-1")
    .add(...pods("other", 3));
  expect([cluster.nodesOf("train"), cluster.nodesOf("other")]).toEqual(["", "a1 b1 b2"]);
});

test("a gang follows a shared claim into the zone of its volume", () => {
  const cluster = clusterWith(claim("x", "disk"), ...gangWith("x", "x"));
  expect(selected(cluster, "x")).toBe(cluster.pending("train-0")?.nominatedNodeName);
  expect(provision(cluster, "x", "b").nodesOf("train")).toBe("b1 b2");
});

test("another node is selected when the provisioner rejects one", () => {
  const cluster = clusterWith(claim("x", "disk"), pod("p", mounting("x")));
  expect(selected(cluster, "x")).toBe("a1");
  cluster.patch(keyOf("x"), annotated({ [selectedNodeKey]: "" }));
  expect(provision(cluster, "x").nodesOf("p")).toBe("b1");
});

type Change = (cluster: ObjectCluster) => unknown;
const rejection = annotated({ [selectedNodeKey]: "" });

test.each<[string, number, Change]>([
  ["nothing happens", 600_000, () => {}],
  ["a claim is edited", 600_000, (c) => c.patch(keyOf("x"), annotated({ a: "b" }))],
  ["a volume never appears", 600_000, (c) => provision(c, "y").patch(keyOf("x"), boundTo("v"))],
  ["the provisioner rejects a node", 0, (c) => c.patch(keyOf("x"), rejection)],
  ["an unbound claim is deleted", 0, (c) => c.delete(keyOf("x"))],
  ["an unbound claim is being deleted", 0, (c) => c.patch(keyOf("x"), terminating)],
  ["a bound claim is deleted", 0, (c) => c.delete(keyOf("z"))],
])("if %s, a gang that waits for volumes frees its nodes after %i ms", (_, ms, change) => {
  const claims = [claim("x", "disk"), claim("y", "disk"), ...boundClaim("z")];
  const cluster = clusterWith(...claims, ...gangWith("x", "y", "z")).add(pod("other"));
  change(cluster);
  expect(cluster.wait(3_600_000).boundAt("other")).toBe(ms);
});

test.each<[string, string, Change]>([
  ["its claim is edited", "v1", (c) => c.patch(keyOf("x"), annotated({ a: "b" }))],
  ["the volume is deleted", "v2", (c) => c.delete("PersistentVolume/v1")],
  ["another claim takes it", "v2", (c) => c.patch("PersistentVolume/v1", claimedBy("y"))],
])("if %s, a pod that has reserved the volume v1 gets %s", (_, name, change) => {
  const cluster = clusterWith(volume("v1", "local", "a1"), claim("x", "local"));
  cluster.add(pod("p", mounting("x"))).add(volume("v2", "local", "b1"));
  expect(cluster.pending("p")?.sentence).toBe('waiting for claim "x" to be bound');
  change(cluster);
  expect(cluster.objects.get(`PersistentVolume/${name}`)).toMatchObject(claimedBy("x"));
  expect(cluster.patch(keyOf("x"), boundTo(name)).nodesOf("p")).toBe(name === "v1" ? "a1" : "b1");
});

test("a pod is bound at once if its claim gets another volume than the reserved one", () => {
  const volumes = ["v1", "v2"].map((name) => volume(name, "local", "a1"));
  const cluster = clusterWith(...volumes, claim("x", "local"), pod("p", mounting("x")));
  cluster.unseen(() => cluster.delete("PersistentVolume/v1"));
  expect(cluster.patch(keyOf("x"), boundTo("v2")).nodesOf("p")).toBe("a1");
});

test("a pending pod is placed once its claim no longer selects a missing node", () => {
  const stale = claim("x", "disk", annotated({ [selectedNodeKey]: "gone" }));
  const cluster = clusterWith(stale, pod("p", mounting("x"))).patch(keyOf("x"), rejection);
  expect(provision(cluster, "x").nodesOf("p")).toBe("a1");
});

test("each member of a gang needs a local volume of its own", () => {
  const members = ["x", "y"].flatMap((name) => [
    claim(name, "local"),
    pod(name, inPodGroup("g"), container(1), mounting(name)),
  ]);
  const cluster = clusterWith(volume("v1", "local", "b1"), podGroup("g", 2), ...members);
  const claimOn = (name: string) =>
    cluster.objects.get(`PersistentVolume/${name}`).spec.claimRef?.name;
  expect(claimOn("v1")).toBeUndefined();
  cluster.add(volume("v2", "local", "b2"));
  for (const name of ["v1", "v2"]) cluster.patch(keyOf(claimOn(name)), boundTo(name));
  expect(cluster.nodesOf("")).toBe("b1 b2");
});

test("a volume is provisioned only where the driver reports capacity", () => {
  const pool = (name: string, capacity: string) =>
    object("storage.k8s.io/v1", "CSIStorageCapacity", name, {
      storageClassName: "disk",
      capacity,
      nodeTopology: { matchLabels: { [zone]: name } },
    });
  const csi = object("storage.k8s.io/v1", "CSIDriver", "disk.example.com", {
    spec: { storageCapacity: true },
  });
  const cluster = clusterWith(csi, pool("a", "1Gi"), claim("x", "disk"), pod("p", mounting("x")));
  expect(selected(cluster.add(pool("b", "1Ti")), "x")).toBe("b1");
  // The new volume itself may use up the capacity.
  const shared = clusterWith(csi, pool("b", "10Gi"), claim("x", "disk"), ...gangWith("x", "x"));
  expect(provision(shared.add(pool("b", "0")), "x", "b").nodesOf("train")).toBe("b1 b2");
});

test("a ReadWriteOncePod claim has one pod at a time", () => {
  const once = { spec: { accessModes: ["ReadWriteOncePod"] } };
  const cluster = clusterWith(
    volume("v", "", "b", once),
    claim("x", "", boundTo("v"), once),
    ...pods("p", 2, mounting("x")),
  );
  expect(cluster.nodesOf("p")).toBe("b1");
  expect(cluster.delete("Pod/p-0").nodesOf("p-1")).toBe("b1");
});
