import { describe, expect, test } from "vitest";
import { podTags } from "../../../src/constraints/index.js";
import { slow } from "../../support/tiers.js";
import { Cluster, dice, hour, minute, nodesOf, range } from "../support/cluster.js";

const gpuNode = { gpu: 8, vcore: 64 };
const on = (...values) => {
  const matchExpressions = [{ key: "pool", operator: "In", values }];
  const required = { nodeSelectorTerms: [{ matchExpressions }] };
  const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: required };
  return podTags({ constraints: { affinity: { nodeAffinity } } });
};
const pools = (sizes) =>
  Object.entries(sizes).flatMap(([pool, [count, size]]) => nodesOf(count, size, { pool }));

const besideCpuJobs = {
  nodes: pools({ a: [3, gpuNode], b: [2, { vcore: 64 }] }),
  long: [{ gpu: 4, vcore: 32 }],
  short: [{ vcore: 64 }],
  idle: [[2, gpuNode]],
};
const twoModels = {
  nodes: pools({ a: [3, 8], b: [2, 8] }),
  long: [4, on("a")],
  short: [8],
  idle: [[2, 8, on("a")]],
};

/** The hours that an idle team's job waits behind a backlog of long jobs and one of short jobs. */
function waitBehind({ nodes, long, short, idle, blocked = 0, ...teams }) {
  const { idleQueue = "idle", longQueue = "busy", shortQueue = "busy" } = teams;
  const { int } = dice(1);
  const userLimit = { limits: [{ users: ["capped"], maxApplications: 1 }] };
  const queues = { idle: blocked ? userLimit : {}, busy: {}, other: {}, ...teams.queues };
  const cluster = new Cluster(nodes, queues, { constraints: true });
  cluster.together(() => {
    for (const i of range(blocked))
      cluster.gang(`own${i}`, "idle", [[1, { vcore: 1 }, on("b")]], { user: "capped" });
    for (const i of range(40))
      cluster.gang(`long${i}`, longQueue, [[1, ...long]], {
        runs: int(120, 360) * minute,
        limit: 6 * hour,
      });
    for (const i of range(80))
      cluster.gang(`short${i}`, shortQueue, [[1, ...short]], {
        runs: int(20, 60) * minute,
        limit: hour,
      });
  });
  cluster.wait(hour);
  cluster.gang("gang", idleQueue, idle, { runs: hour, limit: 2 * hour });
  cluster.wait(13 * hour);
  expect(cluster.faults).toEqual([]);
  return cluster.waitOf("gang") / hour;
}

describe("the next reservation of some nodes goes by queue order", () => {
  test.each([
    ["beside GPU jobs and CPU jobs", besideCpuJobs],
    ["for a single task", { ...besideCpuJobs, idle: [[1, { gpu: 4, vcore: 32 }]] }],
    [
      "for a gang with a launcher",
      {
        ...besideCpuJobs,
        idle: [
          [2, { gpu: 8, vcore: 60 }],
          [1, { vcore: 2 }],
        ],
      },
    ],
    ["beside jobs for one GPU model and jobs for any", twoModels],
    ["if the short jobs are confined to other nodes", { ...twoModels, short: [8, on("b")] }],
    [
      "behind jobs of its own leaf that wait for a user's limit",
      { ...besideCpuJobs, nodes: pools({ a: [3, gpuNode], b: [2, { vcore: 65 }] }), blocked: 8 },
    ],
    [
      "if two teams each accept the pool and another one",
      {
        nodes: pools({ a: [3, 8], b: [1, 8], c: [1, 8] }),
        long: [4, on("a", "c")],
        short: [8, on("a", "b")],
        shortQueue: "other",
        idle: [[3, 8, on("a")]],
      },
    ],
  ])("%s", slow, (_, setup) => {
    // It waits for the present holder of the nodes, and then for the jobs that run there.
    expect(waitBehind(setup)).toBeLessThanOrEqual(12);
  });
});

describe("a holder of an earlier leaf keeps no team from nodes that it has not reserved", () => {
  const departments = {
    queues: { d: { queues: { mid: {}, busy: {} } }, e: { queues: { first: {} } } },
    idleQueue: "d.mid",
    longQueue: "d.busy",
    shortQueue: "e.first",
  };
  const withLauncher = [
    [2, { gpu: 8, vcore: 60 }],
    [1, { vcore: 2 }],
  ];

  test.each([
    ["in another department", { ...besideCpuJobs, ...departments }],
    ["for a gang with a launcher", { ...besideCpuJobs, ...departments, idle: withLauncher }],
  ])("%s", slow, (_, setup) => {
    expect(waitBehind(setup)).toBeLessThanOrEqual(12);
  });

  test.each([
    ["CPU nodes", besideCpuJobs, besideCpuJobs.idle],
    ["CPU nodes, for a single task", besideCpuJobs, [[1, gpuNode]]],
    ["CPU nodes, for a gang with a launcher", besideCpuJobs, withLauncher],
    ["another GPU model", twoModels, twoModels.idle],
  ])("if it has a higher priority, and waits for %s", (_, { nodes, long, short }, idle) => {
    const queues = { idle: {}, busy: {}, first: { priorityOffset: 10 } };
    const cluster = new Cluster(nodes, queues, { constraints: true });
    const reserved = () => cluster.partition.reservations.map((each) => each.applicationID).sort();
    for (const i of range(6)) cluster.gang(`long${i}`, "busy", [[1, ...long]], { limit: 6 * hour });
    for (const i of range(5))
      cluster.gang(`short${i}`, "first", [[1, ...short]], {
        runs: hour + i * minute,
        limit: 2 * hour,
      });
    cluster.wait(minute);
    cluster.gang("later", "busy", [[1, ...long]], { limit: 6 * hour });
    cluster.gang("gang", "idle", idle, { limit: hour });
    cluster.wait(59.5 * minute);
    expect(reserved()).toEqual(["gang", "short3"]);
    cluster.wait(minute);
    expect(reserved()).toEqual(["gang", "short4"]);
  });
});

test("an urgent job takes over its leaf's reservation of one pool, ahead of an idle team", () => {
  const cluster = new Cluster(nodesOf(2, 8), {
    a: { priorityPolicy: "fence" },
    b: {},
  });
  cluster.gang("running", "a", [[2, 8]], { runs: hour, limit: hour });
  cluster.gang("holder", "a", [[2, 8]], { limit: hour });
  cluster.gang("idle", "b", [[2, 8]], { limit: hour });
  cluster.gang("urgent", "a", [[2, 8]], { limit: hour, priority: 1 });
  expect(cluster.partition.reservations.map(({ applicationID }) => applicationID)).toEqual([
    "urgent",
  ]);
});
