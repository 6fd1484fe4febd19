import { describe, expect, test } from "vitest";
import {
  day,
  guaranteed,
  hour,
  minute,
  nodesOf,
  onEach,
  owner,
  racks,
  range,
} from "../support/cluster.js";
import { consolidation, fairShare, SharedCluster, tenants } from "../support/shared-cluster.js";

describe("elastic gangs", () => {
  test.each([
    ["a node is down", nodesOf(3, 8), undefined],
    ["both require the large rack", racks(3, 1), { required: "rack" }],
  ])("keep a minimum within the guarantee when %s", (_, nodes, topology) => {
    const cluster = new SharedCluster(nodes, tenants({ a: 16, b: 16 }));
    for (const id of ["a", "b"]) {
      cluster.gang(id, id, [[2, 8]], { extra: 1, spec: { topology } });
      cluster.wait(hour);
    }
    expect([cluster.running("a"), cluster.evicted]).toEqual([3, []]);
  });

  test.each([2, 3, 4])("each of %i loses its surplus before any stops", (count) => {
    const cluster = new SharedCluster(nodesOf(1, 4 * count), owner(count));
    const ids = range(count).map((i) => `elastic${i}`);
    for (const id of ids) {
      cluster.gang(id, "b", [[3, 1]], { extra: 1 });
      cluster.wait(minute);
    }
    cluster.tasks("owner", "a", 1, count);
    cluster.wait(hour);
    expect([cluster.running("owner"), cluster.evicted.sort()]).toEqual([1, ids]);
  });
});

test.each(["memory", "vcore"])("borrowing plentiful %s costs no guaranteed GPUs", (type) => {
  const [share, size] = [200, 50].map((amount) => ({ gpu: 8, [type]: amount }));
  const cluster = new SharedCluster(
    nodesOf(3, { gpu: 8, [type]: 500 }),
    tenants({ a: share, b: share, c: share }),
  );
  cluster.tasks("borrower", "c", 2, size, { priority: 1 });
  cluster.tasks("train", "b", 1, size);
  cluster.tasks("cache", "b", 1, { [type]: 250 });
  cluster.wait(minute);
  cluster.tasks("owner", "a", 1, size, { priority: 1 });
  cluster.wait(hour);
  expect([cluster.running("owner"), cluster.evicted]).toEqual([1, ["borrower"]]);
});

test.each(["nvidia.com/gpu", "nvidia.com/mig-1g.10gb", "example.com/fpga"])(
  "%s is reclaimed from a queue that is guaranteed only cores",
  (type) => {
    const queues = tenants({ a: { [type]: 4 }, b: { vcore: 32 } });
    const cluster = new SharedCluster(nodesOf(1, { [type]: 4, vcore: 64 }), queues);
    cluster.tasks("borrower", "b", 4, { [type]: 1, vcore: 1 });
    cluster.tasks("owner", "a", 1, { [type]: 2, vcore: 1 });
    cluster.wait(hour);
    expect([cluster.running("owner"), cluster.lost("borrower")]).toEqual([1, 2]);
  },
);

test("a job is not evicted if it would then evict one that was enough alone", () => {
  const queues = tenants({ a: 2, b: 4 }, { "preemption.withinqueue": "enabled" });
  const cluster = new SharedCluster(nodesOf(1, 8), queues);
  cluster.tasks("low", "b", 1, 6);
  cluster.tasks("high", "b", 1, 2, { priority: 5 });
  cluster.wait(minute);
  cluster.tasks("owner", "a", 1, 2, { priority: 5 });
  cluster.wait(hour);
  expect([cluster.running("owner"), cluster.evicted]).toEqual([1, ["low"]]);
});

test.each([1, 4])("%i GPUs come from young tasks, not from a gang of two days", (size) => {
  const cluster = new SharedCluster(nodesOf(5, 8), tenants({ a: 8, b: 8, c: 24 }));
  cluster.gang("old", "a", [[2, 8]]);
  cluster.tasks("service", "a", 1, 8, { policy: { neverPreempt: true } });
  cluster.tasks("large", "b", 1, 8);
  cluster.wait(2 * day);
  cluster.tasks("young", "b", 8, 1);
  cluster.wait(5 * minute);
  cluster.tasks("owner", "c", 1, size);
  cluster.wait(5 * minute);
  expect([cluster.running("owner"), cluster.evicted]).toEqual([1, range(size).map(() => "young")]);
});

test.each([1, 2, 5])("a queue that may run %i applications evicts for no more", (limit) => {
  const cluster = new SharedCluster(nodesOf(10, 8), {
    a: { ...guaranteed(80), maxapplications: limit },
    b: {},
  });
  cluster.tasks("borrower", "b", 10, 8);
  for (const i of range(10)) cluster.tasks(`owner${i}`, "a", 1, 8);
  cluster.wait(hour);
  expect(range(10).filter((i) => cluster.running(`owner${i}`))).toHaveLength(limit);
  expect(cluster.lost("borrower")).toBe(limit);
});

test.each([[[]], [["n1"]], [["n2"]]])("preemptionPredicate confines evictions to %j", (allowed) => {
  const preemptionPredicate = (_, node, victims) =>
    allowed.includes(node.id) ? victims.length - 1 : null;
  const cluster = new SharedCluster(nodesOf(2, 8), owner(8), { host: { preemptionPredicate } });
  cluster.tasks("borrower", "b", 2, 8);
  cluster.gang("owner", "a", [[1, 8]]);
  cluster.wait(hour);
  expect([cluster.nodesOf("owner"), cluster.lost("borrower")]).toEqual([allowed, allowed.length]);
});

test.each([2, 3])("a gang of %i that prefers one rack takes its victims in one", (count) => {
  const cluster = new SharedCluster(racks(3, 3, 3), owner(24));
  cluster.tasks("sweep", "b", 9, 8, { on: [1, 4, 7, 2, 5, 8, 3, 6, 9] });
  cluster.wait(minute);
  cluster.gang("train", "a", [[count, 8]], { spec: { topology: { preferred: "rack" } } });
  cluster.wait(hour);
  expect([new Set(cluster.labelsOf("train", "rack")).size, cluster.lost("sweep")]).toEqual([
    1,
    count,
  ]);
});

describe("preemption.minruntime", () => {
  test("protects each queue's jobs for its own time, and is inherited", () => {
    const training = { properties: { "preemption.minruntime": "30m" }, queues: { vision: {} } };
    const cluster = new SharedCluster(nodesOf(2, 8), { ...owner(16), training });
    cluster.tasks("test", "b", 1, 8);
    cluster.gang("train", "training.vision", [[2, 4]]);
    cluster.tasks("owner", "a", 2, 8);
    cluster.wait(minute);
    expect(cluster.evicted).toEqual(["test"]);
    cluster.restart();
    cluster.wait(28 * minute);
    expect(cluster.running("train")).toBe(2);
    cluster.wait(2 * minute);
    expect(cluster.running("owner")).toBe(2);
  });

  /** An owner waits for a node of a borrowing gang that is protected for 30 minutes. */
  function protectedGang() {
    const cluster = new SharedCluster(
      nodesOf(2, 8),
      tenants({ a: 16, b: 0 }, { "preemption.minruntime": "30m" }),
    );
    cluster.gang("train", "b", [[2, 8]]);
    cluster.tasks("owner", "a", 1, 8);
    return cluster;
  }

  test("counts from the start of a gang, however often its members are replaced", () => {
    const cluster = protectedGang();
    for (let round = 0; round < 4; round++) {
      cluster.wait(7 * minute);
      cluster.fail("train")();
      cluster.restart();
    }
    expect(cluster.evicted).toEqual([]);
    cluster.wait(3 * minute);
    expect(cluster.running("owner")).toBe(1);
  });

  test("protects the held place of a young gang", () => {
    const cluster = protectedGang();
    cluster.wait(minute);
    const replace = cluster.fail("train");
    cluster.wait(minute);
    replace();
    cluster.wait(20 * minute);
    expect([cluster.running("train"), cluster.evicted]).toEqual([2, []]);
  });

  test("wakes the shim when it ends, instead of polling", () => {
    const cluster = protectedGang();
    cluster.wait(10 * minute);
    let calls = 0;
    cluster.observe = () => calls++;
    cluster.wait(19 * minute);
    expect(calls).toBeLessThan(5);
    cluster.wait(2 * minute);
    expect(cluster.running("owner")).toBe(1);
  });

  test.each([
    ["0s", 0],
    ["2h", 120],
  ])("of %s replaces the scheduler's minimumRunMs", (value, minutes) => {
    const queues = tenants({ a: 8, b: 0 }, { "preemption.minruntime": value });
    const cluster = new SharedCluster(nodesOf(1, 8), queues, { evictions: { minimumRunMs: hour } });
    cluster.tasks("borrower", "b", 1, 8);
    cluster.tasks("owner", "a", 1, 8);
    cluster.wait(3 * hour);
    expect(Math.floor(cluster.waitOf("owner") / minute)).toBe(minutes);
  });
});

describe("fair-share reclaim", () => {
  test.each([0, 4, 8])("gives a gang half of the cluster, with guarantees of %i", (size) => {
    const cluster = new SharedCluster(nodesOf(4, 8), tenants({ a: size, b: size }), {
      root: fairShare,
    });
    cluster.tasks("sweep", "b", 32, 1);
    cluster.wait(minute);
    cluster.gang("train", "a", [[2, 8]]);
    cluster.wait(hour);
    expect([cluster.running("train"), cluster.lost("sweep")]).toEqual([2, 16]);
  });

  test.each([4, 8])("has nothing to correct after an owner took %i nodes by weight", (count) => {
    const b = { properties: { "fairshare.weight": "3" } };
    const cluster = new SharedCluster(
      nodesOf(16, 8),
      {
        ...tenants({ a: 64, c: 0 }),
        b,
      },
      { root: fairShare },
    );
    cluster.tasks("heavy", "b", 12, 8);
    cluster.tasks("light", "c", 4, 8);
    cluster.wait(minute);
    cluster.gang("owner", "a", [[count, 8]]);
    cluster.wait(hour);
    expect([cluster.running("owner"), cluster.lost("heavy"), cluster.lost("light")]).toEqual([
      count,
      0.75 * count,
      0.25 * count,
    ]);
  });

  test.each([
    [1, 4],
    [2, 4],
    [3, 0],
  ])("for %i of 4 nodes evicts %i members of a gang that holds them all", (count, lost) => {
    const cluster = new SharedCluster(nodesOf(4, 8), tenants({ a: 0, b: 0 }), { root: fairShare });
    cluster.gang("large", "b", [[4, 8]]);
    cluster.wait(minute);
    cluster.gang("late", "a", [[count, 8]]);
    cluster.wait(day);
    expect([cluster.running("late"), cluster.evicted.length]).toEqual([lost && count, lost]);
  });

  test.each([0, 8, 24])(
    "leaves the only large rack to the first of two equal gangs (guarantees of %i)",
    (size) => {
      const cluster = new SharedCluster(racks(4, 2), tenants({ a: size, b: size }), {
        root: fairShare,
      });
      for (const id of ["a", "b"]) {
        cluster.gang(id, id, [[3, 8]], { extra: 1, spec: { topology: { required: "rack" } } });
        cluster.wait(6 * hour);
      }
      expect([cluster.running("a"), cluster.evicted]).toEqual([4, []]);
    },
  );
});

test("B-13 a young gang and the place held for it are cheaper than an old task", () => {
  const cluster = new SharedCluster(nodesOf(2, 8), owner(8));
  cluster.tasks("old", "b", 1, 8);
  cluster.wait(20 * hour);
  cluster.gang("young", "b", [[4, 2]]);
  cluster.fail("young");
  cluster.tasks("owner", "a", 1, 8);
  cluster.wait(minute);
  expect([cluster.running("owner"), cluster.lost("old"), cluster.lost("young")]).toEqual([1, 0, 3]);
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
