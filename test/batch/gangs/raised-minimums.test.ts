import { describe, expect, test } from "vitest";
import { Cluster, hour, nodesOf, range } from "../support/cluster.js";

const group = (minMember: number, name = "g0") => ({ name, minMember });

/** A job of two has run for three hours on a full cluster, whose other work ends after five. */
function fullCluster(options = {}) {
  const cluster = new Cluster(nodesOf(4, 8), { a: {}, b: {} });
  cluster.gang("job", "a", [[2, 8]], options);
  cluster.tasks("other", "b", 2, 8, { runs: 5 * hour });
  cluster.wait(3 * hour);
  return cluster;
}

function update(cluster: Cluster, gang: object, newMembers = 0, name = "g0"): void {
  const member = { size: { gpu: 8 }, group: name };
  const asks = range(newMembers).map(() => cluster.ask(cluster.jobs.get("job"), member));
  cluster.send([{ kind: "updateGang", applicationID: "job", gang }, ...asks]);
}

describe("B-57 a running gang whose minimum is raised", () => {
  const optional = { taskGroups: [group(2), group(2, "g1")] };

  test.each<[string, object, string, object?]>([
    ["minMember", { taskGroups: [group(4)] }, "g0"],
    ["a new task group", optional, "g1"],
    ["one task group as another is lowered", { taskGroups: [group(0), group(2, "g1")] }, "g1"],
    ["minTotalMembers", { taskGroups: [group(2)], minTotalMembers: 4 }, "g0"],
    ["minGroups", optional, "g1", { spec: { ...optional, minGroups: 1 } }],
    ["its first declaration", { taskGroups: [group(4)] }, "g0", { placeholders: true }],
  ])("by %s runs on until the new members fit", (_, gang, name, options) => {
    const cluster = fullCluster(options);
    update(cluster, gang, 2, name);
    cluster.wait(3 * hour);
    expect([cluster.evicted, cluster.running("job")]).toEqual([[], 4]);
  });

  test("runs on after a further update", () => {
    const cluster = fullCluster();
    update(cluster, { taskGroups: [group(4)] }, 2);
    update(cluster, { taskGroups: [group(4)], gracePeriodMs: 1000 });
    cluster.wait(3 * hour);
    expect([cluster.evicted, cluster.running("job")]).toEqual([[], 4]);
  });

  test("runs on if successes had lowered its minimum", () => {
    const cluster = new Cluster(nodesOf(3, 8));
    cluster.gang("job", "a", [[3, 8]]);
    const release = {
      kind: "releaseAllocation",
      terminationType: "STOPPED_BY_RM",
      succeeded: true,
    };
    cluster.send(
      ["job-0", "job-1"].map((allocationKey) => ({
        ...release,
        applicationID: "job",
        allocationKey,
      })),
    );
    cluster.tasks("other", "a", 2, 8);
    update(cluster, { taskGroups: [group(2)] }, 1);
    cluster.wait(hour);
    expect(cluster.evicted).toEqual([]);
  });

  test("is released with growsTogether: false", () => {
    const cluster = fullCluster();
    update(cluster, { taskGroups: [group(4)], growsTogether: false }, 2);
    cluster.wait(hour);
    expect(cluster.evicted).toEqual(["job", "job"]);
  });
});

test.each([{}, { placeholders: true }])(
  "after an update that raises nothing, a plain release is no loss: %j",
  (options) => {
    const cluster = fullCluster(options);
    update(cluster, { taskGroups: [group(2)], gracePeriodMs: 1000 });
    const [allocationKey] = cluster.jobs.get("job").live.keys();
    const release = { kind: "releaseAllocation", terminationType: "STOPPED_BY_RM" };
    cluster.send([{ ...release, applicationID: "job", allocationKey }]);
    cluster.wait(hour);
    expect(cluster.evicted).toEqual([]);
  },
);
