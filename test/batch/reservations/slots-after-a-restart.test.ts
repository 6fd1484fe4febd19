// A job has lost all its members and asks again, while another job waits for its application slot.

import { describe, expect, test } from "vitest";
import { affinity, day, hour, minute, nodesOf, selecting } from "../support/cluster.js";
import { configOf, SharedCluster, tenants } from "../support/shared-cluster.js";

const oneSlot = { maxapplications: 1 };
const large = nodesOf(1, 8, { model: "fast", host: "large" });
const small = nodesOf(1, 4, { host: "small" });

describe.each([
  ["a queue's", oneSlot],
  ["a user's", { limits: [{ limit: "each user", users: ["*"], ...oneSlot }] }],
])("%s only application slot", (_, a) => {
  const whole = { spec: { disruption: "gang" } };
  const apart = affinity("podAntiAffinity", "first", "host");

  test.each([
    ["is too large", 1, (cluster) => cluster.tasks("first", "a", 1, 8)],
    [
      "selects no node",
      1,
      (cluster) => cluster.tasks("first", "a", 1, 1, { tags: selecting({ model: "fast" }) }),
    ],
    ["is too wide", 3, (cluster) => cluster.gang("first", "a", [[3, 4]], whole)],
    [
      "has one member that selects no node",
      2,
      (cluster) =>
        cluster.gang(
          "first",
          "a",
          [
            [1, 1],
            [1, 1, selecting({ model: "fast" })],
          ],
          whole,
        ),
    ],
    ["needs separate nodes", 2, (cluster) => cluster.gang("first", "a", [[2, 1, apart]], whole)],
  ])("is free while a retry %s, which goes first once it can", (_, members, submit) => {
    const cluster = new SharedCluster([...large, ...small], { a }, { constraints: true });
    const running = () => ["first", "next", "last"].map((id) => cluster.running(id));
    submit(cluster);
    cluster.wait(hour);
    cluster.loseNode(1);
    cluster.wait(hour);
    cluster.restart();
    for (const id of ["next", "last"]) cluster.tasks(id, "a", 1, 1, { runs: hour });
    expect(running()).toEqual([0, 1, 0]);
    expect(JSON.stringify(cluster.explain("first"))).not.toContain("applications-full");
    cluster.addNodes(large);
    expect(running()).toEqual([0, 1, 0]);
    expect(cluster.explain("first").obstacle).toMatchObject({ running: 1, max: 1 });
    expect(cluster.explain("first").remedies[0].changes[0]).toMatchObject({
      kind: "raise-max-applications",
      to: 2,
    });
    cluster.wait(hour);
    expect(running()).toEqual([members, 0, 0]);
    cluster.end("first");
    expect(running()).toEqual([0, 0, 1]);
  });

  const confined = (gpu) => ({
    ...a,
    guaranteed: { gpu },
    properties: { "preemption.neverpreempt": "guaranteed" },
  });
  const reload = (queue) => ({ kind: "configure", config: configOf({ a: queue }) });
  const node = { kind: "node", nodeID: "n1" };

  test.each([
    ["a cordon", { ...node, action: "DRAIN_NODE" }],
    ["a window without an end", { ...node, action: "UPDATE", windows: [{ startAt: 0 }] }],
    ["a lower maximum", reload({ ...a, max: { gpu: 4 } })],
    ["a lower guarantee", reload(confined(4))],
  ])("is free once %s rules out a job's next task", (_, change) => {
    const cluster = new SharedCluster([...large, ...small], { a: confined(8) });
    cluster.tasks("first", "a", 2, 8, { policy: { neverPreempt: true } });
    cluster.tasks("next", "a", 1, 1);
    cluster.send([change]);
    cluster.wait(hour);
    cluster.succeed("first");
    expect([cluster.running("first"), cluster.waitOf("next")]).toEqual([0, hour]);
  });

  test("is free while a retry's required node is gone, which stays its pending reason", () => {
    const cluster = new SharedCluster([...large, ...small], { a });
    cluster.tasks("first", "a", 1, 1, { tags: { "yunikorn.apache.org/requiredNode": "n1" } });
    cluster.loseNode(1);
    cluster.wait(hour);
    expect(cluster.explain("first").obstacle.kind).toBe("unknown-node");
    cluster.tasks("next", "a", 1, 1);
    expect([cluster.running("next"), cluster.explain("first").obstacle.kind]).toEqual([
      1,
      "unknown-node",
    ]);
  });

  test("is free while a window without an end closes the only node of one member", () => {
    const cluster = new SharedCluster([...large, ...small], { a }, { constraints: true });
    const members = [
      [1, 1],
      [1, 1, selecting({ model: "fast" })],
    ];
    cluster.gang("first", "a", members, whole);
    cluster.tasks("next", "a", 1, 1);
    cluster.send([{ ...node, action: "UPDATE", windows: [{ startAt: hour, evict: true }] }]);
    cluster.wait(day);
    expect([cluster.running("first"), cluster.running("next")]).toEqual([0, 1]);
    expect(cluster.explain("first").obstacle).toMatchObject({ kind: "window", opensAt: null });
  });

  test("stays with a job of which only a later task of the same size has a node", () => {
    const nodes = [...large, ...small, ...nodesOf(1, 1, { host: "tiny" })];
    const cluster = new SharedCluster(nodes, { a, b: {} }, { constraints: true });
    const on = (host) => ({ tags: selecting({ host }) });
    cluster.tasks("first", "a", 3, 4, on("large"));
    cluster.tasks("other", "b", 1, 4, { ...on("small"), runs: hour, user: "bob" });
    cluster.send([cluster.ask(cluster.jobs.get("first"), { size: { gpu: 4 }, ...on("small") })]);
    cluster.loseNode(1);
    cluster.tasks("next", "a", 1, 1, { ...on("tiny"), runs: day, priority: 5 });
    cluster.restart();
    cluster.wait(hour);
    expect([cluster.running("first"), cluster.running("next")]).toEqual([1, 0]);
  });

  test("is free if the limit is set while a retry is too large", () => {
    const cluster = new SharedCluster([...large, ...small]);
    cluster.tasks("first", "a", 1, 8);
    cluster.loseNode(1);
    cluster.wait(hour);
    cluster.send([reload(a)]);
    for (const id of ["next", "last"]) cluster.tasks(id, "a", 1, 1);
    expect(["first", "next", "last"].map((id) => cluster.running(id))).toEqual([0, 1, 0]);
  });

  test("stays with a job that can reclaim a node from a service", () => {
    const cluster = new SharedCluster([...large, ...small], {
      a: { ...a, guaranteed: { gpu: 8 } },
      b: {},
    });
    cluster.tasks("first", "a", 2, 8);
    cluster.tasks("next", "a", 1, 1);
    cluster.together(() => {
      cluster.succeed("first");
      cluster.tasks("service", "b", 1, 8, {
        on: [1],
        user: "bob",
        app: { tags: { "ganger/service": "true" } },
      });
    });
    cluster.wait(minute);
    expect(["first", "next", "service"].map((id) => cluster.running(id))).toEqual([1, 0, 0]);
  });

  test("is kept while a place is held for a replacement, and no longer", () => {
    const cluster = new SharedCluster([...large, ...small], { a });
    cluster.gang("first", "a", [[1, 8]]);
    cluster.tasks("next", "a", 1, 1, { priority: 5 });
    cluster.wait(hour);
    const askAgain = cluster.fail("first");
    cluster.wait(minute);
    cluster.restart();
    askAgain();
    expect([cluster.running("first"), cluster.running("next")]).toEqual([1, 0]);
    cluster.wait(hour);
    cluster.fail("first")({ resourceAsk: { gpu: 16 } });
    cluster.wait(hour);
    expect([cluster.running("first"), cluster.running("next")]).toEqual([0, 1]);
  });

  test("stays with a job while another queue's job runs between its tasks", () => {
    const cluster = new SharedCluster([...large, ...small], { a, b: {} });
    cluster.tasks("first", "a", 3, 8);
    cluster.tasks("next", "a", 1, 1, { priority: 5 });
    cluster.tasks("other", "b", 1, 8, { runs: 10 * minute, priority: 9, user: "bob" });
    for (let task = 0; task < 3; task++) {
      cluster.wait(hour);
      cluster.succeed("first");
    }
    expect([cluster.waitOf("other"), cluster.waitOf("next")]).toEqual([hour, 3 * hour]);
  });

  test("stays with a preempted gang", () => {
    const cluster = new SharedCluster(nodesOf(2, 8), { a, ...tenants({ b: 8 }) });
    cluster.gang("first", "a", [[2, 8]], whole);
    cluster.tasks("next", "a", 1, 1, { runs: day });
    cluster.wait(hour);
    cluster.tasks("owner", "b", 1, 8, { runs: 30 * minute, user: "bob" });
    cluster.wait(hour);
    expect([cluster.lost("first"), cluster.running("first")]).toEqual([2, 2]);
    cluster.end("first");
    expect(cluster.waitOf("next")).toBe(2 * hour);
  });
});
