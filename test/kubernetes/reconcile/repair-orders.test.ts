import { describe, expect, test } from "vitest";
import { fewerInCI, slow, testMany } from "../../support/tiers.js";
import { inQueue, pod, pods, terminating } from "../support/objects.js";
import {
  bound,
  clusterOf,
  exclusiveJob,
  group,
  inGroup,
  job,
  jobSetPod,
  lwsPod,
  ownedBy,
  rayPod,
} from "../support/operator-pods.js";
import { playRepair, repairs } from "../support/repair-orders.js";

const seeds = Array.from({ length: Number(process.env["SEEDS"] ?? 6) }, (_, seed) => `${seed}`);
const titles = Object.keys(repairs);

testMany(fewerInCI(titles))("in any order of changes, %s gets its nodes back", slow, (title) => {
  const runs = seeds.map((seed) => playRepair(repairs[title], seed));
  expect(runs.filter(({ count }) => count !== 4)).toEqual([]);
});

testMany(titles)("if the scheduler restarts, %s gets its nodes back", slow, (title) => {
  const runs = seeds.map((seed) => playRepair(repairs[title], seed, true));
  expect(runs.filter(({ count, isInferable }) => isInferable && count !== 4)).toEqual([]);
  expect(runs.filter(({ count }) => count !== 4 && count !== 0)).toEqual([]);
});

test("pending members that wait for a terminating one do not keep a stand-in from its node", () => {
  const { count } = playRepair(repairs["KAI subgroups whose pods are deleted"], "124", true);
  expect(count).toBe(4);
});

const [leader, ...workers] = [0, 1, 2].map((i) => lwsPod("serve", i, 3));

test("a member with a binding in flight is not counted beside the place that it took", () => {
  const cluster = clusterOf("a1 a2 a3", [group("serve", 3, 3), leader, ...workers]);
  cluster.add(pod("other")).delete("Pod/serve-0").wait(1).isSlow = ({ kind }) => kind === "bind";
  cluster.add(leader).delete("Pod/serve-1").completeSlowActions();
  expect(bound(cluster, "other")).toBe(0);
});

test("a new scheduler holds a node for a missing worker beside those that are pending", () => {
  const cluster = clusterOf("a1 a2 a3", [group("serve", 1, 3), leader]).add(pod("other"));
  cluster.unseen(() => cluster.add(workers[0]).restart()).wait(1000);
  expect([bound(cluster, "serve"), bound(cluster, "other")]).toEqual([2, 0]);
});

test.each(["x", "y"])(
  "if two Jobs lose a pod and %s replaces it first, the other has a node",
  (first) => {
    const member = (name, jobName) => jobSetPod(name, jobName, inGroup("set"));
    const members = ["x", "y"].flatMap((name) => [0, 1].map((i) => member(`${name}${i}`, name)));
    const cluster = clusterOf("a1 a2 b1 b2", [
      group("set", 4),
      job("x", 2),
      job("y", 2),
      ...members,
    ]);
    cluster.add(pod("other")).delete("Pod/y0").delete("Pod/x0");
    expect(bound(cluster.add(member("new", first)).wait(10_000), "other")).toBe(0);
  },
);

test("a new scheduler holds a node for a retry beside those that are pending", () => {
  const member = (name) => pod(name, inGroup("train"), ownedBy("Job", "train"));
  const objects = [group("train", 3), job("train", 3), ...["t1", "t2", "t3"].map(member)];
  const cluster = clusterOf("a1 a2 a3", objects).add(pod("other"));
  cluster.unseen(() => cluster.delete("Pod/t2", "Pod/t3").add(member("t4")).restart());
  expect(bound(cluster.wait(60_000).add(member("t5")), "t")).toBe(3);
});

test("a worker gets the node of a head whose successor runs elsewhere", () => {
  const member = (name) => rayPod(name, inGroup("ray"));
  const objects = [group("ray", 3, 3), ...["r-head", "r-1", "r-2"].map(member)];
  const cluster = clusterOf("a1 a2 a3", objects).add(pod("other"));
  cluster.unseen(() => {
    cluster.delete("Pod/r-1").patch("Pod/r-head", terminating);
    cluster.add(member("r-head-new"), member("r-3")).restart();
  });
  expect(bound(cluster.wait(1000).delete("Pod/r-head").wait(1000), "r-")).toBe(3);
});

test("a replacement takes its own Job's place while that of another Job is held", () => {
  const member = (name, job) => jobSetPod(name, job, inGroup("set"), exclusiveJob(job));
  const members = ["x", "y"].flatMap((name) => [0, 1].map((i) => member(`${name}${i}`, name)));
  const cluster = clusterOf("a1 a2 b1 b2", [group("set", 4), job("x", 2), job("y", 2), ...members]);
  const node = cluster.nodesOf("y0");
  cluster.add(pod("other")).delete("Pod/x0").delete("Pod/y0").add(member("new", "y"));
  expect([cluster.nodesOf("new"), bound(cluster, "other")]).toEqual([node, 0]);
});

describe("a new scheduler that finds only terminating pods of a gang", () => {
  const member = (name) => rayPod(name, inGroup("ray"));
  const ending = () => {
    const cluster = clusterOf("a1 a2", [group("ray", 2), member("r-head"), member("r-1")]);
    return cluster.patch("Pod/r-head", terminating).patch("Pod/r-1", terminating);
  };

  test("holds its nodes until ten seconds after the last has ended", () => {
    const cluster = ending()
      .delete("Pod/r-head")
      .add(...pods("other", 2));
    cluster.restart().wait(40_000).delete("Pod/r-1");
    expect(bound(cluster.wait(9000), "other")).toBe(0);
    expect(bound(cluster.wait(1000), "other")).toBe(2);
  });

  test("gives the place of a lost head to a smaller one", () => {
    const small = {
      spec: { containers: [{ name: "main", resources: { requests: { cpu: "1" } } }] },
    };
    const cluster = ending().delete("Pod/r-head").add(pod("other")).restart().delete("Pod/r-1");
    cluster.add(rayPod("r-head", inGroup("ray"), small), member("r-2"));
    expect(bound(cluster, "r-")).toBe(2);
    expect(cluster.shim.book.holding.size).toBe(0);
  });

  test("holds nothing against the pod that they were preempted for", () => {
    const cluster = ending();
    const nominated = { status: { nominatedNodeName: cluster.nodesOf("r-1") } };
    cluster.add(pod("urgent", inQueue("default"), nominated)).restart();
    expect(bound(cluster.delete("Pod/r-1"), "urgent")).toBe(1);
  });
});

test("a Job gets the place of another whose replacement is still being bound to its node", () => {
  const member = (name, jobName) => jobSetPod(name, jobName, inGroup("set"));
  const members = ["x", "y"].flatMap((name) => [0, 1].map((i) => member(`${name}${i}`, name)));
  const cluster = clusterOf("a1 a2 b1 b2", [group("set", 4), job("x", 2), job("y", 2), ...members]);
  cluster.add(pod("other")).isSlow = ({ kind }) => kind === "bind";
  cluster.patch("Pod/x0", terminating).patch("Pod/y0", terminating).add(member("y2", "y"));
  cluster.patch("Pod/x1", terminating).delete("Pod/x0").delete("Pod/y0").delete("Pod/x1");
  cluster.isSlow = () => false;
  cluster.completeSlowActions().add(member("x2", "x"), member("x3", "x"));
  expect([bound(cluster, "x"), bound(cluster, "y"), bound(cluster, "other")]).toEqual([2, 2, 0]);
});
