import { describe, expect, test } from "vitest";
import { obstacles } from "../../../src/index.js";
import { day, hour, minute, range, second } from "../support/cluster.js";
import { SparkCluster, size } from "../support/spark-cluster.js";

const [runs, after] = [10 * minute, 20 * minute];

describe("B-23 a reservation that waits for a driver", () => {
  test.each([
    ["without a limit", { after }],
    ["with a limit", { after: 20 * second, limit: 4 * hour }],
  ])("lets its executors start, and no equal task: %s", (_, options) => {
    const cluster = new SparkCluster(4);
    cluster.spark("spark", 2, size(4), { runs, ...options });
    cluster.gang("wide", "b", [[4, size(16)]]);
    cluster.wait(options.after - second);
    cluster.tasks("other", "a", 1, size(4), { limit: 2 * day });
    cluster.wait(hour);
    expect([cluster.waitOf("wide"), cluster.running("other")]).toEqual([options.after + runs, 0]);
  });

  test.each([
    ["node", 4, {}],
    ["quota", 8, { max: size(58, 999) }],
  ])("lets them start if only several drivers together fill its %s", (_, nodes, a) => {
    const cluster = new SparkCluster(nodes, size(16, 64), { a });
    for (const i of range(3)) cluster.spark(`spark${i}`, 7, size(2), { runs, after });
    cluster.gang("wide", "a", [[4, size(14)]], { priority: 1 });
    cluster.wait(hour);
    expect(cluster.waitOf("wide")).toBeLessThan(after + 3 * runs);
  });

  test("lets them start if it needs only the driver's application slot", () => {
    const cluster = new SparkCluster(4, size(16, 64), { a: { maxApplications: 1 }, b: {} });
    cluster.tasks("old", "b", 1, size(16), { limit: 4 * hour, runs });
    cluster.gang("wide", "a", [[4, size(14)]]);
    cluster.spark("spark", 4, size(4), { runs, after, limit: 4 * hour - minute });
    cluster.wait(hour);
    expect(cluster.waitOf("wide")).toBe(after + runs);
  });

  test("lets them start if the driver was backfilled", () => {
    const cluster = new SparkCluster(4);
    cluster.tasks("old", "b", 1, size(16), { limit: 9 * hour, runs });
    cluster.gang("wide", "b", [[4, size(16)]]);
    cluster.spark("spark", 2, size(4), { runs, after, limit: 4 * hour });
    cluster.wait(hour);
    expect(cluster.waitOf("wide")).toBe(after + runs);
  });

  test("lets an executor start that had to wait for a full node", () => {
    const cluster = new SparkCluster(1, size(8));
    cluster.spark("spark", 1, size(4), { runs, after, limit: 4 * hour });
    cluster.tasks("old", "b", 1, size(7), { limit: hour, runs: hour });
    cluster.gang("wide", "b", [[1, size(8)]]);
    cluster.wait(4 * hour);
    expect([cluster.waitOf("spark"), cluster.waitOf("wide")]).toEqual([hour, hour + runs]);
  });

  test("lets all of them start, although the first have postponed it by hours", () => {
    const cluster = new SparkCluster(4);
    cluster.spark("spark", 12, size(4), { runs, after: 3 * hour });
    cluster.gang("wide", "b", [[4, size(16)]]);
    cluster.wait(4 * hour);
    expect(cluster.waitOf("wide")).toBe(3 * hour + 2 * second + runs);
  });
});

test("B-23 a holder that fits beside a driver keeps its nodes", () => {
  const cluster = new SparkCluster(4);
  cluster.tasks("old", "b", 1, size(16), { runs: hour });
  cluster.spark("spark", 4, size(4), { after });
  cluster.gang("wide", "b", [[4, size(14)]]);
  cluster.wait(2 * hour);
  expect(cluster.waitOf("wide")).toBe(hour);
});

test("B-23 a driver that has its executors gives its neighbour no right to pass", () => {
  const cluster = new SparkCluster(4);
  cluster.spark("notebook", 4, size(4), { after });
  cluster.spark("brief", 1, size(4), { runs: 30 * minute });
  cluster.gang("wide", "b", [[4, size(15)]]);
  cluster.wait(hour);
  expect(cluster.waitOf("wide")).toBe(30 * minute + 20 * second);
});

test("B-27 an ordinary overrun costs a user's drivers no spare capacity", () => {
  const cluster = new SparkCluster(2);
  cluster.tasks("overruns", "a", 1, size(8), { limit: hour });
  cluster.gang("wide", "b", [[2, size(13)]]);
  cluster.wait(5 * hour);
  cluster.spark("spark", 1, size(1));
  expect(cluster.running("spark")).toBe(1);
});

test("B-27 a holder denies its spare capacity only to the drivers of a user whom it distrusts", () => {
  const cluster = new SparkCluster(2);
  cluster.spark("first", 2, size(4), { driver: size(4), after: 2 * hour, runs: hour });
  cluster.gang("wide", "b", [[2, size(13)]], { runs });
  cluster.wait(2 * hour + minute);
  cluster.together(() => {
    cluster.spark("second", 2, size(4));
    cluster.spark("colleague", 2, size(4), { user: "bob", runs });
    cluster.tasks("task", "a", 1, size(1));
  });
  expect(["second", "colleague", "task"].map((id) => cluster.running(id))).toEqual([0, 1, 1]);
  const { obstacle } = obstacles(cluster.state).find((each) => each.applicationID === "second");
  expect(obstacle).toMatchObject({ applicationID: "wide", isDriverRefused: true });
  cluster.wait(2 * hour);
  expect([cluster.waitOf("wide"), cluster.running("second")]).toEqual([3 * hour, 3]);
});

describe.each([hour, undefined])("B-27 a tenant whose pods overlap, with the limit %s", (limit) => {
  /** Each of the tenant's pods runs for 50 minutes. Returns how long another's gang waits. */
  function waitBeside(submit, cores = 16) {
    const cluster = new SparkCluster(4);
    cluster.observe = (_, { response }) => {
      for (const { kind, applicationID: id, allocationKey } of response.effects)
        if (kind === "newAllocation" && id !== "wide")
          cluster.later(50 * minute, () => cluster.release(id, allocationKey));
    };
    for (const i of range(72)) {
      submit(cluster, i);
      if (i === 0) cluster.gang("wide", "b", [[4, size(cores)]], { user: "bob" });
      cluster.wait(10 * minute);
      if (cluster.running("wide") > 0) break;
    }
    return cluster.waitOf("wide");
  }

  test("gains nothing if it calls all pods of an application drivers", () => {
    const wait = waitBeside((cluster, i) => {
      if (i === 0)
        return cluster.tasks("all", "a", 1, size(1), { limit, ask: { originator: true } });
      cluster.send([cluster.ask(cluster.jobs.get("all"), { size: size(1) })]);
    });
    expect(wait).toBeLessThanOrEqual(hour);
  });

  test("cannot start ever new drivers on the capacity that the gang leaves", () => {
    const options = (i) => ({ limit, after: 40 * minute, driver: size(i === 0 ? 2 : 1) });
    const submit = (cluster, i) => cluster.spark(`spark${i}`, 1, size(4), options(i));
    expect(waitBeside(submit, 15)).toBeLessThan(4 * hour);
  });

  test("cannot backfill ever new drivers into the time of its last executors", () => {
    const options = { limit, after: 40 * minute };
    const wait = waitBeside((cluster, i) => cluster.spark(`spark${i}`, 1, size(1), options));
    expect(wait).toBeLessThan(4 * hour);
  });
});
