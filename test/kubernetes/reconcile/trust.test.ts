import { expect, test } from "vitest";
import { ObjectCluster } from "../support/object-cluster.js";
import {
  annotated,
  inQueue,
  inVolcano,
  nodes,
  object,
  pod,
  volcanoGroup,
} from "../support/objects.js";

function daemon(namespace: string) {
  const owner = { apiVersion: "apps/v1", kind: "DaemonSet", name: "d", uid: "d", controller: true };
  const matchFields = [{ key: "metadata.name", operator: "In", values: ["a1"] }];
  const required = { nodeSelectorTerms: [{ matchFields }] };
  const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: required };
  return pod("daemon", {
    metadata: { namespace, ownerReferences: [owner] },
    spec: { affinity: { nodeAffinity } },
  });
}

test.each([
  ["guests", []],
  ["kube-system", ["owner"]],
  ["agents", ["owner"]],
])("a DaemonSet pod in %s evicts the guaranteed pods %j", (namespace, evicted) => {
  const agents = object("v1", "Namespace", "agents", annotated({ "ganger/privileged": "true" }));
  const cluster = new ObjectCluster([...nodes("a1"), agents, pod("owner", inQueue("org.prod"))]);
  expect(cluster.add(daemon(namespace)).wait(120_000).evicted).toEqual(evicted);
});

test("an unprivileged DaemonSet pod can be preempted for a guarantee", () => {
  const cluster = new ObjectCluster([...nodes("a1"), daemon("guests")]);
  cluster.add(pod("owner", inQueue("org.prod"))).wait(10_000);
  expect(cluster.evicted).toEqual(["daemon"]);
});

test.each([
  ["cannot raise", 2_000_001_000, 0],
  ["can lower", 0, 2000],
])("a PodGroup %s the priority of its pods", (_, value, priority) => {
  const cluster = new ObjectCluster([
    object("scheduling.k8s.io/v1", "PriorityClass", "of-group", { value }),
    volcanoGroup({ minMember: 1, priorityClassName: "of-group" }),
    pod("member", inVolcano, { spec: { priority } }),
    pod("single", { spec: { priority: 1000 } }),
    ...nodes("a1"),
  ]);
  expect([cluster.nodesOf("single"), cluster.nodesOf("member")]).toEqual(["a1", ""]);
});
