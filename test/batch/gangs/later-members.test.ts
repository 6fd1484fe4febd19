import { describe, expect, test } from "vitest";
import { fewerInCI, slow, testMany } from "../../support/tiers.js";
import { day, dice, hour, minute, nodesOf, range, second } from "../support/cluster.js";
import { SharedCluster } from "../support/shared-cluster.js";
import { SparkCluster, size } from "../support/spark-cluster.js";

const runs = 10 * minute;

describe("B-05 executors within minResources", () => {
  /** Each node has three cores free until minute 30. */
  function fragmented() {
    const cluster = new SparkCluster(4);
    cluster.tasks("old", "b", 4, size(13), { runs: 30 * minute });
    cluster.wait(minute);
    return cluster;
  }

  test.each([
    ["member", 0],
    ["member", 5],
    ["gang", 0],
  ])(
    "do not wait for a gang that waits for them: disruption %s, priority %i",
    (disruption, priority) => {
      const cluster = fragmented();
      cluster.spark("spark", 2, size(4, 18), { total: 2, runs, disruption, isOriginator: false });
      cluster.gang("wide", "b", [[4, size(16)]], { priority });
      cluster.wait(hour);
      expect([cluster.waitOf("spark"), cluster.waitOf("wide")]).toEqual([29 * minute, 39 * minute]);
    },
  );

  test.each([false, true])(
    "go before later jobs, and further ones do not; edited: %s",
    (isEdited) => {
      const cluster = fragmented();
      const { gang } = cluster.spark("spark", 5, size(4, 18), { total: 2 });
      cluster.tasks("later", "a", 30, size(4));
      cluster.wait(20 * minute);
      if (isEdited)
        cluster.send([{ kind: "updateGang", applicationID: "spark", gang, runTimeLimitMs: day }]);
      cluster.wait(20 * minute);
      expect([cluster.running("spark"), cluster.running("later")]).toEqual([3, 13]);
    },
  );

  test("reserve a node against a stream of small jobs", slow, () => {
    const cluster = new SparkCluster(3);
    cluster.spark("spark", 6, size(5, 11), { total: 6, driver: size(1, 2) });
    for (const i of range(100)) {
      cluster.tasks(`small${i}`, "a", 1, size(1, 2), { runs: (40 + (i % 20)) * minute });
      if (i > 40) cluster.wait(2 * minute);
    }
    expect(cluster.waitOf("spark")).toBeLessThan(2 * hour);
  });

  test("are not evicted as surplus", () => {
    const queues = { a: { properties: { "preemption.withinqueue": "enabled" } } };
    const cluster = new SparkCluster(1, size(17, 99), queues);
    cluster.spark("spark", 4, size(4, 18), { total: 3 });
    cluster.wait(minute);
    cluster.tasks("later", "a", 4, size(4));
    cluster.wait(hour);
    expect(cluster.evicted).toEqual(["spark"]);
  });

  test("are not needed for the next start of their driver", () => {
    const cluster = new SparkCluster(1);
    const job = cluster.spark("spark", 2, size(4, 18), { total: 2 });
    cluster.wait(minute);
    for (const key of [...job.live.keys()]) cluster.release("spark", key);
    cluster.send([cluster.ask(job, job.members[0])]);
    expect(cluster.running("spark")).toBe(1);
  });

  test("leave the minimum with their end, so larger ones are counted anew", () => {
    const cluster = new SparkCluster(4);
    const job = cluster.spark("spark", 8, size(1), { total: 8 });
    cluster.wait(minute);
    for (const key of [...job.live.keys()].slice(1)) cluster.release("spark", key);
    cluster.together(() => {
      cluster.tasks("later", "a", 16, size(4));
      cluster.send(range(8).map(() => cluster.ask(job, { ...job.worker, size: size(4) })));
    });
    expect(cluster.running("spark")).toBe(3);
  });

  test.each(["member", "gang"])(
    "do not let a work queue starve a gang: disruption %s",
    (disruption) => {
      const cluster = new SparkCluster(4);
      const spec = { minResources: size(16), disruption };
      cluster.gang("queue", "a", [[1, size(4)]], { spec, extra: 3, limit: hour });
      cluster.gang("wide", "b", [[4, size(16)]]);
      const job = cluster.jobs.get("queue");
      for (let i = 0; i < 30 && job.live.size > 0; i++) {
        cluster.wait(10 * minute);
        cluster.release("queue", [...job.live.keys()][0], { succeeded: true });
        cluster.send([cluster.ask(job, job.members[0])]);
      }
      expect(cluster.waitOf("wide")).toBeLessThan(2 * hour);
    },
  );

  test("of two jobs with placeholders start without an eviction", () => {
    const cluster = new SparkCluster(4, size(7));
    const jobs = ["one", "two"].map((id) =>
      cluster.spark(id, 3, size(4), { stated: size(4), runs }),
    );
    cluster.wait(day);
    expect([jobs.map(({ hasEnded }) => hasEnded), cluster.evicted]).toEqual([[true, true], []]);
  });

  testMany(fewerInCI(range(20)))("all start in a stream of jobs: seed %i", slow, (seed) => {
    const { int, pick } = dice(seed);
    const cluster = new SparkCluster(6, size(31, 120));
    for (const i of range(30)) {
      const [cores, count, queue] = [pick(4, 5, 8), pick(4, 6, 10, 16), pick("a", "b")];
      const common = { queue, runs: int(10, 60) * minute, retry: true };
      cluster.spark(`spark${i}`, count, size(cores, 3 * cores), { ...common, total: count });
      cluster.tasks(`task${i}`, queue, 1, size(int(1, 8)), common);
      cluster.wait(int(0, 8) * minute);
    }
    cluster.wait(18 * hour);
    expect([...cluster.jobs.values()].filter((job) => !job.hasEnded).map(({ id }) => id)).toEqual(
      [],
    );
  });
});

describe("B-05 executors that are larger than their placeholders", () => {
  const stated = size(4, 16);

  test("do not leave an undeclared Hard gang running in part", () => {
    const cluster = new SparkCluster(6, size(17, 68));
    cluster.spark("spark", 24, size(4, 18), { stated, isDeclared: false });
    cluster.wait(6 * minute);
    expect([cluster.running("spark"), cluster.faults]).toEqual([0, []]);
  });

  test.each([true, false])("keep that capacity; declared: %s", (isDeclared) => {
    const cluster = new SparkCluster(6, size(17, 128));
    cluster.spark("spark", 24, size(4, 18), { stated, isDeclared });
    cluster.tasks("later", "b", 48, size(4));
    cluster.wait(hour);
    expect([cluster.running("spark"), cluster.running("later")]).toEqual([25, 0]);
  });

  test("keep it in a gang without a driver", () => {
    const cluster = new SparkCluster(1, size(16, 128));
    cluster.together(() => {
      cluster.gang("gang", "a", [[4, stated]], { placeholders: true, spec: {} });
      cluster.jobs.get("gang").worker = { size: size(4, 18), group: "g0" };
    });
    cluster.tasks("later", "b", 4, size(4));
    cluster.wait(11 * minute);
    const job = cluster.jobs.get("gang");
    for (const _ of range(4)) {
      cluster.wait(second);
      cluster.send([cluster.ask(job, job.worker)]);
    }
    expect(cluster.running("gang")).toBe(4);
  });

  test("free the unused rest at the placeholder timeout, and degrade nothing", () => {
    const cluster = new SparkCluster(1, size(17, 128));
    const job = cluster.spark("spark", 4, size(4, 18), { stated, isDeclared: false, after: day });
    cluster.tasks("later", "b", 3, size(4));
    cluster.send([cluster.ask(job, job.worker)]);
    cluster.wait(hour);
    expect([cluster.running("spark"), cluster.waitOf("later")]).toEqual([2, 15 * minute]);
  });
});

test("the rest of a small leader is held on whole nodes", () => {
  const cluster = new SharedCluster(nodesOf(4, 8));
  cluster.gang("leader", "a", [[1, 1]], { spec: { minResources: { gpu: 17 } } });
  cluster.tasks("sweep", "a", 40, 1);
  cluster.send(range(2).map(() => cluster.ask(cluster.jobs.get("leader"), { size: { gpu: 8 } })));
  expect(cluster.running("leader")).toBe(3);
});

test.each([
  [2, 8, 20 * second],
  [1, 16, 8 * minute],
])(
  "a driver's failed start costs its executors nothing: %i nodes of %i, asks after %i ms",
  (nodes, cores, after) => {
    const cluster = new SparkCluster(nodes, size(cores));
    const placed = cluster.placed.bind(cluster);
    const failed = [];
    cluster.placed = (effect) => (failed.push(effect) === 1 ? [] : placed(effect));
    cluster.spark("spark", 3, size(4), { total: 3, driver: size(4), after });
    cluster.tasks("backlog", "b", 8, size(4), { runs: 10 * hour });
    const [{ applicationID, allocationKey }] = failed;
    const terminationType = "SCHEDULING_FAILED_ON_RM";
    cluster.send([{ kind: "releaseAllocation", applicationID, allocationKey, terminationType }]);
    cluster.wait(after + minute);
    expect(cluster.running("spark")).toBe(4);
  },
);
