import { describe, expect, test } from "vitest";
import { renderExplanation } from "../../../src/index.js";
import { hour, minute, nodesOf, racks, range } from "../support/cluster.js";
import { SharedCluster, tenants } from "../support/shared-cluster.js";

const teams = { a: {}, b: {} };

/** Raises the minimum of "job" from 2 to 4, and asks for members of these sizes. */
function grow(cluster, spec = {}, sizes = [8, 8]) {
  const gang = { taskGroups: [{ name: "g0", minMember: 4 }], growsTogether: true, ...spec };
  const asks = sizes.map((gpu) =>
    cluster.ask(cluster.jobs.get("job"), { size: { gpu }, group: "g0" }),
  );
  cluster.send([{ kind: "updateGang", applicationID: "job", gang }, ...asks]);
  cluster.restart();
}

function withGang(nodes, queues = teams, options = {}) {
  const cluster = new SharedCluster(nodes, queues);
  cluster.gang("job", "a", [[2, 8]], options);
  cluster.wait(minute);
  return cluster;
}

describe.each(
  [
    ["a unit", {}],
    ["disruption: member", { disruption: "member" }],
    ["a tree", { disruption: "member", minGroups: 1 }],
    ["a required rack", { topology: { required: "rack" } }],
    ["mixed sizes", {}, [8, 6]],
    ["mixed sizes in a rack", { topology: { required: "rack" } }, [8, 6]],
    ["mixed sizes in a segment", { topology: { segment: { size: 2, required: "rack" } } }, [8, 6]],
    ["several segments", { topology: { segment: { size: 1, required: "rack" } } }],
  ].map(([name, spec, sizes]) => ({ name, spec, sizes })),
)("B-57 growth with $name", ({ spec, sizes }) => {
  test("keeps the gang running until all new members fit, and says so", () => {
    const cluster = withGang(racks(3));
    grow(cluster, spec, sizes);
    cluster.wait(hour);
    expect([cluster.running("job"), cluster.evicted]).toEqual([2, []]);
    expect(renderExplanation(cluster.explain("job"))).toContain("minimum was raised");
    cluster.addNodes(racks(1));
    expect(cluster.running("job")).toBe(4);
  });

  test("precedes an older gang, like a repair", () => {
    const cluster = withGang(racks(4));
    cluster.gang("first", "b", [[2, 8]], { runs: 2 * hour });
    cluster.gang("older", "b", [[2, 8]]);
    cluster.wait(hour);
    grow(cluster, spec, sizes);
    cluster.wait(hour);
    expect([cluster.running("job"), cluster.running("older")]).toEqual([4, 0]);
  });

  test("does not wait for the gang's own end", () => {
    const cluster = withGang(racks(4), teams, { limit: 5 * hour });
    for (const hours of [1, 2, 10, 11])
      cluster.tasks(`task${hours}`, "b", 1, 8, { runs: hours * hour, limit: 20 * hour });
    grow(cluster, spec, sizes);
    expect([...cluster.reservationOf("job").nodes].sort()).toEqual(["n3", "n4"]);
    cluster.wait(2 * hour);
    expect(cluster.running("job")).toBe(4);
  });

  test.each([
    ["without backfill against a guess", []],
    ["although a window postpones its estimated start", [{ startAt: 30 * hour, endAt: 31 * hour }]],
  ])("collects the nodes that become free, %s", (_, windows) => {
    const cluster = withGang(racks(8));
    // After these runs, every job of their user is predicted to be short.
    for (const id of ["past1", "past2"]) cluster.tasks(id, "b", 1, 8, { runs: minute });
    cluster.wait(minute);
    cluster.gang("older", "b", [[4, 8]], { runs: 50 * hour });
    cluster.wait(minute);
    for (const i of range(8))
      cluster.tasks(`task${i}`, "b", 1, 8, { runs: (i < 2 ? i + 1 : 10) * hour });
    cluster.send(
      range(8).map((i) => ({ kind: "node", action: "UPDATE", nodeID: `n${i + 1}`, windows })),
    );
    grow(cluster, spec, sizes);
    cluster.wait(2 * hour);
    expect(cluster.running("job")).toBe(4);
  });

  test("keeps no node from a queue within its guarantee", () => {
    const cluster = withGang(racks(4), tenants({ a: 16, b: 16 }));
    cluster.tasks("first", "b", 1, 8);
    grow(cluster, spec, sizes);
    cluster.wait(hour);
    cluster.tasks("second", "b", 1, 8);
    expect([cluster.running("second"), cluster.evicted]).toEqual([1, []]);
  });

  test("holds no node beyond the queue's max", () => {
    const cluster = withGang(racks(4), { a: { max: { gpu: 24 } }, b: {} });
    grow(cluster, spec, sizes);
    cluster.wait(hour);
    cluster.tasks("other", "b", 2, 8);
    expect(cluster.running("other")).toBe(2);
  });
});

test.each([
  ["a guess", {}, false],
  ["a limit", { limit: 5 * hour }, true],
])("B-57 a run-time limit is advised only if it helps: growth waits for %s", (_, first, helps) => {
  const cluster = withGang(racks(4));
  cluster.tasks("first", "b", 1, 8, first);
  grow(cluster);
  cluster.tasks("long", "b", 1, 8, { limit: 100 * hour });
  expect(renderExplanation(cluster.explain("long")).includes("would start now")).toBe(helps);
  cluster.tasks("short", "b", 1, 8, { limit: minute });
  expect(cluster.running("short")).toBe(Number(helps));
});

const release = { kind: "releaseAllocation", applicationID: "job", allocationKey: "job-0" };

test.each([
  ["a node loss", (cluster) => cluster.loseNode(1)],
  ["a failure", (cluster) => cluster.fail("job")],
  [
    "a plain release",
    (cluster) => cluster.send([{ ...release, terminationType: "STOPPED_BY_RM" }]),
  ],
  ["an edit without growsTogether", (cluster) => grow(cluster, { growsTogether: false }, [])],
])("B-57 the grace period of a growing unit starts with %s", (_, act) => {
  const cluster = withGang(nodesOf(2, 8));
  grow(cluster);
  cluster.wait(hour);
  act(cluster);
  cluster.wait(4 * minute);
  expect(cluster.evicted).toEqual([]);
  cluster.wait(2 * minute);
  expect(cluster.running("job")).toBe(0);
});

test("growsTogether must be a boolean", () => {
  expect(() => withGang(nodesOf(2, 8), teams, { spec: { growsTogether: "no" } })).toThrow(
    "gang.growsTogether must be a boolean",
  );
});

test("B-57 a reclaim evicts a young task, and not a growing gang", () => {
  const cluster = withGang(nodesOf(3, 8), { a: {}, b: { guaranteed: { gpu: 8 } } });
  cluster.wait(10 * hour);
  cluster.tasks("young", "a", 1, 8);
  grow(cluster);
  cluster.wait(12 * minute);
  cluster.tasks("owner", "b", 1, 8);
  cluster.wait(5 * minute);
  expect([cluster.evicted, cluster.running("job"), cluster.running("owner")]).toEqual([
    ["young"],
    2,
    1,
  ]);
});

describe("a member that takes longer to stop than the grace period", () => {
  function stopSlowly(cluster, outcome) {
    const { live } = cluster.jobs.get("job");
    const member = { applicationID: "job", allocationKey: "job-0" };
    const place = { taskGroupName: "g0", nodeID: live.get("job-0"), resourcePerAlloc: { gpu: 8 } };
    cluster.send([{ kind: "allocation", ...member, ...place, stopsAt: cluster.now + 15 * minute }]);
    cluster.wait(15 * minute);
    live.delete("job-0");
    cluster.send([
      { kind: "releaseAllocation", ...member, terminationType: "STOPPED_BY_RM", ...outcome },
    ]);
  }

  test("is replaced in a gang that has grown", () => {
    const cluster = withGang(nodesOf(4, 8));
    grow(cluster);
    stopSlowly(cluster, { replacementExpected: true });
    cluster.send([cluster.ask(cluster.jobs.get("job"), { size: { gpu: 8 }, group: "g0" })]);
    cluster.wait(hour);
    expect([cluster.running("job"), cluster.evicted]).toEqual([4, []]);
  });

  test("may succeed while its gang waits to grow", () => {
    const cluster = withGang(nodesOf(2, 8));
    grow(cluster);
    stopSlowly(cluster, { succeeded: true });
    cluster.wait(hour);
    expect([cluster.running("job"), cluster.evicted]).toEqual([1, []]);
  });
});
