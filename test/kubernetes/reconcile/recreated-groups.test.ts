import { describe, expect, test } from "vitest";
import { pod, terminating } from "../support/objects.js";
import { bound, clusterOf, group, lwsPod } from "../support/operator-pods.js";
import { picker } from "../support/random.js";

// A LeaderWorkerSet's leader pod owns its workers and its PodGroup. When it is deleted, three
// controllers delete and recreate them at once, so ganger can see their changes in any order.

const [leader, ...workers] = [0, 1, 2].map((i) => lwsPod("serve", i, 3));
const seeds = Array.from({ length: Number(process.env["SEEDS"] ?? 30) }, (_, seed) => `${seed}`);

/** Each change by name, with the changes that must precede it. */
function changesOf(cluster, podGroup) {
  const changes = {
    "leader terminates": [[], () => cluster.patch("Pod/serve-0", terminating)],
    "leader gone": [["leader terminates"], () => cluster.delete("Pod/serve-0")],
    "leader back": [["leader gone"], () => cluster.add(leader)],
    "group gone": [["leader terminates"], () => cluster.delete("PodGroup/serve")],
    "group back": [["group gone", "leader back"], () => cluster.add(podGroup)],
  };
  for (const worker of workers) {
    const { name } = worker.metadata;
    changes[`${name} terminates`] = [[], () => cluster.patch(`Pod/${name}`, terminating)];
    changes[`${name} gone`] = [[`${name} terminates`], () => cluster.delete(`Pod/${name}`)];
    changes[`${name} back`] = [[`${name} gone`, "leader back"], () => cluster.add(worker)];
  }
  return changes;
}

/** Recreates the group of a full cluster on which a pod waits. Some bindings are slow. */
function recreate(minMember, seed, mayRestart) {
  const pick = picker(seed);
  const podGroup = group("serve", minMember, 3);
  const cluster = clusterOf("a1 a2 a3", [podGroup, leader, ...workers]).add(pod("other"));
  cluster.isSlow = ({ kind }) => kind === "bind" && pick(true, false);
  const changes = changesOf(cluster, podGroup);
  const names = Object.keys(changes);
  const history = [];
  const isReady = (name) =>
    !history.includes(name) && changes[name][0].every((each) => history.includes(each));
  const restartAfter = mayRestart && pick(...names);
  for (const _ of names) {
    const name = pick(...names.filter(isReady));
    history.push(name);
    cluster.unseen(changes[name][1]);
    // Without the PodGroup, nothing tells a new scheduler the size of the gang.
    const isRestart = name === restartAfter && cluster.objects.has("PodGroup/serve");
    const next = isRestart ? "restart" : pick("busy", "busy", "wait", "bind");
    history.push(next);
    if (next === "restart") cluster.restart();
    if (next === "bind") cluster.completeSlowActions();
    if (next !== "busy") cluster.wait(pick(0, 50, 100));
  }
  cluster.isSlow = () => false;
  cluster.completeSlowActions().wait(5000);
  return { count: bound(cluster, "serve"), history: history.join(", ") };
}

describe.each([
  ["LeaderCreated", 3],
  ["LeaderReady", 1],
])("in any order of changes, a recreated group with %s", (_, minMember) => {
  test("gets its nodes back", () => {
    const runs = seeds.map((seed) => recreate(minMember, seed, false));
    expect(runs.filter(({ count }) => count !== 3)).toEqual([]);
  });

  test("does not run in part if the scheduler restarts meanwhile", () => {
    const runs = seeds.map((seed) => recreate(minMember, seed, true));
    expect(runs.filter(({ count }) => count !== 3 && count !== 0)).toEqual([]);
  });
});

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
