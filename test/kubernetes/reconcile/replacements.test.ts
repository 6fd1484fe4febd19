import { describe, expect, test } from "vitest";
import { annotated, inGang, inQueue, pod, pods, terminating } from "../support/objects.js";
import {
  bound,
  clusterOf,
  group,
  inGroup,
  inPhase,
  job,
  jobSetPod,
  lwsPod,
  mpiPod,
  ownedBy,
  rayPod,
} from "../support/operator-pods.js";

const [second, minute] = [1000, 60_000];
const four = "a1 a2 b1 b2";
const ofJob = [inGroup("train"), ownedBy("Job", "train")];
const withCondition = (type) => ({ status: { conditions: [{ type, status: "True" }] } });

/** A full cluster on which another pod waits. */
const busy = (objects) => clusterOf(four, objects).add(pod("other"));
const trainJob = (minMember = 4, ...more) =>
  busy([
    group("train", minMember, undefined, ...more),
    job("train", 4),
    ...pods("train", 4, ...ofJob),
  ]);

describe("the node of a lost member is held for its replacement", () => {
  test.each([
    ["a PodGroup", [group("train", 4)], ofJob],
    ["YuniKorn task groups", [], [inGang("train", 4), ownedBy("RayCluster", "ray")]],
    ["bare pods", [group("train", 4)], [inGroup("train")]],
  ])("with %s", (_, groups, member) => {
    const cluster = busy([...groups, ...pods("train", 4, ...member)]);
    const node = cluster.nodesOf("train-1");
    cluster.patch("Pod/train-1", terminating).wait(second).delete("Pod/train-1").wait(minute);
    expect(cluster.pending("other")?.sentence).toMatch(/reserved.*train/);
    expect(cluster.add(pod("train-new", ...member)).nodesOf("train-new")).toBe(node);
  });

  test("through the back-off of a Job, also under a new leader", () => {
    const cluster = trainJob()
      .patch("Pod/train-1", inPhase("Failed"))
      .wait(80 * second);
    expect(bound(cluster.restart().wait(80 * second), "other")).toBe(0);
    expect(bound(cluster.add(pod("retry", ...ofJob)), "retry")).toBe(1);
  });

  test("if a surplus member fails", () => {
    expect(bound(trainJob(2).patch("Pod/train-1", inPhase("Failed")).wait(minute), "other")).toBe(
      0,
    );
  });

  test("if only minResources says that it is needed", () => {
    const executors = pods("executor", 3, inGroup("spark"));
    const cluster = busy([group("spark", 1, 4), pod("driver", inGroup("spark")), ...executors]);
    expect(bound(cluster.delete("Pod/executor-0").wait(minute), "other")).toBe(0);
  });

  test("if all pods of a Job fail", () => {
    const cluster = trainJob();
    for (let i = 0; i < 4; i++) cluster.patch(`Pod/train-${i}`, inPhase("Failed"));
    expect(bound(cluster.wait(2 * minute).add(...pods("retry", 3, ...ofJob)), "retry")).toBe(0);
    expect(bound(cluster.wait(second).add(pod("retry-3", ...ofJob)), "retry")).toBe(4);
  });

  test("if the replacement exists while the old pod terminates", () => {
    const cluster = trainJob()
      .patch("Pod/train-1", terminating)
      .add(pod("retry", ...ofJob));
    expect(bound(cluster.wait(20 * second).delete("Pod/train-1"), "retry")).toBe(1);
  });

  test("so that a gang that is disrupted as a unit survives", () => {
    const cluster = trainJob(4, annotated({ "ganger/disruption": "gang" }));
    cluster
      .delete("Pod/train-1")
      .wait(10 * second)
      .add(pod("retry", ...ofJob))
      .wait(10 * minute);
    expect([bound(cluster, "retry"), cluster.evicted]).toEqual([1, []]);
  });

  test("for a JobSet that restarts, against a younger gang", () => {
    const members = (attempt) =>
      ["x", "y"].flatMap((name) =>
        [0, 1].map((i) => jobSetPod(`${attempt}-${name}${i}`, name, inGroup("set"))),
      );
    const cluster = clusterOf(four, [group("set", 4), job("x", 2), job("y", 2), ...members("old")]);
    cluster.add(group("late", 4), ...pods("late", 4, inGroup("late")));
    cluster.patch("Pod/old-x0", inPhase("Failed")).patch("Job/x", withCondition("Failed"));
    cluster
      .delete("Job/x", "Job/y", "Pod/old-x1")
      .patch("Pod/old-y1", terminating)
      .delete("Pod/old-y0");
    cluster
      .wait(30 * second)
      .delete("Pod/old-y1")
      .wait(2 * second);
    for (const each of [job("x", 2), job("y", 2), ...members("new")])
      cluster.add(each).wait(second);
    expect([bound(cluster, "new"), bound(cluster, "late")]).toEqual([4, 0]);
  });

  test("for a LeaderWorkerSet that recreates its group and its PodGroup", () => {
    const [leader, ...workers] = [0, 1, 2, 3].map((i) => lwsPod("serve", i, 4));
    const cluster = busy([group("serve", 1, 4), leader]).add(...workers);
    cluster.delete("Pod/serve-2").delete("PodGroup/serve");
    cluster.delete("Pod/serve-1", "Pod/serve-3").delete("Pod/serve-0").wait(second);
    expect(
      bound(
        cluster
          .add(leader)
          .add(group("serve", 1, 4))
          .wait(8 * minute),
        "serve",
      ),
    ).toBe(1);
    expect(bound(cluster.add(...workers), "serve")).toBe(4);
  });
});

describe("the node goes to waiting work", () => {
  test("after five minutes without a replacement", () => {
    const cluster = trainJob().delete("Pod/train-1");
    expect([
      bound(cluster.wait(299 * second), "other"),
      bound(cluster.wait(second), "other"),
    ]).toEqual([0, 1]);
  });

  test.each([
    ["succeeded", (cluster) => cluster.patch("Pod/train-1", inPhase("Succeeded"))],
    [
      "was scaled away with its Job",
      (cluster) => cluster.add(job("train", 3)).delete("Pod/train-1"),
    ],
    [
      "was scaled away with its minimum",
      (cluster) => cluster.add(group("train", 3)).delete("Pod/train-1"),
    ],
    [
      "turns out to be scaled away",
      (cluster) => cluster.delete("Pod/train-1").add(group("train", 3)),
    ],
    ["belongs to a deleted Job", (cluster) => cluster.delete("Pod/train-1").delete("Job/train")],
    [
      "belongs to a suspended Job",
      (cluster) => cluster.patch("Job/train", { spec: { suspend: true } }).delete("Pod/train-1"),
    ],
    [
      "has failed its Job",
      (cluster) =>
        cluster.patch("Pod/train-1", inPhase("Failed")).patch("Job/train", withCondition("Failed")),
    ],
  ])("at once if the member %s", (_, act) => {
    expect(bound(act(trainJob()), "other")).toBe(1);
  });

  test("at once if the launcher has succeeded", () => {
    const workers = [0, 1].map((i) => mpiPod(`worker-${i}`, "worker"));
    const cluster = clusterOf("a1 a2 a3", [
      group("mpi", 3),
      mpiPod("launcher", "launcher"),
      ...workers,
    ]);
    cluster.add(...pods("other", 3)).patch("Pod/launcher", inPhase("Succeeded"));
    expect(bound(cluster.delete("Pod/worker-0"), "other")).toBe(2);
  });

  test("ten seconds after the last pod of an operator's gang is deleted", () => {
    const names = ["head", "w1", "w2", "w3"];
    const cluster = busy([group("ray", 4), ...names.map((name) => rayPod(name, inGroup("ray")))]);
    for (const name of names) cluster.delete(`Pod/${name}`);
    expect([
      bound(cluster.wait(9 * second), "other"),
      bound(cluster.wait(second), "other"),
    ]).toEqual([0, 1]);
    expect(cluster.shim.book.applications.size).toBe(1);
  });

  test("if the member was preempted", () => {
    const cluster = trainJob()
      .add(pod("urgent", inQueue("org.prod")))
      .wait(5 * second);
    cluster.delete(`Pod/${cluster.evicted[0]}`).add(pod("retry", ...ofJob));
    expect([bound(cluster, "urgent"), bound(cluster, "retry")]).toEqual([1, 0]);
  });
});

describe("a deleted Ray worker whose minimum KubeRay does not update", () => {
  const worker = (name) => rayPod(name, inGang("ray", 4));
  const ray = () => busy(["head", "w1", "w2", "w3"].map(worker));

  test("keeps its node for a prompt replacement", () => {
    const cluster = ray()
      .delete("Pod/w3")
      .wait(20 * second)
      .add(worker("w4"));
    expect([bound(cluster.wait(minute), "w4"), bound(cluster, "other")]).toEqual([1, 0]);
  });

  test("was scaled away if none comes within 30 seconds", () => {
    expect(
      bound(
        ray()
          .delete("Pod/w3")
          .wait(30 * second),
        "other",
      ),
    ).toBe(1);
  });

  test("keeps its node for longer if it failed", () => {
    expect(bound(ray().patch("Pod/w3", inPhase("Failed")).wait(minute), "other")).toBe(0);
  });
});

describe.each([4, 1])("a rolling update of a LeaderWorkerSet with minMember %i", (minMember) => {
  const urgent = { spec: { priority: 10, preemptionPolicy: "Never" } };
  const members = (revision, name = "serve") =>
    [0, 1, 2, 3].map((i) => lwsPod(name, i, 4, inGroup(revision), urgent));
  const withOldGroupGone = () =>
    busy([group("old", minMember, 4), ...members("old")])
      .delete("Pod/serve-0", "PodGroup/old")
      .delete("Pod/serve-1", "Pod/serve-2", "Pod/serve-3");

  test("starts the new revision at once, and keeps the nodes until then", () => {
    const cluster = withOldGroupGone().add(group("new", minMember, 4));
    for (const each of members("new")) cluster.wait(100).add(each);
    expect([bound(cluster, "serve"), bound(cluster, "other")]).toEqual([4, 0]);
  });

  test("does so if the new leader exists while old workers terminate", () => {
    const [leader, ...workers] = members("new");
    const old = [1, 2, 3].map((i) => `Pod/serve-${i}`);
    const cluster = busy([group("old", minMember, 4), ...members("old")]);
    for (const key of old) cluster.patch(key, terminating);
    cluster
      .delete("Pod/serve-0", "PodGroup/old")
      .wait(100)
      .add(leader, group("new", minMember, 4));
    for (const key of old) cluster.wait(5 * second).delete(key);
    expect([bound(cluster.add(...workers), "serve"), bound(cluster, "other")]).toEqual([4, 0]);
  });

  test("is not assumed when another group starts", () => {
    const cluster = withOldGroupGone().add(group("new", minMember, 4), ...members("new", "next"));
    expect(bound(cluster.wait(9 * second), "next")).toBe(0);
  });
});
