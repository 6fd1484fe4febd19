// The time at which `explain` expects a preemption, while windows open and close nodes.
import { expect, test } from "vitest";
import { slow } from "../../support/tiers.js";
import { day, hour, minute, nodesOf, range, stopMs } from "../support/cluster.js";
import { SharedCluster, tenants } from "../support/shared-cluster.js";

const lasting = (limit) => ({ limit, runs: limit });
const update = (node, windows) => ({ kind: "node", action: "UPDATE", nodeID: `n${node}`, windows });
const protectedFor = (time) => ({ properties: { "preemption.minruntime": time } });
const twice = [
  { startAt: 0, endAt: hour },
  { startAt: 4 * hour, endAt: 9 * hour },
];

test("preemptsAt is absent if the job starts on an idle node first", () => {
  const cluster = new SharedCluster(nodesOf(2, 8), tenants({ hog: 0, a: 16 }));
  cluster.tasks("service", "hog", 1, 8, { on: [1] });
  cluster.send([update(1, [{ startAt: 0, endAt: 5 * hour }]), update(2, twice)]);
  cluster.tasks("x", "a", 1, 8, lasting(2 * hour));
  cluster.wait(minute);
  expect(cluster.explain("x").preemptsAt).toBeUndefined();
  cluster.wait(day);
  expect([cluster.jobs.get("x").startedAt, cluster.evicted]).toEqual([hour, []]);
});

test("preemptsAt is given if the node that opens first is reserved for another job", () => {
  const queues = { ...tenants({ a: 16 }), hog: protectedFor("3h") };
  const cluster = new SharedCluster(nodesOf(2, 8), queues);
  cluster.tasks("service", "hog", 1, 8, { on: [1] });
  cluster.send([update(2, twice)]);
  cluster.tasks("first", "a", 1, 8, lasting(2.5 * hour));
  cluster.wait(1000);
  cluster.tasks("x", "a", 1, 8, lasting(2 * hour));
  cluster.wait(minute);
  expect(cluster.explain("x").preemptsAt).toBe(3 * hour);
  cluster.wait(day);
  expect(cluster.jobs.get("x").startedAt).toBe(3 * hour + stopMs);
});

test.each([
  ["closes for a while", { startAt: 8 * hour, endAt: 20 * hour }],
  ["expires", { startAt: 8 * hour }],
])("preemptsAt does not depend on unrelated jobs if its node %s", slow, (_, window) => {
  const cluster = new SharedCluster(nodesOf(1, 8), {
    ...tenants({ a: 8 }),
    hog: protectedFor("3h"),
    web: protectedFor("1h"),
    etl: protectedFor("10h"),
  });
  const schedulableResource = { vcore: 100 };
  cluster.send([{ kind: "node", action: "CREATE", nodeID: "cpu", schedulableResource }]);
  cluster.tasks("service", "hog", 1, 8);
  for (const i of range(60)) {
    cluster.tasks(`unrelated${i}`, i < 20 ? "web" : "etl", 1, { vcore: 1 });
    cluster.wait(1000);
  }
  cluster.send([update(1, [window])]);
  cluster.tasks("x", "a", 1, 8, lasting(2 * hour));
  cluster.wait(minute);
  expect(cluster.explain("x")).toMatchObject({ preemptsAt: 3 * hour, preemptsBy: "minimum-run" });
  cluster.wait(day);
  expect(cluster.jobs.get("x").startedAt).toBe(3 * hour + stopMs);
});
