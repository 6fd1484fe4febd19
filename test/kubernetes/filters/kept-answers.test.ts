import { expect, test, vi } from "vitest";
import { askedMember, sitesOf } from "../../../src/core/index/nodes/sites.js";
import { clusterHost } from "../../../src/kubernetes/filters/cluster-host.js";
import { lookInto } from "../../../src/query/look-into.js";
import { slow } from "../../support/tiers.js";
import type { Json } from "../bed/api.js";
import { ObjectCluster } from "../support/object-cluster.js";
import * as objects from "../support/objects.js";

const { container, foreign, labelled, merge, node, nodes, pod, runningOn, zone } = objects;

/** What a host answers for the pod `probe`. */
function answersOf({ shim }: ObjectCluster, host = shim.host) {
  return lookInto(shim.state, shim.host, ({ partitions: [partition] }) => {
    const [probe] = [...partition.applications.values()]
      .flatMap(({ askSets }) => [...askSets.values()].flatMap(({ asks }) => [...asks]))
      .filter(({ shape }) => shape.key.startsWith("probe"));
    const sites = sitesOf(partition);
    const conditions = host.conditionsOf(askedMember(probe), sites, null);
    const refused = [...sites.all].filter((site) => conditions?.refuse(site)).map(({ id }) => id);
    return { refused: refused.join(" "), cacheKey: conditions ? conditions.cacheKey : "no filter" };
  });
}

/** The probe is too large for any node, so it stays pending. */
const clusterWith = (spec: Json, ...others: Json[]) =>
  new ObjectCluster([...nodes("a1 b1"), ...others, pod("probe", container(9), spec)]);

const isDb = labelled({ app: "db" });
const term = { labelSelector: { matchLabels: { app: "db" } }, topologyKey: zone };
const podAntiAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [term] };
const apart = { spec: { affinity: { podAntiAffinity } } };
const other = (...more: Json[]) => pod("other", container(1), runningOn("a1"), ...more);
const inZoneB = { spec: { nodeSelector: { [zone]: "b" } } };
const moved = node("a1", labelled({ [zone]: "b" }));
const tainted = node("a1", { spec: { taints: [{ key: "repair", effect: "NoSchedule" }] } });
const needsFeature = { spec: { hostNetwork: true, hostUsers: false } };
const featured = node("a1", { status: { declaredFeatures: ["UserNamespacesHostNetworkSupport"] } });
const mounts = objects.mounting("data");
const disk = [objects.volume("data", "", "b"), objects.claim("data", "", objects.boundTo("data"))];
const nominee = (priority: number) =>
  pod("nominee", foreign, { spec: { priority }, status: { nominatedNodeName: "a1" } });

test.each<[string, Json, Json[], Json, string, string]>([
  ["a node's labels", inZoneB, [], moved, "a1", ""],
  ["a node's taints", {}, [tainted], merge(tainted, node("b1")), "a1", "a1 b1"],
  ["a node's features", needsFeature, [], featured, "a1 b1", "b1"],
  ["the zone of a node, for a volume", mounts, disk, moved, "a1", ""],
  ["the zone of a volume", mounts, disk, objects.volume("data", "", "a"), "a1", "b1"],
  ["an attach limit", mounts, disk, objects.attachLimit("b1", 0), "a1", "a1 b1"],
  ["a bound pod's labels", apart, [other()], other(isDb), "", "a1"],
  ["a foreign pod's labels", apart, [other(foreign)], other(foreign, isDb), "", "a1"],
  ["a foreign pod's anti-affinity", isDb, [], other(foreign, apart), "", "a1"],
  [
    "a foreign pod's phase",
    apart,
    [other(foreign, isDb)],
    other(foreign, runningOn("a1", "Failed")),
    "a1",
    "",
  ],
  ["a nomination", {}, [], nominee(0), "", "a1"],
])("answers and cache keys follow %s", (_, spec, others, changed, refusedBefore, refusedAfter) => {
  const cluster = clusterWith(spec, ...others);
  const before = answersOf(cluster);
  const after = answersOf(cluster.add(changed));
  expect([before.refused, after.refused]).toEqual([refusedBefore, refusedAfter]);
  expect(after.cacheKey).not.toBe(before.cacheKey);
  expect(answersOf(cluster, clusterHost(cluster.shim.book)).refused).toBe(refusedAfter);
});

test("answers follow the labels of a pod that is being bound", () => {
  const cluster = clusterWith(apart);
  cluster.isSlow = ({ kind }) => kind === "bind";
  expect(answersOf(cluster.add(pod("other", inZoneB))).refused).toBe("");
  expect(answersOf(cluster.patch("Pod/other", isDb)).refused).toBe("b1");
});

test("answers follow a change from before the first pod with inter-pod rules", () => {
  const cluster = new ObjectCluster([...nodes("a1 b1"), other(), pod("large", container(9))]);
  cluster.add(other(isDb)).add(pod("small", container(1), inZoneB));
  expect(answersOf(cluster.add(pod("probe", container(9), apart))).refused).toBe("a1");
});

test("answers follow a change that is no longer in the log", slow, () => {
  const cluster = clusterWith(apart, other());
  expect(answersOf(cluster).refused).toBe("");
  const many = Array.from({ length: 5001 }, (_, i) => pod(`p${i}`, foreign, runningOn(`gone${i}`)));
  cluster.add(other(isDb), ...many);
  expect(answersOf(cluster).refused).toBe("a1");
});

const cordoned = node("a1", { spec: { unschedulable: true } });
const rejected = other({ status: { phase: "Failed", reason: "UnexpectedAdmissionError" } });

test.each<[string, Json, Json[]]>([
  ["a tolerated cordon", { spec: { tolerations: [{ operator: "Exists" }] } }, [cordoned]],
  ["a node that has rejected a pod", inZoneB, [other(), rejected]],
  ["a required feature", needsFeature, []],
  ["a bound volume", mounts, [...disk, objects.attachLimit("b1", 1, "other.example.com")]],
  ["a nominee of lower priority", inZoneB, [nominee(-1)]],
])("answers are kept despite %s", (_, spec, others) => {
  const cluster = clusterWith(spec, ...others);
  const before = answersOf(cluster);
  expect(before.cacheKey).toBeDefined();
  expect(answersOf(cluster.add(node("b1"), pod("new", runningOn("b1"))))).toEqual(before);
});

test("a call does not read the nodes that have not changed", () => {
  const cluster = clusterWith(apart, other());
  answersOf(cluster);
  const get = vi.spyOn(cluster.shim.book.nodes, "get");
  expect(answersOf(cluster.add(pod("new", isDb, runningOn("b1")))).refused).toBe("b1");
  expect(get).not.toHaveBeenCalledWith("a1");
});
