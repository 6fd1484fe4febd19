import { describe, expect, test } from "vitest";
import { describeBothForms, expectStart } from "../support/both-forms.js";
import {
  Cluster,
  day,
  hour,
  inOneRack,
  minute,
  nodesOf,
  racks,
  range,
  selecting,
} from "../support/cluster.js";

describeBothForms("B-10, B-11 the planner", (clusterOf) => {
  test("a gang tries the second rack", () => {
    const cluster = clusterOf(racks(1, 2), undefined, { constraints: true });
    cluster.gang("g", "a", [[2, 8, inOneRack("g")]]);
    expectStart(cluster, "g", minute);
  });

  test("workers leave the leader its only node", () => {
    const cluster = clusterOf([...nodesOf(1, 8, { disk: "ssd" }), ...nodesOf(2, 8)], undefined, {
      constraints: true,
    });
    cluster.gang("g", "a", [
      [2, 8],
      [1, 8, selecting({ disk: "ssd" })],
    ]);
    expectStart(cluster, "g", minute);
  });

  test("members of two sizes are packed", () => {
    const cluster = clusterOf([{ size: 4 }, { size: 5 }]);
    cluster.gang("g", "a", [
      [1, 3],
      [3, 2],
    ]);
    expectStart(cluster, "g", minute);
  });

  test("400 members of two sizes fill 200 nodes exactly", () => {
    const cluster = clusterOf([...nodesOf(100, 4), ...nodesOf(100, 5)]);
    cluster.gang("g", "a", [
      [100, 3],
      [300, 2],
    ]);
    expect(cluster.running("g")).toBe(400);
  });

  test("at scale, only the last rack holds leader and workers", () => {
    const cluster = clusterOf(racks(20, 20, 20, 21), undefined, { constraints: true });
    cluster.gang("g", "a", [
      [20, 8, inOneRack("g")],
      [1, 1, inOneRack("g")],
    ]);
    expect(cluster.labelsOf("g", "rack")).toEqual(Array(21).fill("r4"));
  });

  test("a waiting mixed gang is not planned again for other jobs", () => {
    let questions = 0;
    const conditionsOf = ({ applicationID }) => {
      questions += Number(applicationID === "g");
      return null;
    };
    const cluster = clusterOf(
      nodesOf(100, { gpu: 8, vcore: 64 }),
      { a: {}, b: {} },
      { host: { conditionsOf } },
    );
    cluster.tasks("long", "b", 1, { gpu: 5, vcore: 1 });
    cluster.gang("g", "a", [
      [50, { gpu: 5, vcore: 4 }],
      [50, { gpu: 6, vcore: 4 }],
    ]);
    for (const i of range(5)) {
      cluster.tasks(`small${i}`, "b", 1, { vcore: 1 });
      cluster.end(`small${i}`);
    }
    expect(questions).toBe(0);
    cluster.end("long");
    expect(cluster.running("g")).toBe(100);
  });
});

describeBothForms("B-03 to B-06 a started gang", (clusterOf) => {
  test("a running gang is repaired before a waiting gang is served", () => {
    const cluster = clusterOf(nodesOf(4, 8));
    cluster.gang("g", "a", [[3, 8]], { retry: true, on: [1, 2, 3] });
    cluster.gang("waiting", "a", [[3, 8]]);
    cluster.wait(hour);
    cluster.loseNode(1);
    cluster.wait(5 * minute);
    expect(cluster.running("g")).toBe(3);
  });

  test("two broken gangs do not deadlock", () => {
    const cluster = clusterOf(nodesOf(6, 8));
    cluster.gang("g", "a", [[3, 8]], { retry: true, on: [1, 2, 3] });
    cluster.gang("h", "a", [[3, 8]], { retry: true, on: [4, 5, 6] });
    cluster.wait(hour);
    for (const node of [1, 6]) cluster.loseNode(node);
    cluster.wait(72 * hour);
    expect([cluster.running("g"), cluster.running("h")]).toEqual([3, 0]);
  });

  test("one gang's minimum comes before another's surplus", () => {
    const cluster = clusterOf(nodesOf(1, 2));
    cluster.gang("elastic", "a", [[2, 1]], { extra: 3 });
    cluster.wait(minute);
    cluster.gang("g", "a", [[2, 1]]);
    cluster.addNodes(nodesOf(1, 2));
    expectStart(cluster, "g", minute);
  });

  test.each([
    [undefined, 5 * minute],
    [{ gracePeriodMs: hour }, hour],
  ])("with %j it is released after %i ms", (spec, graceMs) => {
    const cluster = clusterOf(nodesOf(3, 4));
    cluster.gang("g", "a", [[3, 4]], { spec, retry: true });
    cluster.loseNode(1);
    cluster.wait(graceMs - 1);
    expect(cluster.running("g")).toBe(2);
    cluster.wait(1);
    expect(cluster.evictions.map(({ preemption }) => preemption.rule)).toEqual([
      "degraded-gang",
      "degraded-gang",
    ]);
    cluster.wait(hour);
    expect(cluster.running("g")).toBe(0);
    cluster.addNodes(nodesOf(1, 4));
    expect(cluster.running("g")).toBe(3);
  });

  test("with member disruption it survives a loss", () => {
    const cluster = clusterOf(nodesOf(3, 4));
    cluster.gang("g", "a", [[3, 4]], { app: { gangSchedulingStyle: "Soft" } });
    cluster.loseNode(1);
    cluster.wait(day);
    expect(cluster.running("g")).toBe(2);
  });

  test("replacements are placed together or not at all", () => {
    const cluster = clusterOf(nodesOf(3, 4));
    cluster.gang("g", "a", [[3, 4]], { retry: true });
    cluster.loseNode(1);
    cluster.loseNode(2);
    cluster.wait(minute);
    cluster.addNodes(nodesOf(1, 4));
    expect(cluster.running("g")).toBe(1);
    cluster.addNodes(nodesOf(1, 4));
    expect(cluster.running("g")).toBe(3);
  });

  test.each([
    [true, 2],
    [false, 0],
  ])("after a release with succeeded: %s and a node loss, %i run", (succeeded, count) => {
    const cluster = clusterOf(nodesOf(3, 4));
    cluster.gang("g", "a", [[3, 4]], { retry: true, on: [1, 2, 3] });
    const { live } = cluster.jobs.get("g");
    const [allocationKey] = [...live].find(([, node]) => node === "n1");
    live.delete(allocationKey);
    cluster.send([
      {
        kind: "releaseAllocation",
        applicationID: "g",
        allocationKey,
        terminationType: "STOPPED_BY_RM",
        succeeded,
      },
    ]);
    cluster.loseNode(2);
    cluster.wait(hour);
    expect(cluster.running("g")).toBe(count);
  });
});

test.each([
  [3, 2],
  [2, 0],
])("on %i nodes, a Hard gang whose member outgrows its placeholder runs %i", (nodes, count) => {
  const cluster = new Cluster([...nodesOf(2, 4), ...nodesOf(nodes - 2, 8)], undefined, {
    placeholders: true,
  });
  cluster.together(() => {
    cluster.gang("g", "a", [[2, 4]]);
    cluster.jobs.get("g").members[1].size = { gpu: 8 };
  });
  cluster.wait(day);
  expect(cluster.running("g")).toBe(count);
});

describe("B-01, B-02 a declared gang", () => {
  const ofThree = { spec: { taskGroups: [{ name: "g0", minMember: 3 }] } };

  test.each(["batch", "classic", "modern"])(
    "is held in %s until its minimum is asked for and fits",
    (profile) => {
      const cluster = new Cluster(nodesOf(2, 8), undefined, { profile });
      cluster.gang("g", "a", [[2, 8]], ofThree);
      cluster.wait(hour);
      expect(cluster.running("g")).toBe(0);
      const job = cluster.jobs.get("g");
      cluster.send([cluster.ask(job, job.members[0])]);
      cluster.wait(hour);
      expect(cluster.running("g")).toBe(0);
      cluster.addNodes(nodesOf(1, 8));
      expect(cluster.running("g")).toBe(3);
      expect(cluster.faults).toEqual([]);
    },
  );

  test("counts a placeholder towards its minimum, and is released if it times out", () => {
    const cluster = new Cluster(nodesOf(3, 8));
    cluster.gang("g", "a", [[2, 8]], ofThree);
    const job = cluster.jobs.get("g");
    cluster.send([cluster.ask(job, job.members[0], true)]);
    expect(cluster.running("g")).toBe(2);
    cluster.wait(hour);
    expect(cluster.running("g")).toBe(0);
  });

  test("is not degraded by recovery alone", () => {
    const cluster = new Cluster(nodesOf(2, 8));
    cluster.gang("g", "a", [[2, 8]], { ...ofThree, on: [1, 2] });
    cluster.wait(day);
    expect(cluster.running("g")).toBe(2);
  });

  test.each([
    [undefined, 0, false],
    ["Soft", 2, true],
  ])(
    "with the style %s runs %i members after its start deadline",
    (gangSchedulingStyle, count, isActive) => {
      const cluster = new Cluster(nodesOf(2, 8));
      cluster.gang("g", "a", [[3, 8]], {
        app: { gangSchedulingStyle, startDeadlineMilliSeconds: hour },
      });
      cluster.wait(hour);
      expect([cluster.running("g"), cluster.partition.applications.has("g")]).toEqual([
        count,
        isActive,
      ]);
      expect(cluster.faults).toEqual([]);
    },
  );

  test.each([
    [{ limit: -1 }, /^INVALID_RUN_TIME_LIMIT.*runTimeLimitMs/],
    [{ limit: 1.5 }, /^INVALID_RUN_TIME_LIMIT/],
    [{ app: { sortKey: Number.NaN } }, /^INVALID_SORT_KEY/],
    [{ app: { submittedAt: 0.5 } }, /^INVALID_SUBMISSION_TIME/],
    [{ spec: { taskGroups: [] } }, /^INVALID_GANG.*taskGroups/],
    [{ spec: { taskGroups: [{ name: "x", minMember: -1 }] } }, /^INVALID_GANG.*minMember/],
    [{ spec: { taskGroups: [{ name: "x", minMember: 1, parent: "x" }] } }, /^INVALID_GANG.*parent/],
    [{ spec: { disruption: "pod" } }, /^INVALID_GANG.*disruption/],
    [
      { spec: { topology: { segment: { size: 3, required: "rack" } } } },
      /^INVALID_TOPOLOGY.*segment.size/,
    ],
    [
      { spec: { topology: { required: "rack", preferred: "block" } } },
      /^INVALID_TOPOLOGY.*preferred/,
    ],
    [{ ask: { rank: -1 } }, /^INVALID_ASK.*rank/],
  ])("is rejected with %j", (options, reason) => {
    const cluster = new Cluster(nodesOf(1, 8), undefined, {
      partition: { topologyLevels: ["block", "rack"] },
    });
    expect(() => cluster.gang("g", "a", [[4, 1]], options)).toThrow(reason);
  });
});
