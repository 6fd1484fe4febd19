import { describe, expect, test } from "vitest";
import type { Gang } from "../../../src/kubernetes/objects/declarations/gang.js";
import { readPodGroup } from "../../../src/kubernetes/objects/declarations/read-pod-group.js";
import { type PodFacts, readPod } from "../../../src/kubernetes/objects/pods/read-pod.js";
import { aConfig } from "../../../src/testing/index.js";
import { disagreements } from "../support/agreement.js";
import { aGang, aPod, FakeKubernetes } from "../support/fake-kubernetes.js";

const size = "vcore=1000 pods=1";
const [minute, hour] = [60_000, 3_600_000];

/** One node, with space for one pod. */
function aCluster(queues = ["root.a", "root.b"], gate: "fit" | "quota" = "quota"): FakeKubernetes {
  const cluster = new FakeKubernetes(aConfig(...queues), gate);
  cluster.addNode("n1", "vcore=1000 pods=10");
  return cluster;
}

function workers(id: string, policy: Partial<Gang>, more: Partial<PodFacts> = {}): PodFacts[] {
  const gang = aGang(2, size, { timeoutMs: minute, ...policy });
  const member = { applicationID: id, gang, taskGroupName: "workers", ...more };
  return [aPod(`${id}0`, size, member), aPod(`${id}1`, size, member)];
}

function driver(style: Gang["style"]): PodFacts {
  return aPod("driver", size, { gang: aGang(2, size, { style, timeoutMs: minute }) });
}

/** The state of each pod after some time, placeholder pods included. */
function statesAfter(cluster: FakeKubernetes, ms: number): string {
  cluster.wait(ms);
  expect(disagreements(cluster)).toEqual([]);
  const pods = [...cluster.pods.values()];
  return pods.map((pod) => (pod.hasEnded ? "failed" : (pod.nodeName ?? "pending"))).join(" ");
}

describe.each([
  ["Soft", "n1 pending", "n1"],
  ["Hard", "failed failed", "failed"],
] as const)("a %s gang under the start gate quota", (style, timedOut, driverTimedOut) => {
  test("times out if no nodes arrive", () => {
    const cluster = aCluster();
    cluster.put(...workers("w", { style }));
    expect(statesAfter(cluster, minute - 1)).toBe("pending pending");
    expect(statesAfter(cluster, 1)).toBe(timedOut);
    expect(statesAfter(cluster, hour)).toBe(timedOut);
    cluster.restart();
    expect(statesAfter(cluster, hour)).toBe(timedOut);
  });

  test("loses its placeholder pods at the timeout", () => {
    const cluster = aCluster();
    cluster.put(driver(style));
    expect(statesAfter(cluster, minute)).toBe("pending pending pending");
    expect(statesAfter(cluster, 2000)).toBe(driverTimedOut);
    expect(statesAfter(cluster, hour)).toBe(driverTimedOut);
  });

  test("starts whole if a node arrives in time", () => {
    const cluster = aCluster();
    cluster.put(...workers("w", { style }));
    cluster.wait(minute - 1);
    cluster.addNode("n2", "vcore=1000 pods=10");
    expect(statesAfter(cluster, hour)).toBe("n1 n2");
  });

  test.each(["max vcore=2000", "limit users=* apps=1"])("waits for the quota %s", (quota) => {
    const cluster = aCluster([`root.a ${quota}`]);
    cluster.put(aPod("other", size));
    cluster.settle();
    cluster.addNode("n2", "vcore=1000 pods=10");
    cluster.put(...workers("w", { style }));
    expect(statesAfter(cluster, hour)).toBe("n1 pending pending");
    cluster.remove("uid-other");
    cluster.removeNode("n2");
    // Pending gangs are checked at most once per second, and have just been.
    expect(statesAfter(cluster, 1000 + minute - 1)).toBe("pending pending");
    expect(statesAfter(cluster, 1)).toBe(timedOut);
  });

  test("stops its timeout when it no longer fits its quota", () => {
    const cluster = aCluster();
    cluster.put(...workers("w", { style }));
    cluster.wait(minute - 1);
    cluster.configure(aConfig("root.a max vcore=1000"));
    expect(statesAfter(cluster, hour)).toBe("pending pending");
  });

  test("waits while no member fits, even with a reservation", () => {
    const cluster = aCluster();
    cluster.addNode("n2", "vcore=1000 pods=10");
    cluster.put(aPod("a", size), aPod("b", size));
    cluster.settle();
    cluster.put(...workers("w", { style }));
    expect(statesAfter(cluster, 10 * minute)).toBe("n1 n2 pending pending");
    cluster.remove("uid-a");
    expect(statesAfter(cluster, 1000 + minute - 1)).toBe("n2 pending pending");
    expect(statesAfter(cluster, 1)).toBe(`n2 ${timedOut}`);
  });

  test("gets a full timeout from a new leader, and keeps its placeholder pods", () => {
    const cluster = aCluster();
    cluster.put(driver(style));
    cluster.wait(minute / 2);
    cluster.restart();
    expect(statesAfter(cluster, minute - 1)).toBe("pending pending pending");
    expect(cluster.log).toHaveLength(2);
    expect(statesAfter(cluster, 1)).toBe(driverTimedOut);
  });

  test("is a gang again when its ID is reused", () => {
    const cluster = aCluster();
    cluster.put(...workers("w", { style }));
    cluster.wait(minute);
    for (const uid of [...cluster.pods.keys()]) cluster.remove(uid);
    cluster.wait(minute);
    cluster.put(...workers("w", { style }));
    expect(statesAfter(cluster, minute - 1)).toBe("pending pending");
    expect(statesAfter(cluster, 1)).toBe(timedOut);
  });

  test("continues if only its driver lacks a node", () => {
    const cluster = aCluster();
    cluster.addNode("n2", "vcore=1000 pods=10");
    cluster.put(driver(style));
    expect(statesAfter(cluster, hour)).toBe("n1");
  });
});

test.each(["root.a", "root.b"])("a second gang in %s times out after the first", (queueName) => {
  const cluster = aCluster();
  cluster.put(
    ...workers("a", { style: "Hard" }),
    ...workers("b", { style: "Hard" }, { queueName }),
  );
  expect(statesAfter(cluster, minute + 1000)).toBe("failed failed pending pending");
  expect(statesAfter(cluster, minute)).toBe("failed failed failed failed");
});

test("a Kubernetes PodGroup fails after the default timeout", () => {
  const cluster = aCluster();
  const metadata = { namespace: "default", name: "g" };
  const podGroup = readPodGroup({
    metadata,
    spec: { schedulingPolicy: { gang: { minCount: 2 } } },
  });
  cluster.tell({ kind: "podGroup", podGroup });
  cluster.put(...workers("w", {}, { gang: null, podGroup: "g", taskGroupName: "g" }));
  expect(statesAfter(cluster, 15 * minute - 1)).toBe("pending pending");
  expect(statesAfter(cluster, 1)).toBe("failed failed");
});

test("a Kueue pod group does not time out", () => {
  const cluster = aCluster();
  const labels = { "kueue.x-k8s.io/pod-group-name": "g" };
  const annotations = { "kueue.x-k8s.io/pod-group-total-count": "2" };
  const metadata = { namespace: "default", labels, annotations };
  const { applicationID, gang, taskGroupName } = readPod({ metadata });
  cluster.put(...workers("w", {}, { applicationID, gang, taskGroupName }));
  expect(statesAfter(cluster, hour)).toBe("pending pending");
});

test("a gang with a topology request does not time out", () => {
  const cluster = aCluster();
  cluster.addNode("n1", "vcore=1000 pods=10", { labels: { rack: "r1" } });
  cluster.put(...workers("w", { topology: { required: "rack" } }));
  expect(statesAfter(cluster, hour)).toBe("pending pending");
});

test("no gang times out under the start gate fit", () => {
  const cluster = aCluster(["root.a"], "fit");
  cluster.put(...workers("w", { style: "Hard" }));
  expect(statesAfter(cluster, hour)).toBe("pending pending");
});
