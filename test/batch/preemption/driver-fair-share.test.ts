import { describe, expect, test } from "vitest";
import { restore, snapshot } from "../../../src/protocol/index.js";
import { Cluster, hour, minute, nodesOf, range } from "../support/cluster.js";

const driver = { vcore: 1000 };
const executor = { vcore: 2000, gpu: 4 };

/** Team b fills four nodes with eight tasks that never end. */
function full() {
  const teams = { properties: { "fairshare.reclaim": "enabled" }, queues: { a: {}, b: {} } };
  const cluster = new Cluster(nodesOf(4, { vcore: 16_000, gpu: 8 }), { teams });
  for (const i of range(8)) cluster.tasks(`task${i}`, "teams.b", 1, executor, { retry: true });
  cluster.wait(hour);
  return cluster;
}

function submitDriver(cluster, executors) {
  const minResources = { vcore: 1000 + 2000 * executors, gpu: 4 * executors };
  cluster.gang("spark", "teams.a", [[1, driver]], { spec: { minResources, disruption: "member" } });
}

const submitWhole = (cluster, executors) =>
  cluster.gang("spark", "teams.a", [
    [1, driver],
    [executors, executor],
  ]);

describe("B-34 a driver with minResources", () => {
  test.each([false, true])("reclaims for its executors (after a restore: %s)", (restores) => {
    const cluster = full();
    submitDriver(cluster, 2);
    if (restores) cluster.state = restore([...snapshot(cluster.state)]).state;
    cluster.wait(2 * minute);
    expect([cluster.running("spark"), cluster.evicted.length]).toEqual([1, 2]);
    const job = cluster.jobs.get("spark");
    cluster.send(range(2).map(() => cluster.ask(job, { size: executor, group: "g0" })));
    cluster.wait(5 * hour);
    expect([cluster.running("spark"), cluster.evicted.length]).toEqual([3, 2]);
  });

  test.each([1, 4, 6, 100])("gains its queue what the asks of %i executors would", (executors) => {
    const [stated, asked] = [submitDriver, submitWhole].map((submit) => {
      const cluster = full();
      submit(cluster, executors);
      cluster.tasks("small", "teams.a", 2, executor);
      cluster.wait(10 * minute);
      return [cluster.running("spark") > 0, cluster.running("small"), cluster.evicted.length];
    });
    expect(stated).toEqual(asked);
  });

  test("evicts only once if its executors never ask", () => {
    const cluster = full();
    submitDriver(cluster, 4);
    cluster.wait(10 * hour);
    expect(cluster.evicted).toHaveLength(4);
    expect(range(8).map((i) => cluster.running(`task${i}`))).toEqual(Array(8).fill(1));
  });
});
