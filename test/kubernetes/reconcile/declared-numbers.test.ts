import { expect, test } from "vitest";
import { findGaps } from "../../../src/kubernetes/reconcile/gangs/lacking-members.js";
import { configureRequest } from "../../../src/protocol/config/index.js";
import { slow } from "../../support/tiers.js";
import { kai } from "../support/group-trees.js";
import { ObjectCluster } from "../support/object-cluster.js";
import * as make from "../support/objects.js";
import { exclusiveJob, group, inGroup, job, jobSetPod } from "../support/operator-pods.js";

const { container, inGang, inTaskGroups, node, nodes, pod, pods } = make;

function declaring(name: string, minMember: number, namespace = "guests") {
  const groups = [{ name: "all", minMember, minResource: { memory: "1" } }];
  return pod(name, container(0), inTaskGroups(name, groups), { metadata: { namespace } });
}

test.each([100_000, 1999])(
  "1,000 pods that declare %i members delay no other gang",
  slow,
  (size) => {
    const huge = Array.from({ length: 1000 }, (_, i) => declaring(`huge-${i}`, size));
    const cluster = new ObjectCluster([...nodes("a1 a2"), ...huge]).wait(3000);
    const slots = [...cluster.shim.book.applications.values()].reduce(
      (sum, { submission }) => sum + (submission?.placeholders?.size ?? 0),
      0,
    );
    expect(slots).toBe(size > 2000 ? 0 : size - 1);
    expect(cluster.pending("huge-999")?.sentence).toContain("at most 2000 placeholders");
    expect(cluster.add(...pods("train", 2, inGang("train", 2))).nodesOf("train")).toBe("a1 a2");
  },
);

test("a gang above the placeholder limit is submitted once the cluster has grown", slow, () => {
  const cluster = new ObjectCluster([node("a1"), declaring("big", 2002)]).wait(3000);
  expect(cluster.pending("big")?.sentence).toContain("its gang lacks 2001 pods");
  cluster.isSlow = () => true;
  cluster.add(node("a2", { status: { allocatable: { pods: "3000" } } })).wait(30_000);
  expect(cluster.shim.book.applications.get("guests/big")?.state).toBe("open");
});

test("the annotation of a namespace replaces its placeholder limit", () => {
  const limit = (count) =>
    make.object("v1", "Namespace", "guests", make.annotated({ "ganger/max-placeholders": count }));
  const cluster = new ObjectCluster([node("a1"), limit("2"), declaring("big", 4)]).wait(3000);
  expect(cluster.pending("big")?.sentence).toContain("at most 2 placeholders");
  expect(cluster.add(limit("3")).nodesOf("big")).toBe("a1 a1 a1 a1");
  cluster.add(limit("5000"), declaring("huge", 5002)).wait(3000);
  expect(cluster.pending("huge")?.sentence).toContain("at most 5000 placeholders");
});

test.each([
  ["queue", (max) => `resources: { max: ${max} }`],
  ["user", (max) => `limits: [{ users: ["*"], maxresources: ${max} }]`],
])(
  "a gang above the maximum of its %s gets placeholder pods only once that is raised",
  (_, limit) => {
    const file = (gpus: number) => `partitions: [{ name: default, queues: [{ name: root,
    submitacl: "*", queues: [{ name: default, ${limit(`{ ${make.gpu}: ${gpus} }`)} }] }] }]`;
    const driver = make.driver(
      "spark",
      3,
      make.labelled({ "kueue.x-k8s.io/queue-name": "default" }),
    );
    const cluster = new ObjectCluster([driver], { startGate: "quota" }, file(16)).wait(60_000);
    expect(cluster.objects.size).toBe(1);
    cluster.tell({ kind: "queues", request: configureRequest(file(24)) }).wait(30_000);
    expect(cluster.objects.size).toBe(4);
  },
);

test("the pods in minResources count against the limit, and are held in sum above it", () => {
  const limit = make.annotated({ "ganger/max-placeholders": "50" });
  const tiny = container(0, { resources: { requests: { cpu: "1m" } } });
  const gangs = ["x", "y", "z"].flatMap((name) => [
    group(name, 1, 0, { spec: { minResources: { cpu: "31m", pods: "31" } } }),
    pod(name, { spec: tiny.spec }, inGroup(name)),
  ]);
  const namespace = make.object("v1", "Namespace", "default", limit);
  const cluster = new ObjectCluster([node("a1"), namespace, ...gangs]).wait(3000);
  const held = [...cluster.shim.book.partition.applications.rows()].map((app) => app.held.length);
  expect([cluster.nodesOf(""), held.sort()]).toEqual(["a1 a1 a1", [1, 1, 30]]);
});

test(
  "a pod that was rejected for its resource type starts when a node brings that type",
  slow,
  () => {
    const asking = (name: string, type: string) =>
      pod(name, container(0, { resources: { requests: { [type]: "1" } } }));
    const invented = Array.from({ length: 256 }, (_, i) => asking(`x-${i}`, `example.com/x${i}`));
    const cluster = new ObjectCluster([node("a1"), ...invented]).add(asking("real", "amd.com/gpu"));
    expect(cluster.pending("real")?.sentence).toContain("TOO_MANY_RESOURCE_TYPES");
    cluster.add(node("a2", { status: { allocatable: { "amd.com/gpu": "1" } } }));
    expect(cluster.nodesOf("real")).toBe("a2");
  },
);

const requesting = (type: string) => container(0, { resources: { requests: { [type]: "1" } } });
const inGuests = { metadata: { namespace: "guests" } };
const inventors = {
  "pending pods": (name, type) => [pod(name, requesting(type))],
  "bound pods": (name, type) => [pod(name, requesting(type), make.runningOn("a1"))],
  "task groups": (name, type) => [
    pod(name, inTaskGroups(name, [{ name: "all", minMember: 2, minResource: { [type]: "1" } }])),
  ],
  minResources: (name, type) => [
    group(name, 1, 0, { spec: { minResources: { [type]: "1" } } }),
    pod(name, container(0), inGroup(name)),
  ],
};

test.each(Object.keys(inventors))(
  "types that %s invent lock out no other namespace",
  slow,
  (kind) => {
    const objects = Array.from({ length: 260 }, (_, i) => inventors[kind](`x${i}`, `x.io/x${i}`));
    const own = objects.flat().map((each) => make.merge(each, inGuests));
    const cluster = new ObjectCluster([node("a1"), ...own]).wait(3000);
    cluster.add(pod("real", requesting("amd.com/gpu")));
    expect(cluster.pending("real")?.sentence).toMatch(/^(?!.*TOO_MANY).*amd\.com\/gpu/);
  },
);

test("a gang with a type above the limit of its namespace starts when a node has it", () => {
  const invented = Array.from({ length: 32 }, (_, i) => pod(`x${i}`, requesting(`x.io/x${i}`)));
  const cluster = new ObjectCluster([node("a1"), ...invented]);
  cluster.add(group("g", 2), ...pods("g", 2, inGroup("g"), requesting("amd.com/gpu"))).wait(3000);
  expect(cluster.pending("g-0")?.sentence).toContain("at most 32 such types");
  cluster.add(node("a2", { status: { allocatable: { "amd.com/gpu": "2" } } }));
  expect(cluster.nodesOf("g-")).toBe("a2 a2");
});

test("a Volcano PodGroup whose roles add up to more than the limit is refused", () => {
  const roles = group("g", 0, 1, { spec: { minTaskMember: { a: 100_000, b: 100_000 } } });
  const cluster = new ObjectCluster([node("a1"), roles, pod("p", inGroup("g"))]).wait(3000);
  expect(cluster.pending("p")?.sentence).toContain("200000 members exceed the limit of 100000");
});

test("the parallelism of a Job adds no members beyond the size of its gang", () => {
  const first = jobSetPod("first", "huge", exclusiveJob("huge"), inGang("set", 2));
  const cluster = new ObjectCluster([...nodes("a1 a2"), job("huge", 2 ** 31 - 1), first]);
  expect(cluster.wait(3000).nodesOf("")).toBe("a1 a2");
});

test.each([
  [3, 5],
  [100_000, 0],
])("a started tree with two subgroups of %i has %i gaps", (size, count) => {
  const tree = kai.declare({ children: ["a", "b"].map((name) => ({ name, size })) });
  const started = pod("p", ...kai.member("a"), make.runningOn("a1"));
  const { book } = new ObjectCluster([node("a1"), ...tree, started]).shim;
  expect(findGaps(book, [...book.applications.values()][0])).toHaveLength(count);
});

test.each([
  ["Gt", "900", "a1"],
  ["Gt", "950", ""],
  ["Lt", "951", "a1"],
  ["Lt", "0951", ""],
])("a toleration %s %s is compared with the taint's 950", (operator, value, expected) => {
  const tainted = node("a1", {
    spec: { taints: [{ key: "sla", value: "950", effect: "NoSchedule" }] },
  });
  const tolerant = pod("p", { spec: { tolerations: [{ key: "sla", operator, value }] } });
  expect(new ObjectCluster([tainted, tolerant]).nodesOf("p")).toBe(expected);
});

test.each([
  ["pending", {}],
  ["bound", make.runningOn("a1")],
])("queues that %s pods create lock out no other namespace", slow, (_, state) => {
  const file = `partitions: [{ name: default, placementrules: [{ name: provided, create: true }],
    queues: [{ name: root, submitacl: "*" }] }]`;
  // Each creates 10 queues, and the cap is 10,000.
  const deep = (name: string, ...more) =>
    pod(name, requesting("memory"), inGuests, make.inQueue(`${name}.b.c.d.e.f.g.h.i.j`), ...more);
  const flood = Array.from({ length: 250 }, (_, i) => deep(`x${i}`, state));
  const cluster = new ObjectCluster([...nodes("a1 a2 a3"), ...flood], {}, file).wait(1000);
  cluster.add(deep("late"), deep("forced", make.runningOn("a1")));
  expect(cluster.pending("late")?.sentence).toContain("at most 2500 dynamic queues");
  expect(cluster.shim.book.partition.queues.get("root.forced")).toBeUndefined();
  expect(cluster.add(pod("other", make.inQueue("other"))).nodesOf("other")).not.toBe("");
  expect(cluster.delete("Pod/x0", "Pod/x1").wait(60_000).nodesOf("late")).not.toBe("");
});
