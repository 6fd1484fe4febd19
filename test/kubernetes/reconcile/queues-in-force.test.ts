import { describe, expect, test } from "vitest";
import { HandoverCluster as Cluster } from "../support/handover-cluster.js";
import { gpu, inQueue, pod, pods } from "../support/objects.js";
import { bound } from "../support/operator-pods.js";

const minute = 60_000;
const fileOf = (queues: string) =>
  `partitions: [{ name: default, queues: [{ name: root, submitacl: "*", queues: [${queues}] }] }]`;
const lab = (children = "", gpus = 16) =>
  fileOf(`{ name: lab, resources: { max: { ${gpu}: ${gpus} } }, queues: [${children}] }`);
const split = lab("{ name: a }, { name: b }");

describe.each([0, 1, 2])("after %i changes of leader", (changes) => {
  function edited(from: string, to: string | null, ...objects): Cluster {
    const cluster = new Cluster(from, ...objects).edit(to);
    for (let i = 0; i < changes; i++) cluster.changeLeader();
    return cluster;
  }

  test("a split of a busy leaf is refused, and applies once that is empty", () => {
    const cluster = edited(lab(), split, ...pods("old", 2, inQueue("lab")));
    cluster.add(...pods("new", 4, inQueue("lab.a"))).wait(minute);
    expect([bound(cluster, "new"), cluster.shim.book.hasRejectedQueues]).toEqual([0, true]);
    cluster.delete("Pod/old-0", "Pod/old-1").wait(minute);
    expect([bound(cluster, "new"), cluster.shim.book.hasRejectedQueues]).toEqual([2, false]);
  });

  test("a pending job keeps its leaf from being split", () => {
    const elsewhere = { spec: { nodeSelector: { pool: "other" } } };
    const cluster = edited(lab(), split, pod("old", inQueue("lab"), elsewhere));
    cluster.patch("Node/a1", { metadata: { labels: { pool: "other" } } });
    expect(cluster.nodesOf("old")).toBe("a1");
  });

  test("a refused file that was replaced never applies", () => {
    const cluster = edited(lab(), split, pod("old", inQueue("lab"))).edit(lab("", 24));
    cluster.delete("Pod/old").wait(minute);
    expect(bound(cluster.add(...pods("new", 4, inQueue("lab"))), "new")).toBe(3);
  });

  test("a renamed leaf drains below its parent's maximum", () => {
    const cluster = edited(lab("{ name: a }"), lab("{ name: b }"), pod("old", inQueue("lab.a")));
    cluster.add(pod("late", inQueue("lab.a")), ...pods("new", 4, inQueue("lab.b")));
    expect([bound(cluster, "late"), bound(cluster, "new")]).toEqual([0, 1]);
  });

  test.each([
    ["invalid", "partitions: [", true],
    ["missing", null, false],
  ])("the queues stay while the file is %s", (_, file, isRejected) => {
    const cluster = edited(lab(), file).add(...pods("new", 4, inQueue("lab")));
    expect([bound(cluster, "new"), cluster.shim.book.hasRejectedQueues]).toEqual([2, isRejected]);
  });
});

test("a draining queue stays closed under a new leader with an invalid file", () => {
  const cluster = new Cluster(lab("{ name: a }"), pod("old", inQueue("lab.a")));
  cluster.edit(lab("{ name: b }")).changeLeader("partitions: [");
  cluster.add(pod("late", inQueue("lab.a")), ...pods("new", 4, inQueue("lab.b")));
  expect([bound(cluster, "late"), bound(cluster, "new")]).toEqual([0, 1]);
});

test("a file that was edited between two leaders applies before a pending pod is placed", () => {
  const cluster = new Cluster(lab("", 32), pod("old", inQueue("lab")));
  cluster.unseen(() => cluster.add(...pods("new", 4, inQueue("lab")))).changeLeader(lab());
  expect(bound(cluster, "new")).toBe(1);
});

test("a new leader loads an unchanged file once", () => {
  const cluster = new Cluster(lab(), pod("old", inQueue("lab")));
  cluster.decisions.length = 0;
  expect(cluster.changeLeader().decisions.map(({ event }) => event)).toEqual(["queues-loaded"]);
});
