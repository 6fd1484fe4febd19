// A step can unblock work that has already been tried in its call. That work must not be left to
// the next call, or `maxSteps` and the index would change decisions.
import { describe, expect, test } from "vitest";
import {
  Cluster,
  guaranteed,
  hour,
  inOneRack,
  minute,
  nodesOf,
  racks,
  second,
  selecting,
  stopMs,
} from "../../../batch/support/cluster.js";

const policy = { allowPreemptOther: false };
const claimOf = (cluster, id) => [...cluster.partition.applications.get(id).asks.rows()][0].claim;
const inZone = (zone) => ({ tags: selecting({ zone }) });

/** One node of 8 GPUs in each of these zones. */
function zoned(...zones) {
  const nodes = zones.flatMap((zone) => nodesOf(1, 8, { zone }));
  return new Cluster(nodes, { a: {}, b: {}, c: {} }, { profile: "modern", constraints: true });
}

test("a gang reserves as soon as a preemptor starts and so gets an expected end", () => {
  const queues = { a: guaranteed(8), b: {}, c: {}, d: guaranteed(8), e: {} };
  const cluster = new Cluster([...nodesOf(2, 8), ...nodesOf(1, 1)], queues);
  cluster.gang("small", "e", [[1, 1]], { on: [3], limit: 9 * hour });
  cluster.gang("victim", "c", [[1, 8]], { on: [1], limit: hour });
  cluster.gang("other", "d", [[1, 8]], { on: [2], limit: hour });
  cluster.gang("preemptor", "a", [[1, 8]], { limit: hour });
  cluster.wait(30 * second + stopMs - 1);
  cluster.together(() => {
    cluster.agenda.shift().act();
    cluster.end("other");
    cluster.gang("wide", "b", [[2, 8]], { limit: hour, priority: 5, policy });
    cluster.gang("long", "e", [[1, 8]], { limit: 9 * hour, policy });
  });
  expect([cluster.running("preemptor"), cluster.running("long")]).toEqual([1, 0]);
  expect(cluster.reservationOf("wide").startAt).toBe(cluster.now + hour);
});

test("a starving gang's plan counts on work without a limit from the start of that work", () => {
  const cluster = new Cluster([...nodesOf(2, 8), ...nodesOf(1, 1)], { a: {}, b: {} });
  cluster.gang("running", "b", [[1, 8]], { limit: 9 * hour });
  cluster.gang("wide", "a", [[2, 8]], { limit: hour });
  cluster.wait(hour);
  expect(cluster.reservationOf("wide").limitsOnly).toBe(true);
  cluster.gang("unlimited", "b", [[1, 1]]);
  expect(cluster.running("unlimited")).toBe(1);
  expect(cluster.reservationOf("wide").limitsOnly).toBe(false);
});

test("a gang that was denied nodes reserves its quota as soon as a start fills that", () => {
  const queues = { a: { max: { gpu: 16 } }, b: {} };
  const cluster = new Cluster(nodesOf(3, 8), queues);
  cluster.gang("running", "b", [[2, 8]], { limit: 9 * hour });
  cluster.gang("wide", "b", [[3, 8]], { limit: hour, priority: 5 });
  cluster.together(() => {
    cluster.gang("blocked", "a", [[2, 8]], { limit: 9 * hour });
    cluster.gang("short", "a", [[1, 4]], { limit: hour });
    cluster.gang("later", "a", [[1, 4]], { limit: 2 * hour });
  });
  expect([cluster.running("short"), cluster.running("later")]).toEqual([1, 0]);
  expect(cluster.reservationOf("blocked")).toMatchObject({ waitsFor: "quota", startAt: hour });
});

test("a gang reserves in the call in which it gives up on a victim that does not stop", () => {
  const cluster = new Cluster(nodesOf(2, 8), { a: guaranteed(8), b: {}, c: guaranteed(8) });
  cluster.gang("victim", "b", [[1, 8]], { limit: 9 * hour, stopsAfter: 9 * hour });
  cluster.gang("other", "c", [[1, 8]], { limit: 5 * hour });
  cluster.gang("preemptor", "a", [[1, 8]], { limit: hour });
  cluster.wait(40 * second);
  expect(claimOf(cluster, "preemptor")).toMatchObject({ kind: "preemption" });
  while (claimOf(cluster, "preemptor") !== null) cluster.wait(cluster.wakeAt - cluster.now);
  expect(cluster.reservationOf("preemptor")?.startAt).toBe(5 * hour);
});

test("a gang reserves a rack as soon as affinity confines the holder to another", () => {
  const cluster = new Cluster(
    [...racks(2, 2), ...nodesOf(1, 1, { rack: "r1" })],
    { a: {}, b: {} },
    { constraints: true },
  );
  cluster.gang("running", "b", [[4, 8]], { limit: hour });
  cluster.together(() => {
    cluster.gang("holder", "a", [[2, 8, inOneRack("web")]], { limit: hour, priority: 9 });
    cluster.tasks("web", "a", 1, 1, { limit: hour, priority: 5, tags: inOneRack("web") });
    cluster.gang("second", "a", [[2, 8]], { limit: hour });
  });
  expect(cluster.running("web")).toBe(1);
  expect(cluster.reservationOf("holder").nodes).toEqual(["n1", "n2"]);
  expect(cluster.reservationOf("second").nodes).toEqual(["n3", "n4"]);
});

describe("a gang that waits for its victim", () => {
  /** Only n1 and n2 have an FPGA. `waiting` evicts the job on n1, which is slow to stop. */
  function clusterWith(prepare) {
    const nodes = [...nodesOf(2, { gpu: 8, fpga: 1 }), ...nodesOf(1, 8)];
    const queues = { a: guaranteed({ gpu: 4, fpga: 1 }), b: guaranteed(16), c: {} };
    const cluster = new Cluster(nodes, queues);
    cluster.gang("slow", "c", [[1, 8]], { on: [1], priority: 1, stopsAfter: hour });
    cluster.gang("kept", "b", [[1, 8]], { on: [3] });
    prepare(cluster);
    cluster.gang("waiting", "a", [[1, { gpu: 4, fpga: 1 }]], { priority: 5 });
    cluster.wait(30 * second);
    expect([cluster.lost("slow"), cluster.running("waiting")]).toEqual([1, 0]);
    return cluster;
  }

  test("takes the node that another preemptor leaves by starting elsewhere", () => {
    const cluster = clusterWith((each) => {
      each.gang("victim", "c", [[1, 4]], { on: [2], stopsAfter: hour });
      each.gang("other", "b", [[1, 8]]);
      each.wait(30 * second);
    });
    cluster.end("kept");
    expect([cluster.nodesOf("other"), cluster.nodesOf("waiting")]).toEqual([["n3"], ["n2"]]);
  });

  test("takes what a smaller replacement leaves of a held place", () => {
    let replace = (_fields) => {};
    const cluster = clusterWith((each) => {
      each.gang("other", "b", [[1, 8]], { on: [2] });
      replace = each.fail("other");
    });
    replace({ resourceAsk: { gpu: 4 } });
    expect([cluster.nodesOf("other"), cluster.nodesOf("waiting")]).toEqual([["n2"], ["n2"]]);
  });
});

describe("node reservations", () => {
  test("an ask that was refused the tightest node reserves the next once that is taken", () => {
    const cluster = zoned("x", "y");
    cluster.addNodes(nodesOf(2, 4));
    cluster.tasks("half", "c", 1, 4, { on: [2] });
    cluster.tasks("full", "c", 1, 8, { on: [1] });
    cluster.tasks("picky", "a", 1, 8, inZone("y"));
    cluster.tasks("any", "c", 1, 8);
    cluster.now += minute;
    cluster.send([]);
    expect(["any", "picky"].map((id) => claimOf(cluster, id)?.nodeID)).toEqual(["n1", "n2"]);
  });

  test("an ask with a filter takes a node whose reservation has just ended", () => {
    const cluster = zoned("x", "x", "y");
    cluster.tasks("stays", "c", 1, 8, { on: [1] });
    cluster.tasks("ends", "c", 1, 8, { on: [2] });
    cluster.tasks("first", "a", 1, 4, inZone("x"));
    cluster.tasks("second", "b", 1, 4, inZone("x"));
    cluster.wait(minute);
    expect(["first", "second"].map((id) => claimOf(cluster, id)?.nodeID)).toEqual(["n1", "n2"]);
    cluster.end("ends");
    expect(["first", "second"].map((id) => cluster.nodesOf(id))).toEqual([["n2"], ["n2"]]);
  });

  test("an ask behind a gang's reservation reserves a node once it fits nowhere", () => {
    const cluster = zoned("x", "x", "x");
    cluster.addNodes(nodesOf(4, 2));
    cluster.tasks("stays", "c", 2, 8, { on: [1, 2] });
    cluster.gang("holder", "b", [[2, 5]]);
    cluster.wait(10 * minute);
    expect(cluster.reservationOf("holder").nodes).toContain("n3");
    cluster.tasks("large", "a", 1, 6);
    cluster.wait(minute);
    expect(claimOf(cluster, "large")).toBeNull();
    cluster.tasks("small", "c", 1, 3);
    expect(cluster.nodesOf("small")).toEqual(["n3"]);
    expect(claimOf(cluster, "large")).toMatchObject({ kind: "reservation" });
  });
});
