import { expect, test } from "vitest";
import { slow } from "../../support/tiers.js";
import { describeBothForms, expectStart } from "../support/both-forms.js";
import {
  Cluster,
  day,
  hour,
  minute,
  nodesOf,
  owner,
  racks,
  range,
  second,
  selecting,
} from "../support/cluster.js";

describeBothForms("B-20 to B-25 reservations", (clusterOf) => {
  test("a gang blocked by its own maximum idles no nodes", () => {
    const cluster = clusterOf(nodesOf(4, 8), { a: { max: { gpu: 16 } }, b: {} });
    for (const id of ["first", "second"]) cluster.gang(id, "a", [[2, 8]], { runs: 10 * hour });
    cluster.wait(11 * minute);
    cluster.tasks("t", "b", 1, 1, { runs: 10 * minute });
    expectStart(cluster, "t", 5 * minute);
    expect(cluster.waitOf("second")).toBe(10 * hour);
  });

  test("a gang reservation yields to another queue's guarantee", () => {
    const cluster = clusterOf(nodesOf(4, 8), owner(16));
    cluster.tasks("long", "b", 1, 1);
    cluster.gang("g", "b", [[4, 8]]);
    cluster.wait(11 * minute);
    cluster.tasks("t", "a", 1, 1, { priority: 1000 });
    expectStart(cluster, "t", 5 * minute);
  });

  test("priority still counts after ten minutes", () => {
    const cluster = clusterOf(nodesOf(2, 8));
    for (const i of range(10)) cluster.gang(`low${i}`, "a", [[2, 8]], { runs: hour });
    cluster.wait(15 * minute);
    cluster.gang("g", "a", [[2, 8]], { priority: 1000, runs: hour });
    expectStart(cluster, "g", hour);
  });

  test("fair share still counts after ten minutes", slow, () => {
    const cluster = clusterOf(nodesOf(4, 8), { a: {}, b: {} });
    for (const i of range(20)) cluster.gang(`flood${i}`, "b", [[2, 8]], { runs: hour });
    cluster.wait(15 * minute);
    cluster.gang("g", "a", [[2, 8]], { runs: hour });
    expectStart(cluster, "g", 2 * hour);
  });

  test("a GPU gang does not block a CPU gang", () => {
    const cluster = clusterOf([...nodesOf(2, { gpu: 8, vcore: 8 }), ...nodesOf(2, { vcore: 64 })]);
    cluster.tasks("long", "a", 1, 8);
    cluster.gang("gpus", "a", [[2, 8]]);
    cluster.wait(second);
    cluster.gang("g", "a", [[2, { vcore: 32 }]]);
    expectStart(cluster, "g", 5 * minute);
  });

  test("small jobs do not starve a gang", slow, () => {
    const cluster = clusterOf(nodesOf(2, 8), { a: {}, b: {} });
    for (const i of range(60))
      cluster.later(i * 10 * minute, () =>
        cluster.tasks(`small${i}`, "b", 1, 1, { runs: 30 * minute }),
      );
    cluster.wait(minute);
    cluster.gang("g", "a", [[2, 8]], { runs: hour });
    expectStart(cluster, "g", hour);
  });

  test("gangs that need different nodes hold reservations at the same time", () => {
    const cluster = clusterOf([...nodesOf(2, { gpu: 8, vcore: 8 }), ...nodesOf(2, { vcore: 64 })]);
    cluster.tasks("x", "a", 1, 1);
    cluster.tasks("y", "a", 1, { vcore: 10 });
    cluster.gang("gpus", "a", [[2, 8]]);
    cluster.gang("more", "a", [[2, 8]]);
    cluster.gang("cpus", "a", [[2, { vcore: 64 }]]);
    cluster.wait(hour);
    expect(cluster.partition.reservations.map(({ applicationID }) => applicationID)).toEqual([
      "gpus",
      "cpus",
    ]);
  });

  test("B-22 a provisional node is exchanged for work that can run nowhere else", () => {
    for (const name of ["x", "y"]) {
      const cluster = clusterOf(
        [...nodesOf(2, 8), ...["x", "y"].map((id) => ({ size: 8, attributes: { id } }))],
        undefined,
        { constraints: true },
      );
      cluster.tasks("busy", "a", 2, 8, { on: [1, 2], limit: hour, runs: hour });
      cluster.gang("g", "a", [[3, 8]]);
      cluster.tasks("picky", "a", 1, 8, { tags: selecting({ id: name }) });
      cluster.tasks("next", "a", 1, 8);
      expect([cluster.running("picky"), cluster.running("next")]).toEqual([1, 0]);
      expectStart(cluster, "g", hour);
    }
  });

  test("staggered jobs of three days do not starve a gang", () => {
    const cluster = clusterOf(nodesOf(4, 8), { a: {}, b: {} });
    for (const i of range(40))
      cluster.later(i * day, () => cluster.tasks(`long${i}`, "b", 1, 8, { runs: 3 * day }));
    cluster.wait(2.5 * day);
    cluster.gang("g", "a", [[4, 8]], { runs: hour });
    cluster.wait(40 * day);
    expect(cluster.waitOf("g")).toBeLessThan(7 * day);
  });

  test("beside a service that never ends, nodes are held for six days at most", () => {
    const cluster = clusterOf(nodesOf(4, 8));
    cluster.tasks("service", "a", 1, 1);
    cluster.gang("g", "a", [[4, 8]]);
    const heldDays = range(100).filter(() => {
      cluster.wait(day / 2);
      cluster.send([]);
      const isHeld = cluster.reservationOf("g") !== undefined;
      cluster.wait(day / 2);
      return isHeld;
    });
    expect(heldDays).toEqual([0, 1, 3, 7, 15, 31]);
  });

  test("small tasks do not starve a large one", () => {
    const cluster = clusterOf(nodesOf(1, 8), { a: {}, b: {} });
    for (const i of range(30))
      cluster.later(i * 10 * minute, () =>
        cluster.tasks(`small${i}`, "b", 1, 1, { runs: 30 * minute }),
      );
    cluster.wait(minute);
    cluster.tasks("t", "a", 1, 8, { runs: hour });
    expectStart(cluster, "t", hour);
  });
});

describeBothForms("B-30 to B-33 backfill", (clusterOf) => {
  const lasting = (ms, more = {}) => ({ limit: ms, runs: ms, ...more });

  test("B-22 work starts if it ends in time or leaves the holder enough", () => {
    const cluster = clusterOf(nodesOf(5, 8));
    cluster.gang("busy", "a", [[2, 8]], lasting(hour));
    cluster.gang("g", "a", [[4, 8]], lasting(hour));
    expect(cluster.reservationOf("g")).toMatchObject({ startAt: hour, isFirm: true });
    cluster.gang("beside", "a", [[1, 8]], lasting(day));
    cluster.gang("long", "a", [[1, 8]], lasting(hour + 1));
    cluster.gang("short", "a", [[1, 8]], lasting(hour));
    cluster.wait(day);
    expect(["beside", "short", "g", "long"].map((id) => cluster.waitOf(id))).toEqual([
      0,
      0,
      hour,
      2 * hour,
    ]);
  });

  test.each([2, 3])("after %i days a wide holder still leaves its spare node", (days) => {
    const cluster = clusterOf(nodesOf(4, 8));
    cluster.gang("busy", "a", [[2, 8]], lasting(4 * day));
    cluster.gang("g", "a", [[3, 8]], lasting(hour));
    cluster.wait(days * day);
    cluster.gang("long", "a", [[1, 8]], lasting(2 * hour));
    cluster.gang("short", "a", [[1, 8]], lasting(hour));
    expect([cluster.running("long"), cluster.running("short")]).toEqual([1, 1]);
  });

  test("work is backfilled into reserved headroom", () => {
    const cluster = clusterOf(nodesOf(8, 8), { a: { max: { gpu: 24 } } });
    cluster.gang("busy", "a", [[1, 8]], lasting(hour));
    cluster.gang("g", "a", [[3, 8]], lasting(hour));
    cluster.gang("long", "a", [[1, 8]], lasting(day));
    cluster.gang("short", "a", [[1, 8]], lasting(minute));
    cluster.wait(day);
    expect(["short", "g", "long"].map((id) => cluster.waitOf(id))).toEqual([0, hour, 2 * hour]);
  });

  test("an overrun moves the reserved time, which is never in the past", () => {
    const cluster = clusterOf(nodesOf(2, 8));
    cluster.gang("busy", "a", [[1, 8]], { limit: hour });
    cluster.gang("g", "a", [[2, 8]]);
    cluster.wait(3 * hour);
    expect(cluster.reservationOf("g").startAt).toBeGreaterThan(3 * hour);
  });

  test("work without a limit is expected to run as long as its user's last two jobs", () => {
    const cluster = clusterOf(nodesOf(3, 8));
    for (const i of range(2))
      cluster.gang(`past${i}`, "a", [[1, 8]], { user: "quick", runs: minute });
    cluster.wait(minute);
    cluster.gang("busy", "a", [[1, 8]], lasting(hour));
    cluster.gang("g", "a", [[3, 8]]);
    for (const user of ["unknown", "quick"]) cluster.gang(user, "a", [[1, 8]], { user });
    expect([cluster.running("unknown"), cluster.running("quick")]).toEqual([0, 1]);
  });

  test.each([
    ["fifo", {}, "long"],
    ["due", {}, "short"],
    ["fifo", { sortKey: -1 }, "short"],
  ])("%s with %j starts the %s job first", (applicationSortPolicy, app, first) => {
    const cluster = clusterOf(nodesOf(1, 8), { a: { applicationSortPolicy } });
    cluster.gang("busy", "a", [[1, 8]], lasting(hour));
    cluster.gang("long", "a", [[1, 8]], lasting(hour));
    cluster.wait(minute);
    cluster.gang("short", "a", [[1, 8]], lasting(minute, { app }));
    cluster.wait(59 * minute);
    expect(cluster.running(first)).toBe(1);
  });
});

test("a holder keeps its nodes when an elastic job frees the application slot an hour late", () => {
  const cluster = new Cluster(nodesOf(4, 8), { a: { maxApplications: 2 }, b: {} });
  const lasting = (hours, on?) => ({ limit: hours * hour, runs: hours * hour, on });
  cluster.tasks("service", "a", 1, 4, lasting(99, [4]));
  cluster.tasks("brief", "b", 1, 4, lasting(2, [4]));
  cluster.tasks("half", "b", 1, 4, lasting(4, [1]));
  cluster.tasks("whole", "b", 2, 8, lasting(4, [2, 3]));
  cluster.gang("wide", "a", [[3, 8]], lasting(1));
  cluster.gang("elastic", "a", [[1, 4]], { extra: 1, limit: 3 * hour, runs: 5 * hour });
  cluster.wait(170 * minute);
  cluster.tasks("long", "b", 3, 4, lasting(10));
  cluster.wait(10 * minute);
  const first = { applicationID: "elastic", allocationKey: "elastic-0", succeeded: true };
  cluster.send([{ kind: "releaseAllocation", ...first, terminationType: "STOPPED_BY_RM" }]);
  cluster.wait(20 * hour);
  expect(cluster.waitOf("wide")).toBe(5 * hour);
});

describeBothForms("B-20 a gang whose selector matches too few nodes", (clusterOf) => {
  test("reserves no headroom", () => {
    const cluster = clusterOf(racks(1, 3), { a: { max: { gpu: 16 } } }, { constraints: true });
    cluster.tasks("running", "a", 1, 1);
    cluster.gang("g", "a", [[2, 8, selecting({ rack: "r1" })]]);
    cluster.wait(hour);
    cluster.tasks("t", "a", 1, 4);
    expectStart(cluster, "t", 0);
  });
});
