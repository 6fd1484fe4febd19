import { describe, expect, test } from "vitest";
import { Cluster, hour, minute, nodesOf, range, second } from "../support/cluster.js";

/**
 * "train" fills four nodes. "next" needs the other `free + due` nodes, or that much quota, of which
 * `due` are busy for another half hour. Ten-hour jobs wait.
 */
function besideTrain({ free = 3, due = 1, dueGpus = 8, gpus = 8, inQuota = false } = {}) {
  const nodes = 4 + due + free;
  const a = {
    properties: { "preemption.maxgraceperiod": "10m" },
    ...(inQuota && { max: { gpu: 8 * nodes } }),
  };
  const cluster = new Cluster(nodesOf(inQuota ? 20 : nodes, 8), { a, b: {} });
  const timed = (runs) => ({ runs, limit: runs });
  cluster.tasks("due", "a", due, dueGpus, timed(hour));
  cluster.gang("train", "a", [[32 / gpus, gpus]], timed(40 * hour));
  cluster.gang("next", "a", [[(8 * (due + free)) / gpus, gpus]], timed(hour));
  cluster.tasks("long", inQuota ? "a" : "b", 20, 2, timed(10 * hour));
  cluster.wait(30 * minute);
  return cluster;
}

/** Reports members of "train" as stopping, one by one. Returns how to release them, and to ask again. */
function stop(cluster, count = Infinity, graceMs = minute) {
  const job = cluster.jobs.get("train");
  const members = [...job.live].slice(0, count);
  const [member] = job.members;
  for (const [allocationKey, nodeID] of members) {
    const fields = { nodeID, resourcePerAlloc: member.size, stopsAt: cluster.now + graceMs };
    cluster.send([{ kind: "allocation", applicationID: "train", allocationKey, ...fields }]);
    job.live.delete(allocationKey);
  }
  const release = (replacementExpected) => {
    for (const [allocationKey] of members) {
      const fields = { allocationKey, terminationType: "STOPPED_BY_RM", replacementExpected };
      cluster.wait(5 * second);
      cluster.send([{ kind: "releaseAllocation", applicationID: "train", ...fields }]);
    }
  };
  return { release, ask: () => cluster.send(members.map(() => cluster.ask(job, member))) };
}

describe("a holder keeps its start time while another gang is recreated", () => {
  test.each([
    ["collected nodes", {}],
    ["collected quota", { inQuota: true }],
    ["a node that is collected in part", { dueGpus: 6 }],
    ["two members on each node", { gpus: 4, count: 1 }],
    ["a stopping member beyond its plan", { free: 0, due: 2, dueGpus: 6, count: 1 }],
    ["replacements that ask before the releases", { free: 0, due: 2, asksFirst: true }],
  ])("with %s", (_, { count, asksFirst, ...options }) => {
    const cluster = besideTrain(options);
    const size = cluster.running("train");
    const { release, ask } = stop(cluster, count);
    if (asksFirst) ask();
    release(true);
    if (!asksFirst) ask();
    expect(cluster.running("train")).toBe(size);
    cluster.wait(48 * hour);
    expect(cluster.waitOf("next")).toBe(hour);
    expect(cluster.waitOf("long")).toBeLessThanOrEqual(40 * hour);
    expect(cluster.faults).toEqual([]);
  });
});

test.each([false, true])("it starts at once if that gang ends (quota: %s)", (inQuota) => {
  const cluster = besideTrain({ inQuota });
  stop(cluster).release(false);
  expect(cluster.waitOf("next")).toBe(30 * minute + 5 * second);
});

test.each([false, true])("it lends what it no longer needs (quota: %s)", (inQuota) => {
  const cluster = besideTrain({ due: 3, inQuota });
  const { release } = stop(cluster, 1);
  expect(cluster.running("long")).toBe(0);
  release(false);
  expect(cluster.running("long")).toBe(4);
});

test.each([false, true])("backfill resumes once the members are overdue (quota: %s)", (inQuota) => {
  const cluster = besideTrain({ inQuota });
  stop(cluster);
  for (const i of range(3)) cluster.tasks(`short${i}`, "a", 1, 8, { runs: minute, limit: minute });
  cluster.wait(hour);
  expect([cluster.waitOf("short2"), cluster.waitOf("next")]).toEqual([3 * minute, hour]);
});

test.each([20 * minute, 24 * hour])(
  "backfill goes on beside a grace period of %i ms",
  (graceMs) => {
    const cluster = besideTrain();
    stop(cluster, 4, graceMs);
    cluster.tasks("short", "b", 1, 8, { runs: 10 * minute, limit: 10 * minute });
    cluster.wait(hour);
    expect([cluster.waitOf("short"), cluster.waitOf("next")]).toEqual([0, hour]);
  },
);
