import { describe, expect, test } from "vitest";
import { day, guaranteed, hour, minute, nodesOf, range, second } from "./cluster.js";
import { consolidation, fairShare, newer, SharedCluster, tenants } from "./shared-cluster.js";

const onEach = (count) => ({ on: range(count).map((i) => i + 1) });

function expectRest(cluster) {
  cluster.wait(12 * hour);
  const { length } = cluster.evictions;
  cluster.wait(day);
  expect(cluster.evictions).toHaveLength(length);
}

describe("evictions stop", () => {
  test("where a fair-share victim could reclaim its guarantee", () => {
    const cluster = new SharedCluster(
      nodesOf(2, { gpu: 8, memory: 100 }),
      tenants({ b: 4, c: 2 }),
      { root: fairShare },
    );
    cluster.gang("gang", "b", [[4, { gpu: 3, memory: 5 }]]);
    cluster.wait(minute);
    cluster.tasks("wide", "c", 3, { gpu: 5, memory: 20 });
    cluster.tasks("deep", "b", 4, { gpu: 2, memory: 90 });
    cluster.wait(hour);
    expect(cluster.evictions).toEqual([]);
  });

  test("where idle fragments are part of the fair share", () => {
    const cluster = new SharedCluster(nodesOf(5, 8), { b: {}, c: {} }, { root: fairShare });
    cluster.gang("large", "b", [[3, 8]]);
    cluster.gang("small", "b", [[3, 4]]);
    cluster.wait(minute);
    cluster.gang("other", "c", [[4, 5]]);
    expectRest(cluster);
    expect(cluster.evicted).not.toContain("other");
  });

  test("in a circle of fair share and newer, also across a restart", () => {
    const a = { ...guaranteed(4), properties: { "fairshare.weight": "3" } };
    const queues = { d: { queues: { a, b: guaranteed(2) } }, c: guaranteed(4) };
    const cluster = new SharedCluster(nodesOf(4, 8), queues, { root: { ...fairShare, ...newer } });
    cluster.tasks("sweep", "d.a", 4, 8);
    cluster.wait(minute);
    cluster.gang("old", "c", [[1, 3]]);
    cluster.wait(20 * minute);
    cluster.gang("elastic", "d.b", [[1, 4]], { extra: 1 });
    cluster.gang("new", "c", [[5, 3]]);
    for (const i of range(36)) cluster.later(i * hour, () => cluster.restart());
    expectRest(cluster);
  });
});

test("a gang above its fair share runs for as long as it has waited", () => {
  const cluster = new SharedCluster(nodesOf(2, 8), { a: {}, b: {} }, { root: fairShare });
  cluster.tasks("first", "b", 1, 8, { runs: hour });
  cluster.gang("large", "a", [[2, 8]]);
  cluster.wait(hour + second);
  cluster.tasks("second", "b", 1, 8);
  cluster.wait(59 * minute);
  expect(cluster.running("large")).toBe(2);
  cluster.wait(2 * minute);
  expect(cluster.running("second")).toBe(1);
});

test.each([
  ["a move", 2, tenants({ a: 8, b: 8 }), "a", "consolidation"],
  [
    "a department's guarantee",
    7,
    { d: { ...guaranteed(8), queues: tenants({ a: 2 }) }, b: guaranteed(8) },
    "d.a",
    "guarantee",
  ],
])("newer combines with %s", (_, size, queues, leaf, rule) => {
  const cluster = new SharedCluster(nodesOf(2, 8), queues, {
    root: { ...newer, ...consolidation("guaranteed") },
  });
  cluster.tasks("other", "b", 2, size, onEach(2));
  cluster.tasks("large", leaf, 1, 8);
  cluster.tasks("later", leaf, 1, 1);
  cluster.wait(62 * minute);
  expect([cluster.running("large"), ...cluster.rules]).toEqual([1, "priority", rule]);
});

describe("on many nodes", () => {
  test("consolidation finds the one node whose work can move", () => {
    const cluster = new SharedCluster(
      nodesOf(41, 8),
      tenants({ a: 8, b: 320 }, consolidation("guaranteed")),
    );
    cluster.tasks("fives", "b", 40, 5, onEach(40));
    cluster.tasks("threes", "b", 2, 3, { on: [41, 41] });
    cluster.tasks("owner", "a", 1, 8);
    cluster.wait(minute);
    expect(cluster.evicted).toEqual(["threes", "threes"]);
  });

  test("small young tasks do not hide the cheapest node", () => {
    const cluster = new SharedCluster(nodesOf(60, 8), tenants({ a: 8, b: 0 }));
    cluster.tasks("old", "b", 59, 7, onEach(59));
    cluster.wait(day);
    cluster.tasks("young", "b", 1, 8);
    cluster.tasks("tiny", "b", 59, 1);
    cluster.tasks("owner", "a", 1, 8);
    cluster.wait(minute);
    expect(cluster.evicted).toEqual(["young"]);
  });

  test("a victim that the host protects does not hide its neighbour", () => {
    const preemptionPredicate = (_ask, _node, victims, first) =>
      victims.some(({ applicationID }) => applicationID === "protected") ? null : first;
    const cluster = new SharedCluster(nodesOf(20, 8), tenants({ a: 8, b: 0 }), {
      host: { preemptionPredicate },
    });
    cluster.tasks("plain", "b", 20, 4, onEach(20));
    cluster.tasks("protected", "b", 20, 4);
    cluster.tasks("owner", "a", 1, 4);
    cluster.wait(minute);
    expect(cluster.evicted).toEqual(["plain"]);
  });
});

test("an old gang keeps its held place against a young task, and a plain ask repairs it", () => {
  const cluster = new SharedCluster(nodesOf(3, 8), tenants({ a: 8, b: 0 }));
  cluster.gang("train", "b", [[2, 8]]);
  cluster.wait(day);
  cluster.tasks("young", "b", 1, 8);
  cluster.fail("train");
  cluster.tasks("owner", "a", 1, 8);
  cluster.wait(minute);
  cluster.send([cluster.ask(cluster.jobs.get("train"), { size: { gpu: 8 } })]);
  cluster.wait(hour);
  expect([cluster.running("train"), ...cluster.evicted]).toEqual([2, "young"]);
});

test("the rest of a small leader is held on whole nodes", () => {
  const cluster = new SharedCluster(nodesOf(4, 8));
  cluster.gang("leader", "a", [[1, 1]], { spec: { minResources: { gpu: 17 } } });
  cluster.tasks("sweep", "a", 40, 1);
  cluster.send(range(2).map(() => cluster.ask(cluster.jobs.get("leader"), { size: { gpu: 8 } })));
  expect(cluster.running("leader")).toBe(3);
});

test("a gang reclaims its fair share from a sibling and from a cousin at once", () => {
  const cluster = new SharedCluster(
    nodesOf(8, 8),
    { d: { queues: { a: {}, b: {} } }, e: {} },
    { root: fairShare },
  );
  cluster.tasks("sibling", "d.a", 3, 8);
  cluster.tasks("cousin", "e", 5, 8);
  cluster.gang("gang", "d.b", [[2, 8]]);
  cluster.wait(hour);
  expect([cluster.running("gang"), ...cluster.evicted.sort()]).toEqual([2, "cousin", "sibling"]);
});
