import { describe, expect, test } from "vitest";
import { Cluster, guaranteed, hour, minute, nodesOf } from "../../../batch/support/cluster.js";

/** A cluster whose nodes are all taken by the job `full`. */
function fullCluster(nodes: number, queues: object): Cluster {
  const cluster = new Cluster(nodesOf(nodes, 8), { ...queues, z: {} });
  cluster.gang("full", "z", [[nodes, 8]]);
  return cluster;
}

const runningOf = (cluster: Cluster, ...ids: string[]) => ids.map((id) => cluster.running(id));

describe("equal demands of several leaves", () => {
  test("all start in one call if there is space for all", () => {
    const cluster = fullCluster(3, { a: {}, b: {}, c: {} });
    for (const leaf of ["a", "b", "c"]) cluster.gang(leaf, leaf, [[1, 8]]);
    cluster.end("full");
    expect(runningOf(cluster, "a", "b", "c")).toEqual([1, 1, 1]);
  });

  test("go to the next leaf, not to a later newcomer, if the first is at its limit", () => {
    const cluster = fullCluster(1, { a: { maxApplications: 1 }, b: {}, c: {} });
    cluster.addNodes(nodesOf(1, { cpu: 1000 }));
    for (const leaf of ["a", "b"]) cluster.gang(leaf, leaf, [[1, 8]]);
    cluster.gang("slot", "a", [[1, { cpu: 1 }]]);
    cluster.gang("used", "b", [[1, { cpu: 2 }]]);
    cluster.gang("more", "c", [[1, { cpu: 3 }]]);
    cluster.together(() => {
      cluster.end("full");
      cluster.gang("c", "c", [[1, 8]]);
    });
    expect(runningOf(cluster, "a", "b", "c")).toEqual([0, 1, 0]);
  });

  test("let a job within its guarantee pass a borrower of an earlier leaf", () => {
    const cluster = fullCluster(2, { a: guaranteed(8), b: guaranteed(16) });
    const policy = { allowPreemptOther: false };
    for (const leaf of ["a", "b"]) cluster.gang(leaf, leaf, [[2, 8]], { policy });
    cluster.end("full");
    expect(runningOf(cluster, "a", "b")).toEqual([0, 2]);
  });
});

describe("a job that a reservation blocks", () => {
  test("passes the holder in the call in which a start raises the holder's share", () => {
    const properties = { "fairshare.reclaim": "enabled" };
    const cluster = new Cluster(nodesOf(2, 8), {
      p: { properties, queues: { a: {}, b: {}, c: {} } },
    });
    cluster.gang("running", "p.c", [[1, 4]], { limit: hour });
    cluster.gang("holder", "p.a", [[2, 8]], { limit: hour });
    cluster.gang("long", "p.b", [[1, 4]], { limit: 2 * hour });
    cluster.wait(1000);
    expect(cluster.running("long")).toBe(0);
    cluster.gang("short", "p.a", [[1, 4]], { limit: minute });
    expect(runningOf(cluster, "short", "long")).toEqual([1, 1]);
    expect(cluster.reservationOf("holder").madeAt).toBe(0);
  });
});
