import { expect, test } from "vitest";
import { ObjectCluster } from "../support/object-cluster.js";
import * as make from "../support/objects.js";

const { container, inGang, inTaskGroups, node, nodes, pod, pods } = make;

function declaring(name: string, minMember: number, namespace = "guests") {
  const groups = [{ name: "all", minMember, minResource: { memory: "1" } }];
  return pod(name, container(0), inTaskGroups(name, groups), { metadata: { namespace } });
}

test.each([100_000, 1999])("1,000 pods that declare %i members delay no other gang", (size) => {
  const huge = Array.from({ length: 1000 }, (_, i) => declaring(`huge-${i}`, size));
  const cluster = new ObjectCluster([...nodes("a1 a2"), ...huge]).wait(3000);
  const slots = [...cluster.shim.book.applications.values()].reduce(
    (sum, { submission }) => sum + (submission?.placeholders?.size ?? 0),
    0,
  );
  expect(slots).toBe(size > 2000 ? 0 : size - 1);
  expect(cluster.pending("huge-999")?.sentence).toContain("at most 2000 placeholders");
  expect(cluster.add(...pods("train", 2, inGang("train", 2))).nodesOf("train")).toBe("a1 a2");
});

test("a gang above the placeholder limit is submitted once the cluster has grown", () => {
  const cluster = new ObjectCluster([node("a1"), declaring("big", 2002)]).wait(3000);
  expect(cluster.pending("big")?.sentence).toContain("its gang lacks 2001 pods");
  cluster.isSlow = () => true;
  cluster.add(node("a2", { status: { allocatable: { pods: "3000" } } })).wait(30_000);
  expect(cluster.shim.book.applications.get("guests/big")?.state).toBe("open");
});

test("a pod that was rejected for its resource type starts when a node brings that type", () => {
  const asking = (name: string, type: string) =>
    pod(name, container(0, { resources: { requests: { [type]: "1" } } }));
  const invented = Array.from({ length: 256 }, (_, i) => asking(`x-${i}`, `example.com/x${i}`));
  const cluster = new ObjectCluster([node("a1"), ...invented]).add(asking("real", "amd.com/gpu"));
  expect(cluster.pending("real")?.sentence).toContain("TOO_MANY_RESOURCE_TYPES");
  cluster.add(node("a2", { status: { allocatable: { "amd.com/gpu": "1" } } }));
  expect(cluster.nodesOf("real")).toBe("a2");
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
