import { describe, expect, test } from "vitest";
import { slow } from "../../support/tiers.js";
import { ObjectCluster } from "../support/object-cluster.js";
import { inGang, inQueue, nodes, pod, pods } from "../support/objects.js";

const minute = 60_000;

describe.each([
  ["a pod", {}],
  ["a gang", inGang("g", 1)],
])("B-13 %s whose victim is stuck terminating", (_, membership) => {
  test.each([
    { seconds: undefined, restarts: false },
    { seconds: undefined, restarts: true },
    { seconds: 10_800, restarts: false },
    { seconds: 10_800, restarts: true },
  ])("preempts another after the grace period: %o", ({ seconds, restarts }) => {
    const borrowers = pods("x", 3, { spec: { terminationGracePeriodSeconds: seconds } });
    const cluster = new ObjectCluster([...nodes("a1 a2 a3"), ...borrowers])
      .add(pod("urgent", inQueue("org.prod"), membership))
      .wait(minute);
    const [stuck = ""] = cluster.evicted;
    cluster.patch("Pod/urgent", { status: { nominatedNodeName: cluster.nodesOf(stuck) } });
    if (restarts) cluster.restart();
    expect(cluster.wait((seconds ?? 30) * 1000).evicted).toEqual([stuck]);

    // After a restart, the stuck pod may be chosen once more.
    cluster.wait((restarts ? 3.25 : 1.25) * minute);
    const others = cluster.evicted.filter((name) => name !== stuck);
    expect(others).toHaveLength(1);
    const nominatedNodeName = cluster.nodesOf(others.join());
    cluster.patch("Pod/urgent", { status: { nominatedNodeName } });
    expect(cluster.delete(`Pod/${others}`).nodesOf("urgent")).toBe(nominatedNodeName);
  });
});

test("B-13 a preemptor backs off after three victims in a row are stuck", slow, () => {
  const cluster = new ObjectCluster([...nodes("a1 a2 a3 a4 a5"), ...pods("x", 5)]).add(
    pod("urgent", inQueue("org.prod")),
  );
  expect(cluster.wait(120 * minute).evicted).toHaveLength(3);
  expect(cluster.wait(10 * minute).evicted).toHaveLength(4);
  expect(cluster.delete(`Pod/${cluster.evicted[0]}`).nodesOf("urgent")).toMatch(/^a.$/);
});

test("a gang member that is replaced during a long grace period stays the only victim", () => {
  const member = [inGang("train", 3), { spec: { terminationGracePeriodSeconds: 3600 } }];
  const cluster = new ObjectCluster([...nodes("a1 a2 a3"), ...pods("x", 3, ...member)]);
  cluster
    .add(pod("urgent", inQueue("org.prod")))
    .wait(minute)
    .add(pod("new", ...member));
  expect(cluster.wait(59 * minute).evicted).toHaveLength(1);
});

test("B-17 a queue's cap shortens the grace period of an evicted pod", () => {
  const queues = `
partitions:
  - queues:
      - name: root
        submitacl: "*"
        properties: { preemption.maxgraceperiod: 5m }
        queues:
          - name: lab
          - { name: prod, resources: { guaranteed: { nvidia.com/gpu: 8 } } }`;
  const slow = pod("slow", inQueue("lab"), { spec: { terminationGracePeriodSeconds: 86_400 } });
  const cluster = new ObjectCluster([...nodes("a1"), slow], {}, queues);
  expect(cluster.add(pod("urgent", inQueue("prod"))).wait(minute).gracePeriods).toEqual([300]);
});
