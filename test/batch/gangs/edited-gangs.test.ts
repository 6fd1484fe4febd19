import { describe, expect, test } from "vitest";
import { advance, checkStep } from "../../../src/index.js";
import { decodeInput } from "../../../src/protocol/index.js";
import { hour, minute, nodesOf, owner, racks, second } from "../support/cluster.js";
import { SharedCluster } from "../support/shared-cluster.js";

const needing = (minMember, more = {}) => ({ taskGroups: [{ name: "g0", minMember }], ...more });
const update = (gang, more = {}) => ({ kind: "updateGang", applicationID: "job", gang, ...more });
const rowOf = (cluster) => cluster.partition.applications.get("job");

/** Checks every call, and with `restarts` continues from a snapshot after each edit. */
function clusterOf(nodes, restarts, queues?) {
  const cluster = new SharedCluster(nodes, queues);
  cluster.observe = ([before], { state, response }) =>
    expect(checkStep(before, response, state)).toEqual([]);
  const edit = (gang, more?) => {
    cluster.send([update(gang, more)]);
    if (restarts) cluster.restart();
  };
  return { cluster, edit };
}

describe.each([false, true])("B-55 updateGang (restart: %s)", (restarts) => {
  test("a lower minimum starts a gang ahead of later work", () => {
    const { cluster, edit } = clusterOf(nodesOf(2, 8), restarts);
    cluster.tasks("first", "a", 2, 8);
    cluster.gang("job", "a", [[3, 8]]);
    cluster.wait(minute);
    cluster.gang("later", "a", [[2, 8]]);
    edit(needing(2));
    cluster.end("first");
    expect([cluster.running("job"), cluster.running("later")]).toEqual([2, 0]);
  });

  test("gives a gang to plain asks, and takes it away", () => {
    const { cluster, edit } = clusterOf(nodesOf(2, 8), restarts);
    cluster.tasks("first", "a", 2, 8);
    cluster.tasks("job", "a", 3, 8);
    const members = [0, 1, 2].map((i) => ({ allocationKey: `job-${i}`, taskGroupName: "g0" }));
    edit(needing(3), { members });
    cluster.end("first");
    cluster.wait(hour);
    expect(cluster.running("job")).toBe(0);
    edit(null);
    expect(cluster.running("job")).toBe(2);
  });

  test("replaces the size that placeholders announced", () => {
    const { cluster, edit } = clusterOf(nodesOf(2, 8), restarts);
    cluster.gang("job", "a", [[3, 8]], { placeholders: true });
    edit(needing(2));
    expect(cluster.partition.placeholderCount).toBe(2);
  });

  test("moves placeholders to another task group", () => {
    const { cluster, edit } = clusterOf(nodesOf(2, 8), restarts);
    cluster.gang("job", "a", [[3, 8]], { placeholders: true, spec: {} });
    const members = [0, 1].map((i) => ({ allocationKey: `job-${i}`, taskGroupName: "g1" }));
    edit({ taskGroups: [{ name: "g1", minMember: 2 }] }, { members });
    expect([...rowOf(cluster).allocations.keys()].sort()).toEqual(["job-0", "job-1"]);
  });

  test("keeps the grace timer, and follows a new grace period", () => {
    const { cluster, edit } = clusterOf(nodesOf(3, 8), restarts);
    cluster.gang("job", "a", [[3, 8]]);
    cluster.loseNode(1);
    cluster.wait(4 * minute);
    edit(needing(3, { gracePeriodMs: 20 * minute }));
    cluster.wait(16 * minute - second);
    expect(cluster.rules).toEqual([]);
    cluster.wait(second);
    expect(cluster.rules).toEqual(["degraded-gang", "degraded-gang"]);
  });

  test("a lower minimum ends the degradation and frees a held place", () => {
    const { cluster, edit } = clusterOf(nodesOf(3, 8), restarts);
    cluster.gang("job", "a", [[3, 8]]);
    cluster.tasks("later", "a", 2, 8);
    cluster.fail("job");
    cluster.fail("job");
    edit(needing(3, { gracePeriodMs: hour }));
    expect(cluster.running("later")).toBe(0);
    edit(needing(2));
    expect(cluster.running("later")).toBe(1);
    edit(needing(1));
    cluster.wait(2 * hour);
    expect([cluster.running("later"), cluster.evicted]).toEqual([2, []]);
  });

  test("a preemptor does not start on nodes that its new topology rules out", () => {
    const { cluster, edit } = clusterOf(racks(1, 1), restarts, owner(16));
    cluster.tasks("borrower", "b", 2, 8, { stopsAfter: 5 * minute });
    cluster.gang("job", "a", [[2, 8]]);
    cluster.wait(2 * minute);
    expect(cluster.lost("borrower")).toBe(2);
    edit(needing(2, { topology: { required: "rack" } }));
    cluster.wait(hour);
    expect(cluster.running("job")).toBe(0);
  });

  test("a new run-time limit moves the start of a reservation", () => {
    const { cluster, edit } = clusterOf(nodesOf(2, 8), restarts);
    cluster.gang("job", "a", [[1, 8]], { limit: hour });
    cluster.gang("wide", "a", [[2, 8]]);
    edit(needing(1), { runTimeLimitMs: 2 * hour });
    expect(cluster.reservationOf("wide").startAt).toBe(2 * hour);
  });

  test.each([false, true])("restores the minimum for a new run (placeholders: %s)", (isHeld) => {
    const { cluster, edit } = clusterOf(nodesOf(2, 8), restarts);
    cluster.gang("job", "a", [[2, 8]]);
    const job = cluster.jobs.get("job");
    const success = { terminationType: "STOPPED_BY_RM", succeeded: true };
    job.live.clear();
    cluster.send([{ kind: "releaseAllocation", applicationID: "job", ...success }]);
    cluster.tasks("other", "a", 1, 8);
    edit(needing(2));
    cluster.send(job.members.map((member) => cluster.ask(job, member, isHeld)));
    cluster.wait(hour);
    expect(rowOf(cluster).allocations.size).toBe(0);
    cluster.end("other");
    expect(cluster.running("job")).toBe(2);
  });
});

test.each([
  [update(needing(2)), "NO_CHANGE", undefined],
  [update(needing(-1)), "INVALID_UPDATE", /^INVALID_GANG: .*minMember/],
  [update(needing(1, { minGroups: 0.5 })), "INVALID_UPDATE", /^INVALID_GANG: .*minGroups/],
  [update(null, { runTimeLimitMs: -1 }), "INVALID_UPDATE", /^INVALID_RUN_TIME_LIMIT/],
  [update(null, { applicationID: "other" }), "UNKNOWN_APPLICATION", undefined],
])("B-50, B-55 %j changes nothing", (request, code, reason) => {
  const cluster = new SharedCluster(nodesOf(1, 8));
  cluster.gang("job", "a", [[2, 8]]);
  const { state, response } = advance(cluster.state, decodeInput({ requests: [request] }).input, 0);
  expect(state).toBe(cluster.state);
  expect(response.ignored).toEqual([
    { request, code, ...(reason && { reason: expect.stringMatching(reason) }) },
  ]);
});

describe("B-56 a member that is reported as stopping", () => {
  function stop(cluster, allocationKey) {
    const job = cluster.jobs.get("job");
    const nodeID = job.live.get(allocationKey);
    job.live.delete(allocationKey);
    const named = { applicationID: "job", allocationKey };
    const stopsAt = cluster.now + minute;
    cluster.send([{ kind: "allocation", ...named, nodeID, resourcePerAlloc: { gpu: 8 }, stopsAt }]);
    cluster.restart();
    return {
      replace: () => cluster.send([cluster.ask(job, job.members[0])]),
      end: (more = {}) =>
        cluster.send([
          { kind: "releaseAllocation", ...named, terminationType: "STOPPED_BY_RM", ...more },
        ]),
    };
  }

  test("keeps its node, and then its place", () => {
    const { cluster } = clusterOf(nodesOf(2, 8), false);
    cluster.gang("job", "a", [[2, 8]]);
    cluster.tasks("rival", "a", 1, 8, { priority: 5 });
    const { end, replace } = stop(cluster, "job-0");
    cluster.wait(minute);
    end({ replacementExpected: true });
    cluster.wait(minute);
    replace();
    expect([cluster.running("job"), cluster.running("rival")]).toEqual([2, 0]);
  });

  test("does not let the next run start in part", () => {
    const { cluster } = clusterOf(nodesOf(3, 8), false);
    cluster.gang("job", "a", [[2, 8]], { spec: { disruption: "member" } });
    const stopping = [stop(cluster, "job-0"), stop(cluster, "job-1")];
    for (const { replace } of stopping) replace();
    expect(cluster.running("job")).toBe(0);
    stopping[0].end();
    expect(cluster.running("job")).toBe(2);
  });

  test("spares other victims until it is overdue", () => {
    const { cluster } = clusterOf(nodesOf(2, 8), false, owner(8));
    cluster.tasks("job", "b", 2, 8);
    stop(cluster, "job-0");
    cluster.tasks("owner", "a", 1, 8);
    cluster.wait(2 * minute);
    expect(cluster.evicted).toEqual([]);
    cluster.wait(5 * minute);
    expect([cluster.evicted, cluster.running("owner")]).toEqual([["job"], 1]);
  });
});

test("terminationGracePeriodMs says when a victim is overdue", () => {
  const cluster = new SharedCluster(nodesOf(2, 8), owner(8));
  const ask = { terminationGracePeriodMs: hour };
  cluster.tasks("job", "b", 2, 8, { ask, stopsAfter: 50 * minute });
  cluster.tasks("owner", "a", 1, 8);
  cluster.wait(2 * hour);
  expect([cluster.evicted, cluster.running("owner")]).toEqual([["job"], 1]);
});

test("sharesApplicationSlot exempts an application from maxapplications", () => {
  const cluster = new SharedCluster(nodesOf(3, 8), { a: { maxapplications: 1 } });
  cluster.tasks("job", "a", 1, 8);
  cluster.tasks("part", "a", 1, 8, { app: { sharesApplicationSlot: true } });
  cluster.restart();
  cluster.tasks("other", "a", 1, 8);
  expect([cluster.running("part"), cluster.running("other")]).toEqual([1, 0]);
});

describe("places that a shim gives up or restores", () => {
  const hold = (gpu) => ({ hold: { resources: { gpu }, durationMs: minute } });

  test("replacementExpected: false frees a held place at once", () => {
    const { cluster } = clusterOf(nodesOf(3, 8), false);
    cluster.tasks("job", "a", 3, 8);
    const [allocationKey] = cluster.jobs.get("job").live.keys();
    cluster.tasks("next", "a", 1, 8);
    cluster.fail("job");
    expect(cluster.running("next")).toBe(0);
    const release = { kind: "releaseAllocation", applicationID: "job", allocationKey };
    cluster.send([{ ...release, terminationType: "STOPPED_BY_RM", replacementExpected: false }]);
    expect(cluster.running("next")).toBe(1);
  });

  test.each([false, true])("a hold lasts for its duration (restart: %s)", (restarts) => {
    const { cluster, edit } = clusterOf(nodesOf(3, 8), restarts);
    cluster.gang("job", "a", [[1, 8]]);
    edit(needing(1), hold(8));
    cluster.tasks("next", "a", 2, 8);
    cluster.wait(minute - second);
    expect(cluster.running("next")).toBe(1);
    cluster.wait(2 * second);
    expect(cluster.running("next")).toBe(2);
  });

  test("a hold of more than is free preempts nothing", () => {
    const { cluster, edit } = clusterOf(nodesOf(2, 8), false);
    cluster.gang("job", "a", [[1, 8]]);
    cluster.tasks("other", "a", 1, 8);
    edit(needing(1), hold(16));
    cluster.wait(hour);
    expect([cluster.running("job"), cluster.running("other")]).toEqual([1, 1]);
  });
});
