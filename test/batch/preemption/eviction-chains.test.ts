import { describe, expect, test } from "vitest";
import { restore, snapshot } from "../../../src/protocol/index.js";
import { affinity, guaranteed, hour, minute, nodesOf, range, second } from "../support/cluster.js";
import { configOf, fairShare, fence, SharedCluster, tenants } from "../support/shared-cluster.js";

/** `[queue, GPUs, cores, members, priority]`. The first and the third do not fit beside each other. */
const pair = [
  ["a", 2, 10],
  ["a", 6, 1],
  ["b", 3, 9],
  ["b", 5, 7],
];
const node = { gpu: 8, vcore: 16 };
const halves = tenants({ a: 4, b: 4 });
const withinQueue = { ...fence, "preemption.withinqueue": "enabled" };

/** Submits gangs a second apart, as `j0`, `j1` and so on. */
function fill(cluster, jobs, options = {}) {
  for (const [i, [queue, gpu, vcore, members = 1, priority = 0]] of jobs.entries()) {
    cluster.wait(second);
    cluster.gang(`j${i}`, queue, [[members, { gpu, vcore }]], { priority, ...options });
  }
  return cluster;
}

const contest = (queues = halves, options = {}) =>
  fill(new SharedCluster(nodesOf(1, node), queues), pair, options);
const running = (cluster) => [...cluster.jobs.keys()].filter((id) => cluster.running(id) > 0);

function expectRest(cluster, afterMs = hour) {
  cluster.wait(afterMs);
  const { length } = cluster.evictions;
  cluster.wait(afterMs);
  expect(cluster.evictions).toHaveLength(length);
  expect(length).toBeGreaterThan(3);
  expect(running(cluster)).not.toEqual([]);
}

describe("B-59 a chain of reclaims ends", () => {
  test("with its fourth reclaim", () => {
    const cluster = contest();
    expectRest(cluster);
    expect([cluster.evictions.length, ...running(cluster)]).toEqual([8, "j0", "j1"]);
  });

  test.each([
    [
      "with cores in the guarantees",
      nodesOf(1, node),
      tenants({ a: { gpu: 4, vcore: 10 }, b: { gpu: 4, vcore: 10 } }),
      pair,
    ],
    [
      "if two preemptors follow each other",
      nodesOf(1, node),
      halves,
      [
        ["b", 1, 11],
        ["a", 5, 3],
        ["a", 2, 3],
        ["b", 1, 4],
        ["a", 1, 10],
        ["b", 6, 1],
      ],
    ],
    [
      "among three queues",
      nodesOf(1, { gpu: 12, vcore: 16 }),
      tenants({ a: 4, b: 4, c: 4 }),
      [
        ["a", 2, 11],
        ["a", 10, 1],
        ["b", 3, 10],
        ["b", 9, 6],
        ["c", 4, 9],
        ["c", 8, 7],
      ],
    ],
    [
      "if a higher priority evicts each winner",
      nodesOf(1, node),
      tenants({ a: 4, b: 4 }, withinQueue),
      [
        ["a", 1, 12],
        ["a", 5, 7, 1, 1],
        ["b", 3, 10],
        ["b", 8, 5, 1, 1],
      ],
    ],
  ])("%s", (_, nodes, queues, jobs) => {
    expectRest(fill(new SharedCluster(nodes, queues), jobs));
  });

  test("if victims are so slow that nominations expire", () => {
    expectRest(contest(halves, { stopsAfter: hour }), 24 * hour);
  });

  test("if the gangs start with placeholders", () => {
    expectRest(contest(halves, { placeholders: true, spec: {} }));
  });

  test("in the same way if the state is restored every 7 s", () => {
    const [plain, restored] = [contest(), contest()];
    for (const i of range(60)) restored.later(7 * i * second, () => restored.restart());
    for (const cluster of [plain, restored]) cluster.wait(hour);
    expect(restored.evictions).toEqual(plain.evictions);
  });

  test("and stays ended while other jobs come and go", () => {
    const cluster = contest();
    cluster.addNodes([{ size: { disk: 1 } }]);
    for (const i of range(30)) {
      cluster.tasks(`brief${i}`, "a", 1, { disk: 1 }, { runs: minute });
      cluster.wait(10 * minute);
    }
    expect(cluster.evictions).toHaveLength(8);
  });
});

describe("B-59 after the last reclaim of a chain", () => {
  test("an owner that fits beside the winner evicts the further job", () => {
    const cluster = contest(tenants({ a: 3, b: 3, c: 2 }));
    cluster.wait(hour);
    cluster.tasks("owner", "c", 1, { gpu: 2, vcore: 1 });
    cluster.wait(minute);
    expect(running(cluster)).toEqual(["j0", "owner"]);
  });

  test("the winner is evicted once its guarantee is removed", () => {
    const cluster = contest({ ...halves, c: {} });
    cluster.wait(hour);
    cluster.send([{ kind: "configure", config: configOf({ a: {}, b: {}, c: guaranteed(8) }) }]);
    cluster.tasks("owner", "c", 1, node);
    cluster.wait(minute);
    expect(running(cluster)).toEqual(["owner"]);
  });

  test("a winner that loses its nomination, and starts as a borrower, is not protected", () => {
    const cluster = contest();
    while (cluster.evictions.length < 8) cluster.wait(second);
    for (const id of ["j1", "j2", "j3"]) cluster.jobs.get(id).options.retry = false;
    cluster.send([{ kind: "node", action: "DRAIN_NODE", nodeID: "n1" }]);
    cluster.end("j1");
    cluster.addNodes([{ size: { gpu: 4, vcore: 1 } }]);
    cluster.tasks("filler", "a", 1, { gpu: 4, vcore: 1 }, { policy: { neverPreempt: true } });
    cluster.wait(minute);
    cluster.addNodes([{ size: node }]);
    expect(running(cluster)).toEqual(["j0", "filler"]);
    cluster.tasks("owner", "b", 1, { gpu: 3, vcore: 9 });
    cluster.wait(minute);
    expect(running(cluster)).toEqual(["filler", "owner"]);
  });
});

test("B-59 fair-share evictions end after three, and a guarantee still evicts their winner", () => {
  const root = { ...fairShare, "preemption.lostworkbudget": "100%" };
  const queues = tenants({ a: 0, b: 0, c: 8 });
  const nodes = nodesOf(1, node, { host: "n1" });
  const cluster = new SharedCluster(nodes, queues, { root, constraints: true });
  // The smaller jobs each fit a fair share, and refuse to run beside each other.
  const tags = affinity("podAntiAffinity", "small", "host");
  for (const [queue, gpu, vcore] of [
    ["a", 2, 5],
    ["b", 3, 4],
  ]) {
    cluster.tasks(`${queue}-small`, queue, 1, { gpu, vcore }, { tags });
    cluster.tasks(`${queue}-large`, queue, 1, { gpu: 8 - gpu, vcore: 16 - vcore });
    cluster.wait(second);
  }
  expectRest(cluster, 12 * hour);
  expect(cluster.rules.filter((rule) => rule === "fair-share")).toHaveLength(3 * 2);
  cluster.tasks("owner", "c", 1, 8);
  cluster.wait(minute);
  expect(running(cluster)).toEqual(["owner"]);
});

test("a snapshot with the turns that 0.15.0 counted opens without them", () => {
  const text = [...snapshot(contest().state)].join("");
  const old = text.replace('"taskGroups":[]', '"contention":{"turns":4,"at":1},"taskGroups":[]');
  expect(old).not.toBe(text);
  expect([...snapshot(restore(old).state)].join("")).toBe(text);
});
