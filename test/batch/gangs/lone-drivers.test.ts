import { describe, expect, test } from "vitest";
import { restore, snapshot } from "../../../src/protocol/index.js";
import { day, hour, minute, range } from "../support/cluster.js";
import { SparkCluster, size } from "../support/spark-cluster.js";

const runs = 30 * minute;
const backlog = range(4).map((i) => `later${i}`);

/** One node of 16 cores, and drivers of one core whose only executor of four has succeeded. */
function withDrivers(ids, { queues = { a: {} }, ...options } = {}) {
  const cluster = new SparkCluster(1, size(16), queues);
  for (const id of ids) {
    cluster.spark(id, 1, size(4), { stated: size(4), ...options });
    cluster.wait(minute);
    releaseExecutors(cluster, id);
  }
  return cluster;
}

function releaseExecutors(cluster, id) {
  const { live, asked, worker } = cluster.jobs.get(id);
  for (const key of live.keys())
    if (asked.get(key) === worker) cluster.release(id, key, { succeeded: true });
}

function askExecutors(cluster, id, count) {
  const job = cluster.jobs.get(id);
  cluster.send(range(count).map(() => cluster.ask(job, job.worker)));
}

/** Gangs wait for one that fills the node. Returns how many executors start when that ends. */
function executorsBesideBacklog(cluster) {
  cluster.gang("full", "a", [[1, size(15)]], { runs });
  for (const id of backlog) cluster.gang(id, "a", [[1, size(5)]], { runs });
  cluster.wait(15 * minute);
  askExecutors(cluster, "spark", 3);
  cluster.wait(20 * minute);
  return cluster.running("spark") - 1;
}

const endedOf = (cluster, ids) => ids.filter((id) => cluster.jobs.get(id).hasEnded);

describe("B-03 a driver that runs alone", () => {
  test.each([
    ["a declared gang", {}, 0],
    ["placeholders alone", { isDeclared: false }, 0],
    ["a driver that has run for days", {}, 3 * day],
  ])("keeps its position for one executor, and no more: %s", (_, options, idleMs) => {
    const cluster = withDrivers(["spark"], options);
    cluster.wait(idleMs);
    expect(executorsBesideBacklog(cluster)).toBe(1);
    cluster.wait(2 * hour);
    expect([endedOf(cluster, backlog), cluster.running("spark")]).toEqual([backlog, 4]);
    expect([cluster.evicted, cluster.faults]).toEqual([[], []]);
  });

  test.each([
    ["it is no originator", { isOriginator: false }],
    [
      "later jobs could evict the executor",
      { queues: { a: { properties: { "preemption.withinqueue": "enabled" } } } },
    ],
  ])("comes last if %s", (_, options) => {
    const cluster = withDrivers(["spark"], options);
    expect(executorsBesideBacklog(cluster)).toBe(0);
    cluster.wait(2 * hour);
    expect([endedOf(cluster, backlog), cluster.running("spark")]).toEqual([backlog, 4]);
    expect(cluster.evicted).toEqual([]);
  });

  test("waits for the gang that it has overtaken, and not for the rest of the backlog", () => {
    const cluster = withDrivers(["spark"]);
    for (const id of backlog) cluster.gang(id, "a", [[1, size(15)]], { runs });
    const endedBeforeExecutor = range(5).map(() => {
      cluster.wait(15 * minute);
      cluster.together(() => {
        releaseExecutors(cluster, "spark");
        askExecutors(cluster, "spark", 1);
      });
      while (cluster.running("spark") === 1 && cluster.now < day) cluster.wait(minute);
      return endedOf(cluster, backlog).length;
    });
    expect(endedBeforeExecutor).toEqual([1, 2, 3, 4, 4]);
    releaseExecutors(cluster, "spark");
    cluster.wait(hour);
    expect([endedOf(cluster, backlog), cluster.evicted]).toEqual([backlog, []]);
  });

  test("reclaims for one executor, and leaves the rest of the guarantee to a later gang", () => {
    const cluster = withDrivers(["spark"], { queues: { a: { guaranteed: size(13) }, b: {} } });
    cluster.tasks("borrower", "b", 15, size(1));
    cluster.together(() => {
      askExecutors(cluster, "spark", 3);
      for (const id of backlog) cluster.gang(id, "a", [[1, size(4)]]);
    });
    cluster.wait(5 * minute);
    const running = ["spark", "borrower", ...backlog].map((id) => cluster.running(id));
    expect(running).toEqual([2, 3, 1, 1, 0, 0]);
  });

  test.each([
    ["one driver that pauses", ["d0"], minute, 13, hour],
    ["one driver that asks again at once", ["d0"], 0, 13, 2 * hour],
    ["two drivers whose executors overlap", ["d0", "d1"], minute, 13, 2.5 * hour],
    // Each of these drivers releases its executor only every 3.5 hours.
    ["drivers that reserve in turns", range(7).map((i) => `d${i}`), 0, 4, 7 * hour],
    // This gang would fit beside an executor if the drivers ended, so it waits a day for that (B-23).
    ["more drivers than executors fit", ["d0", "d1", "d2", "d3"], 0, 12, 28 * hour],
  ])("does not starve a gang: %s", (_, drivers, pauseMs, cores, longestWaitMs) => {
    const cluster = withDrivers(drivers);
    for (const id of drivers) askExecutors(cluster, id, 1);
    cluster.gang("gang", "a", [[cores, size(1)]], { runs });
    const worked = new Set();
    for (let turn = 0; cluster.now < longestWaitMs + 6 * hour; turn++) {
      const id = drivers[turn % drivers.length];
      cluster.wait(runs);
      if (cluster.running(id) === 1) continue;
      if (cluster.jobs.get("gang").hasEnded) worked.add(id);
      cluster.together(() => {
        releaseExecutors(cluster, id);
        if (pauseMs === 0) askExecutors(cluster, id, 1);
        else cluster.later(pauseMs, () => askExecutors(cluster, id, 1));
      });
    }
    expect(cluster.waitOf("gang")).toBeLessThan(longestWaitMs);
    // At most three executors fit.
    expect([worked.size, cluster.evicted]).toEqual([Math.min(3, drivers.length), []]);
  });

  test.each([
    [false, 0],
    [true, 0],
    [false, 60],
  ])(
    "lets a gang in soon, although a driver with a short task always waits (restored: %s, blocked jobs: %i)",
    (isRestored, blocked) => {
      const drivers = range(7).map((i) => `d${i}`);
      const cluster = withDrivers(drivers);
      for (const id of drivers) askExecutors(cluster, id, 1);
      for (const i of range(blocked)) cluster.gang(`huge${i}`, "a", [[1, size(17)]]);
      cluster.gang("gang", "a", [[1, size(4)]], { runs });
      for (const turn of range(blocked > 0 ? 140 : 40)) {
        const id = drivers[turn % drivers.length];
        cluster.wait(3 * minute);
        if (cluster.running(id) === 1) continue;
        releaseExecutors(cluster, id);
        if (isRestored) cluster.state = restore(snapshot(cluster.state)).state;
        askExecutors(cluster, id, 1);
      }
      expect(cluster.waitOf("gang")).toBeLessThan(blocked > 0 ? 6 * hour : hour);
    },
  );
});
