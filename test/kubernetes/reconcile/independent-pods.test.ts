// Controllers give ordinary Jobs a PodGroup. Such a Job must behave as it does without one.

import { describe, expect, test } from "vitest";
import { crashesAfter, exits, noSecret } from "../support/kubelet-statuses.js";
import { ObjectCluster } from "../support/object-cluster.js";
import * as make from "../support/objects.js";
import { ofJob } from "../support/three-nodes.js";

const { container, inPodGroup, nodes, pod, podGroup, pods } = make;
const [minute, hour] = [60_000, 3_600_000];
const basic = podGroup("train", 0, { schedulingPolicy: { basic: {} } });
const native = make.merge(inPodGroup("train"), ofJob("1"));
const ofOnePod = { minMember: 1, minResources: { cpu: "1", pods: "1", [make.gpu]: "1" } };

describe.each([
  ["no group", [], {}],
  ["a basic group", [basic], native],
  ["a native group of one", [podGroup("train", 1)], native],
  ["Volcano's group of one", [make.volcanoGroup(ofOnePod)], make.inVolcano],
  ["KAI's group of one", [make.kaiGroup({ minMember: 1 })], make.inKai],
])("parallel pods in %s", (_, groups, membership) => {
  const task = make.merge(container(1), ofJob("1"), membership);
  const start = (count = 8) =>
    new ObjectCluster([...nodes("a1"), ...pods("train", count, task)]).add(...groups);

  test("keep their node full although some crash", () => {
    const cluster = start();
    for (let i = 0; i < 12; i++) {
      const status = i % 4 === 0 ? crashesAfter(10_000) : exits(0, "Completed");
      cluster.wait(10_000).patch(`Pod/train-${i}`, { status });
      expect(cluster.add(pod(`train-${i + 8}`, task)).pending(`train-${i + 8}`)).toBeUndefined();
    }
  });

  test("wait for a Secret while other work waits, also under a new leader", () => {
    const cluster = start().add(pod("next"));
    for (let i = 0; i < 8; i++) cluster.patch(`Pod/train-${i}`, { status: noSecret });
    expect(
      cluster
        .wait(45 * minute)
        .restart()
        .wait(hour).evicted,
    ).toEqual([]);
  });

  test("are not moved by a new leader", () => {
    const cluster = start().patch("Pod/train-0", { status: noSecret }).add(make.node("a2"));
    expect(
      cluster
        .wait(7 * hour)
        .restart()
        .wait(hour).evicted,
    ).toEqual([]);
  });

  test("are bound although the binding of one is denied", () => {
    const cluster = start(1);
    cluster.isDenied = (action) => action.kind === "bind" && action.pod.name === "denied";
    expect(cluster.add(pod("denied", task)).add(pod("next", task)).nodesOf("next")).toBe("a1");
  });

  test("keep their position when all running ones have ended", () => {
    const cluster = start(9).wait(1000).add(pod("later")).wait(1000);
    cluster.unseen(() => {
      for (let i = 0; i < 8; i++)
        cluster.patch(`Pod/train-${i}`, { status: exits(0, "Completed") });
    });
    expect([cluster.wait(0).nodesOf("train-8"), cluster.nodesOf("later")]).toEqual(["a1", ""]);
  });
});

test("a group of one becomes a gang when its minimum is raised", () => {
  const cluster = new ObjectCluster([podGroup("train", 1), ...pods("train", 2, native)]);
  expect(cluster.add(podGroup("train", 2)).add(make.node("a1")).nodesOf("")).toBe("");
  cluster.add(make.node("a2")).add(pod("next")).patch("Pod/train-0", { status: noSecret });
  expect(cluster.wait(45 * minute).evicted).toEqual(["train-0"]);
});

describe.each(["before", "after"])("a basic group that arrives %s its pods", (order) => {
  const start = (more, settings = {}) => {
    const cluster = new ObjectCluster(nodes("a1 a2"), settings);
    const members = pods("train", 4, native, more);
    return order === "before"
      ? cluster.add(basic).add(...members)
      : cluster.add(...members).add(basic);
  };

  test("does not forestall KAI's gang", () => {
    const kai = { schedulerName: "kai-scheduler" };
    const cluster = start({ spec: kai }, kai).wait(1000);
    cluster.add(make.kaiGroup({ minMember: 4 }));
    for (let i = 0; i < 4; i++) cluster.patch(`Pod/train-${i}`, make.inKai);
    expect(cluster.wait(10 * minute).nodesOf("")).toBe("");
    expect(cluster.add(...nodes("a3 a4")).nodesOf("")).toBe("a1 a2 a3 a4");
  });

  test("does not hide a partial start", () => {
    const { warnings } = start(make.labelled({ "kueue.x-k8s.io/queue-name": "default" }));
    expect(warnings).toEqual([expect.stringContaining("has started in part")]);
  });

  test("keeps no succeeded pod in memory", () => {
    expect(start(make.runningOn("a1", "Succeeded")).shim.book.pods.size).toBe(0);
  });
});
