import { expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { ObjectCluster } from "../support/object-cluster.js";
import { container, inGang, node, nodes, pod, runningOn } from "../support/objects.js";
import { urgent, urgentCluster } from "../support/urgent-queue.js";

const restartAll = "RestartAllContainersOnContainerExits";
const userNamespaces = "UserNamespacesHostNetworkSupport";
const rules = (action: string): Json => ({ restartPolicyRules: [{ action }] });
const restarting = container(8, rules("RestartAllContainers"));
const declaring = (...declaredFeatures: string[]): Json => ({ status: { declaredFeatures } });

test.each<[string, Json, string]>([
  ["a container that restarts all", restarting, restartAll],
  [
    "such an init container",
    { spec: { initContainers: [rules("RestartAllContainers")] } },
    restartAll,
  ],
  [
    "a user namespace on the host network",
    { spec: { hostNetwork: true, hostUsers: false } },
    userNamespaces,
  ],
])("a pod with %s waits for a node that declares the feature", (_, spec, feature) => {
  const cluster = new ObjectCluster([node("a1"), node("b1", declaring("Other")), pod("p", spec)]);
  expect(cluster.pending("p")?.sentence).toContain(`does not declare the feature ${feature}`);
  expect(cluster.patch("Node/b1", declaring("Other", feature)).nodesOf("p")).toBe("b1");
});

test.each<[string, Json]>([
  ["a rule that restarts one container", container(8, rules("Restart"))],
  ["only the host network", { spec: { hostNetwork: true } }],
  ["only a user namespace", { spec: { hostUsers: false } }],
])("a pod with %s needs no feature", (_, spec) => {
  expect(new ObjectCluster([node("a1"), pod("p", spec)]).nodesOf("p")).toBe("a1");
});

test("a pod needs all its features on one node", () => {
  const cluster = new ObjectCluster([
    node("a1", declaring(restartAll)),
    node("b1", declaring(userNamespaces)),
    node("c1", declaring(restartAll, userNamespaces)),
    pod("p", restarting, { spec: { hostNetwork: true, hostUsers: false } }),
  ]);
  expect(cluster.nodesOf("p")).toBe("c1");
});

test.each(["fit", "quota"] as const)(
  "placeholders go where the members can follow (start gate %s)",
  (startGate) => {
    const member = (name: string) => pod(name, inGang("g", 2), restarting);
    const able = ["b1", "b2"].map((name) => node(name, declaring(restartAll)));
    const cluster = new ObjectCluster([...nodes("a1 a2"), ...able, member("g-0")], { startGate });
    expect(cluster.wait(3000).nodesOf("")).toBe("b1 b2");
    expect(cluster.add(member("g-1")).nodesOf("g-")).toBe("b1 b2");
  },
);

test("nothing is preempted on a node without the feature", () => {
  const low = pod("low", runningOn("a1"), urgent(0));
  const cluster = urgentCluster(node("a1"), low, pod("high", restarting, urgent(9)));
  expect(cluster.wait(60_000).evicted).toEqual([]);
});
