import { describe, expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { ObjectCluster } from "../support/object-cluster.js";
import {
  container,
  foreign,
  gpu,
  inPodGroup,
  inTaskGroups,
  node,
  nodes,
  pod,
  podGroup,
  pods,
  runningOn,
  selecting,
} from "../support/objects.js";
import { urgent, urgentCluster } from "../support/urgent-queue.js";

const key = "node.kubernetes.io/unschedulable";
const cordoned = (name: string): Json => node(name, { spec: { unschedulable: true } });
const tolerating = (toleration: Json): Json => ({ spec: { tolerations: [toleration] } });
const tolerant = tolerating({ key, operator: "Exists" });
const clusterWith = (...objects: Json[]) => urgentCluster(cordoned("a1"), node("b1"), ...objects);

test.each<[Json, string]>([
  [{ key, operator: "Exists", effect: "NoSchedule" }, "a1"],
  [{ key }, "a1"],
  [{ operator: "Exists" }, "a1"],
  [{ key, operator: "Exists", effect: "NoExecute" }, ""],
  [{ key: "other", operator: "Exists" }, ""],
])("a pod that selects a cordoned node and tolerates %j is bound to %j", (toleration, bound) => {
  expect(clusterWith(pod("p", selecting("a1"), tolerating(toleration))).nodesOf("p")).toBe(bound);
});

test("without the toleration the reason names the cordon, and adding it helps", () => {
  const cluster = clusterWith(pod("p", selecting("a1")));
  expect(cluster.pending("p")?.sentence).toMatch(/node "a1" matches, but is cordoned$/);
  expect(cluster.patch("Pod/p", tolerant).nodesOf("p")).toBe("a1");
});

test("a cordoned node is the last choice", () => {
  const cluster = clusterWith(pod("first", tolerant));
  expect([cluster.nodesOf("first"), cluster.add(pod("next", tolerant)).nodesOf("next")]).toEqual([
    "b1",
    "a1",
  ]);
});

test("a pod follows its node being added, cordoned and freed", () => {
  const busy = pod("busy", runningOn("c1"), foreign);
  const cluster = clusterWith(pod("p", selecting("c1"), tolerant)).add(busy, node("c1"));
  expect(cluster.add(cordoned("c1")).delete("Pod/busy").nodesOf("p")).toBe("c1");
});

test("a gang uses cordoned nodes only for the members that tolerate them", () => {
  const members = [pod("g-0", inPodGroup("g")), pod("g-1", inPodGroup("g"), tolerant)];
  const cluster = clusterWith(podGroup("g", 2), ...members);
  expect([cluster.nodesOf("g-0"), cluster.nodesOf("g-1")]).toEqual(["b1", "a1"]);
});

test("the placeholders of a task group that tolerates the cordon use such a node", () => {
  const groups = [
    { name: "driver", minMember: 1, minResource: { cpu: "1" } },
    { name: "workers", minMember: 2, minResource: { [gpu]: "8" }, ...tolerant.spec },
  ];
  const driver = pod("driver", container(0), inTaskGroups("spark", groups));
  expect(clusterWith(driver).wait(3000).nodesOf("")).toBe("a1 b1 b1");
});

test("a pod that tolerates the cordon preempts there", () => {
  const high = pod("high", selecting("a1"), tolerant, urgent(9));
  const cluster = clusterWith(pod("low", runningOn("a1"), urgent(0)), high).wait(5000);
  expect(cluster.evicted).toEqual(["low"]);
  expect(cluster.delete("Pod/low").nodesOf("high")).toBe("a1");
});

describe.each<[string, Json[]]>([
  ["no pod tolerates it", []],
  ["a tolerating pod has been bound there", [pod("t", container(0), selecting("a1"), tolerant)]],
  ["a tolerating pod is too large for it", [pod("t", container(9), tolerant)]],
  [
    "a tolerating pod waits for it",
    [
      pod("t", container(0, { ports: [{ hostPort: 80 }] }), selecting("a1"), tolerant),
      pod("port", container(0, { ports: [{ hostPort: 80 }] }), runningOn("a1"), foreign),
    ],
  ],
])("a cordoned node is no capacity for other pods while %s", (_, others) => {
  test("they are not bound there, and ask for a node", () => {
    const cluster = clusterWith(...others, ...pods("p", 2)).wait(3_600_000);
    expect(cluster.nodesOf("p-")).toBe("b1");
    expect(cluster.pending("p-1")?.wantsNode).toBe(true);
  });

  test("they preempt nothing there", () => {
    const running = [pod("low", runningOn("a1"), urgent(0)), pod("top", runningOn("b1"), foreign)];
    const cluster = clusterWith(...others, ...running, pod("high", urgent(9)));
    expect(cluster.wait(60_000).evicted).toEqual([]);
  });

  test("a gang that would need it reserves no other node", () => {
    const gang = [podGroup("g", 3), ...pods("g", 3, inPodGroup("g"))];
    const running = pod("old", container(1), runningOn("b1"));
    const cluster = new ObjectCluster([cordoned("a1"), ...nodes("b1 b2"), running, ...others]);
    cluster.add(...gang).wait(4 * 86_400_000);
    expect(cluster.add(pod("late")).nodesOf("late")).toBe("b2");
  });
});
