import { describe, expect, onTestFinished, test } from "vitest";
import { advance } from "../../../src/index.js";
import { Cluster, day, guaranteed, hour, minute, nodesOf } from "../support/cluster.js";
import { SparkCluster, size } from "../support/spark-cluster.js";

const rulesOf = ({ evictions }) => evictions.map(({ preemption }) => preemption.rule);

/** Checks the invariants, and each call against a copy of its state, which has no index. */
function checked(cluster) {
  cluster.observe = ([before, ...rest], { response }) =>
    expect(advance({ ...before }, ...rest).response).toEqual(response);
  onTestFinished(() => expect(cluster.faults).toEqual([]));
  return cluster;
}

/** Removes the nodes of the youngest members of each job. */
function loseYoungest(cluster, counts) {
  for (const [id, { live }] of cluster.jobs)
    for (const node of [...live.values()].slice(-counts[id])) cluster.loseNode(node.slice(1));
}

describe("B-09 gangs that have lost nodes", () => {
  /** Gangs fill nodes of 8 GPUs. After an hour, each loses `lost` of them for good. */
  function afterLoss(gangs, queues = { a: {}, b: {} }, options = {}) {
    const total = gangs.reduce((sum, { count = 3 }) => sum + count, 0);
    const cluster = checked(new Cluster(nodesOf(total, 8), queues, options));
    for (const [i, { count = 3, queue = "ab"[i % 2], spec, ...more }] of gangs.entries()) {
      const declared = { disruption: "member", ...spec };
      cluster.gang(`g${i}`, queue, [[count, 8]], { retry: true, spec: declared, ...more });
    }
    cluster.wait(hour);
    const nodes = gangs.flatMap(({ lost = 1 }, i) => cluster.nodesOf(`g${i}`).slice(0, lost));
    for (const node of nodes) cluster.loseNode(node.slice(1));
    return cluster;
  }
  const running = (cluster) => [...cluster.jobs.keys()].map((id) => cluster.running(id));

  test.each([
    ["declared gangs", {}],
    ["group trees", { spec: { minGroups: 1 } }],
    ["gangs that may not preempt", { policy: { allowPreemptOther: false } }],
    [
      "placeholder gangs without a style",
      { placeholders: true, app: { gang: undefined, gangSchedulingStyle: undefined } },
    ],
  ])("become whole one after the other: %s", (_, gang) => {
    const cluster = afterLoss([gang, gang]);
    cluster.wait(5 * minute - 1);
    expect(running(cluster)).toEqual([2, 2]);
    cluster.wait(minute);
    expect(running(cluster)).toEqual([3, 1]);
    cluster.wait(day);
    cluster.end("g0");
    expect([running(cluster), rulesOf(cluster)]).toEqual([[0, 3], ["deadlock"]]);
  });

  const disabled = { properties: { "preemption.policy": "disabled" } };
  const unequal = { a: {}, b: guaranteed(16) };
  test.each([
    ["from several later gangs", [{ count: 5, lost: 3 }, {}, {}], undefined, [5, 1, 0]],
    ["within a guarantee", [{}, {}], { a: guaranteed(24), b: guaranteed(24) }, [3, 1]],
    ["a higher priority goes first", [{}, { priority: 1 }], undefined, [1, 3]],
    ["so does neverPreempt", [{}, { policy: { neverPreempt: true } }], undefined, [1, 3]],
    ["and a queue without preemption", [{}, {}], { a: {}, b: disabled }, [1, 3]],
    ["and a gang that would reclaim its members", [{}, {}], unequal, [1, 3]],
    ["a gang that no longer fits yields", [{ count: 6, lost: 3 }, {}], undefined, [2, 3]],
  ])("take what they lack: %s", (_, gangs, queues, expected) => {
    const cluster = afterLoss(gangs, queues);
    cluster.wait(day);
    const [first, ...later] = running(cluster);
    expect([first, ...later.sort().reverse()]).toEqual(expected);
    expect(new Set(rulesOf(cluster))).toEqual(new Set(["deadlock"]));
  });

  const service = { app: { tags: { "ganger/service": "true" } } };
  const pair = { count: 2, ...service };
  test.each([
    ["two services keep serving", [pair, pair], [1, 1]],
    ["also with a run-time limit", [pair, { ...pair, limit: 2 * day }], [1, 1]],
    ["also as a group tree", [pair, { ...pair, spec: { minGroups: 1 } }], [1, 1]],
    ["an earlier job yields instead", [{ count: 2 }, pair], [0, 2]],
    ["its other members are taken", [{}, service], [3, 1]],
    [
      "but not by a second gang",
      [{ count: 2 }, { count: 2, policy: { neverPreempt: true } }, service],
      [2, 1, 1],
    ],
  ])("leave a service one member: %s", (_, gangs, expected) => {
    const cluster = afterLoss(gangs);
    cluster.wait(day);
    expect(running(cluster)).toEqual(expected);
  });

  const large = { count: 6, lost: 4 };
  test.each([
    ["from a whole gang", [{}, { lost: 0 }], {}],
    ["if it would make none whole", [large, large], {}],
    ["if preemption is off", [{}, {}], { partition: { preemption: { enabled: false } } }],
  ])("take nothing %s", (_, gangs, options) => {
    const cluster = afterLoss(gangs, undefined, options);
    cluster.wait(day);
    expect([cluster.evicted, cluster.wakeAt]).toEqual([[], null]);
  });

  test.each([
    ["a higher priority", [{}, { priority: 1 }], [1, 3]],
    ["a protected gang", [{}, { policy: { neverPreempt: true } }], [1, 3]],
    ["a gang that no longer fits", [{ count: 6, lost: 3 }, { count: 2 }], [2, 2]],
  ])("do not wait for work that may never end: %s", (_, gangs, expected) => {
    const cluster = afterLoss([...gangs, { count: 2, lost: 0 }]);
    cluster.wait(day);
    expect(running(cluster)).toEqual([...expected, 2]);
  });

  test("leave an earlier gang alone that waits for work with a near end", () => {
    const other = { count: 4, lost: 0, limit: 2 * hour, runs: 2 * hour };
    const cluster = afterLoss([large, {}, other]);
    cluster.wait(hour);
    expect([cluster.running("g0"), cluster.evicted]).toEqual([6, []]);
  });

  test.each([
    ["is far away", 2 * day, 6 * minute],
    ["has passed", 2 * hour, hour + 6 * minute],
  ])("take from an earlier gang if the limit of other work %s", (_, limit, waitMs) => {
    const cluster = afterLoss([large, {}, { count: 4, lost: 0, limit }]);
    cluster.wait(waitMs);
    expect(running(cluster)).toEqual([1, 3, 4]);
  });

  test("take nothing that a guarantee would reclaim", () => {
    const cluster = afterLoss([{}, {}], { a: guaranteed(16), b: guaranteed(16) });
    cluster.wait(day);
    expect([running(cluster), cluster.evicted]).toEqual([[2, 2], []]);
  });

  test.each([
    ["of two", [{ count: 2 }, { count: 2 }]],
    [
      "whose total is their minimum",
      [2, 2].map((count) => ({ count, spec: { minResources: { gpu: 16 } } })),
    ],
  ])("take the last member of gangs %s", (_, gangs) => {
    const cluster = afterLoss(gangs);
    cluster.wait(day);
    expect(running(cluster)).toEqual([2, 0]);
  });

  test("wait for a minimum run time", () => {
    const cluster = afterLoss([{}, {}], undefined, { evictions: { minimumRunMs: 2 * hour } });
    cluster.wait(59 * minute);
    expect(cluster.evicted).toEqual([]);
    cluster.wait(7 * minute);
    expect(running(cluster)).toEqual([3, 1]);
  });

  test("wait for an overdue victim rather than take another", () => {
    const cluster = afterLoss([{}, { stopsAfter: hour }]);
    cluster.wait(hour + 6 * minute);
    expect([running(cluster), cluster.evicted]).toEqual([[3, 1], ["g1"]]);
  });

  test("wait for an overdue victim that makes space for two members", () => {
    const cluster = checked(new Cluster(nodesOf(5, 8)));
    const options = { retry: true, stopsAfter: hour, spec: { disruption: "member" } };
    cluster.gang("small", "a", [[4, 4]], { ...options, on: [1, 1, 2, 2] });
    cluster.gang("large", "a", [[3, 8]], options);
    for (const node of [1, 3]) cluster.loseNode(node);
    cluster.wait(hour + 11 * minute);
    expect([running(cluster), cluster.evicted]).toEqual([[4, 1], ["large"]]);
  });

  test("outlast victims that are slow to stop", () => {
    const cluster = afterLoss([{}, { stopsAfter: 3 * hour }]);
    cluster.wait(4 * hour);
    expect([cluster.running("g0"), cluster.evicted]).toEqual([3, ["g1", "g1"]]);
  });
});

describe("B-09 jobs whose totals fit only in sum", () => {
  const common = { total: 3, runs: 10 * minute, retry: true };

  test.each([
    ["the default disruption", { disruption: null }],
    ["disruption: member", {}],
    ["disruption: gang", { disruption: "gang" }],
    ["a group tree", { spec: { minGroups: 2 } }],
  ])("both end: %s", (_, options) => {
    const cluster = checked(new SparkCluster(4, size(7)));
    const jobs = ["one", "two"].map((id) =>
      cluster.spark(id, 3, size(4), { ...common, ...options }),
    );
    cluster.wait(30 * minute);
    expect(jobs.map(({ hasEnded }) => hasEnded)).toEqual([true, true]);
    expect([cluster.evicted, rulesOf(cluster)]).toEqual([["two"], ["deadlock"]]);
  });

  test.each([true, false])("never lose a driver; originators: %s", (isOriginator) => {
    // Only the nodes of the drivers remain, and an executor does not fit beside one.
    const cluster = checked(new SparkCluster(4, size(8)));
    const options = { total: 1, driver: size(5), retry: true, isOriginator };
    for (const id of ["one", "two"]) cluster.spark(id, 1, size(4), options);
    const kept = [...cluster.nodesOf("one"), ...cluster.nodesOf("two")];
    cluster.wait(minute);
    for (const node of [1, 2, 3, 4]) if (!kept.includes(`n${node}`)) cluster.loseNode(node);
    cluster.wait(day);
    expect([cluster.running("one"), cluster.running("two"), cluster.evicted]).toEqual([1, 1, []]);
  });

  test("keep a driver that is no originator, and has started alone on its placeholder", () => {
    const cluster = checked(new SparkCluster(6, size(8)));
    const options = { stated: size(8), driver: size(8), retry: true, isOriginator: false };
    for (const id of ["one", "two"]) cluster.spark(id, 2, size(8), options);
    cluster.wait(hour);
    loseYoungest(cluster, { one: 2, two: 1 });
    cluster.wait(day);
    expect([cluster.running("one"), cluster.running("two"), cluster.evicted]).toEqual([1, 2, []]);
  });

  test("keep all declared members with which they have started", () => {
    const cluster = checked(new Cluster(nodesOf(8, 8)));
    const spec = { minResources: { gpu: 32 } };
    for (const id of ["one", "two"])
      cluster.gang(
        id,
        "a",
        [
          [1, 8],
          [1, 8],
          [0, 8],
        ],
        { retry: true, spec },
      );
    cluster.wait(minute);
    const worker = { size: { gpu: 8 }, group: "g2" };
    for (const job of cluster.jobs.values())
      cluster.send([cluster.ask(job, worker), cluster.ask(job, worker)]);
    loseYoungest(cluster, { one: 2, two: 1 });
    cluster.wait(day);
    expect([cluster.running("one"), cluster.running("two"), cluster.evicted]).toEqual([2, 3, []]);
  });

  test("B-04 default to disruption: member, so their executors go before other jobs", () => {
    const cluster = checked(new SparkCluster(4, size(7)));
    cluster.tasks("old", "a", 2, size(4), { runs: hour });
    cluster.spark("spark", 3, size(4), { total: 3, disruption: null });
    cluster.tasks("other", "b", 2, size(4));
    cluster.wait(hour + minute);
    expect(cluster.running("spark")).toBe(4);
  });
});
