import { describe, expect, test } from "vitest";
import { tableOf } from "../../src/core/base/table.js";
import type { Request } from "../../src/core/contract/input.js";
import {
  aConfig,
  aForeign,
  aGang,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  aPlaceholder,
  aRelease,
} from "../../src/testing/index.js";
import {
  listApplications,
  listEndedApplications,
  listGroups,
  listNodes,
  listNodeUsage,
  listPartitions,
  listUsers,
  queueTree,
} from "../../src/watch/index.js";
import { World } from "../core/flow/queue/world.js";

const second = 1_000_000_000;
const limits = "limit users=u vcore=6000 limit groups=u memory=50";
const config = aConfig(`root.a max vcore=8000 guaranteed vcore=2000 ${limits}`, "root.b offset=2");

/** A gang of which one of two placeholders was taken over, and an application that waits. */
function played(...more: readonly Request[]): World {
  const attributes = { "si/hostname": "h1", "si/rackname": "r1" };
  const first = [
    aNode("n1", "vcore=10000 memory=100", { attributes }),
    aForeign("f", "vcore=1000", "n1"),
    aGang("g", "vcore=4000"),
    aPlaceholder("g", "ph-1", "vcore=2000", "tg"),
    aPlaceholder("g", "ph-2", "vcore=2000", "tg"),
  ];
  const real = anAsk("g", "r-1", "vcore=2000", { taskGroupName: "tg", priority: 3 });
  const world = new World(config, "modern")
    .at(1000, ...first)
    .at(3000, real)
    .at(4000, aRelease("g", "ph-1", "PLACEHOLDER_REPLACED"))
    .at(5000, anApplication("w"), anAsk("w", "k", "vcore=3000", { priority: 7 }));
  return more.length === 0 ? world : world.at(6000, ...more);
}

const { state } = played();

describe("an application", () => {
  const [gang, waiting] = listApplications(state);

  test("that runs, with its allocations and placeholder counters", () => {
    expect(gang).toEqual({
      applicationID: "g",
      partition: "default",
      queueName: "root.a",
      applicationState: "Running",
      user: "u",
      groups: ["u"],
      submissionTime: second,
      usedResource: { vcore: 2000 },
      placeholderData: [
        { taskGroupName: "tg", count: 2, minResource: { vcore: 2000 }, replaced: 1 },
      ],
      allocations: [
        {
          allocationKey: "ph-2",
          applicationId: "g",
          nodeId: "n1",
          priority: "0",
          resource: { vcore: 2000 },
          placeholder: true,
          taskGroupName: "tg",
          requestTime: second,
          allocationTime: second,
        },
        {
          allocationKey: "r-1",
          applicationId: "g",
          nodeId: "n1",
          priority: "3",
          resource: { vcore: 2000 },
          taskGroupName: "tg",
          placeholderUsed: true,
          requestTime: second,
          allocationTime: 4 * second,
          allocationDelay: 3 * second,
        },
      ],
    });
  });

  test("that waits, with its asks and why", () => {
    expect(waiting).toMatchObject({
      applicationID: "w",
      applicationState: "Accepted",
      pendingResource: { vcore: 3000 },
      maxRequestPriority: 7,
      requests: [
        {
          allocationKey: "k",
          priority: "7",
          allocationLog: [
            { message: "Not enough user quota", lastOccurrence: 5 * second, count: 1 },
          ],
        },
      ],
    });
    expect(waiting).not.toHaveProperty("allocations");
  });

  test("by id, queue and partition", () => {
    const idsOf = (filter: Parameters<typeof listApplications>[1]) =>
      listApplications(state, filter).map(({ applicationID }) => applicationID);
    expect(idsOf({ queuePath: "root.a" })).toEqual(["g", "w"]);
    expect(idsOf({ queuePath: "root.b" })).toEqual([]);
    expect(idsOf({ applicationID: "w", partitionName: "default" })).toEqual(["w"]);
    expect(idsOf({ partitionName: "other" })).toEqual([]);
  });

  test("that ended, or was rejected", () => {
    const ended = played(
      { kind: "removeApplication", applicationID: "w" },
      anApplication("x", { queueName: "root.none" }),
      anApplication("y"),
      anAllocation("y", "k", "vcore=1", "n1"),
      aRelease("y", "k"),
    );
    ended.at(60_000);
    expect(listEndedApplications(ended.state)).toEqual([
      {
        applicationID: "x",
        partition: "default",
        queueName: "root.none",
        applicationState: "Rejected",
        user: "u",
        submissionTime: 6 * second,
        finishedTime: 6 * second,
        rejectedMessage: expect.stringContaining("root.none"),
      },
      expect.objectContaining({
        applicationID: "y",
        applicationState: "Completed",
        finishedTime: 36 * second,
      }),
    ]);
    expect(listPartitions(ended.state)[0]?.applications).toEqual({
      Completed: 1,
      Rejected: 1,
      Running: 1,
      total: 3,
    });
  });
});

test("a node with its allocations and reservations", () => {
  const full = played(
    aNode("n2", "memory=40", { action: "CREATE_DRAIN" }),
    anApplication("m", { queueName: "root.b" }),
    anAsk("m", "big", "vcore=5500"),
  );
  const [drained] = listNodes(full.state).slice(1);
  expect(drained).toMatchObject({ nodeID: "n2", schedulable: false, isReserved: false });
  full.at(20_000);
  const [node] = listNodes(full.state);
  expect(node).toMatchObject({
    nodeID: "n1",
    hostName: "h1",
    rackName: "r1",
    capacity: { vcore: 10_000, memory: 100 },
    allocated: { vcore: 4000 },
    occupied: { vcore: 1000 },
    available: { vcore: 5000, memory: 100 },
    utilized: { vcore: 40 },
    foreignAllocations: [{ allocationKey: "f", nodeId: "n1", resource: { vcore: 1000 } }],
    schedulable: true,
    isReserved: true,
    reservations: ["m|big"],
  });
  expect(node?.allocations?.map(({ allocationKey }) => allocationKey)).toEqual(["ph-2", "r-1"]);
  expect(listApplications(full.state, { applicationID: "m" })[0]).toMatchObject({
    hasReserved: true,
    reservations: ["n1|big"],
  });
});

test("the tree of queues", () => {
  const root = queueTree(state);
  expect(root).toMatchObject({
    queuename: "root",
    status: "Active",
    maxResource: { vcore: 10_000, memory: 100 },
    absUsedCapacity: { vcore: 40 },
    childNames: ["root.a", "root.b"],
    currentPriority: 7,
    runningApps: 1,
  });
  expect(root).not.toHaveProperty("isLeaf");
  expect(root?.children?.[0]).toMatchObject({
    queuename: "root.a",
    parent: "root",
    isLeaf: true,
    isManaged: true,
    maxResource: { vcore: 8000 },
    guaranteedResource: { vcore: 2000 },
    allocatedResource: { vcore: 4000 },
    pendingResource: { vcore: 3000 },
    headroom: { vcore: 4000, memory: 100 },
    absUsedCapacity: { vcore: 50 },
    sortingPolicy: "fifo",
    prioritySorting: true,
    preemptionEnabled: true,
    preemptionDelay: "30000ms",
  });
  expect(root?.children?.[1]).toMatchObject({ queuename: "root.b", priorityOffset: 2 });
  expect(queueTree(state, "other")).toBeUndefined();
});

test("Q-93 an Accepted application with allocations occupies a slot", () => {
  const gang = [aGang("h", "vcore=2000"), aPlaceholder("h", "p", "vcore=1000", "t")];
  const root = queueTree(played(...gang).state);
  expect([root, root?.children?.[0]].map((queue) => queue?.allocatingAcceptedApps)).toEqual([
    ["h"],
    ["h"],
  ]);
});

test("a partition in a few numbers", () => {
  expect(listPartitions(state)).toEqual([
    {
      name: "default",
      state: "Active",
      capacity: {
        capacity: { vcore: 10_000, memory: 100 },
        usedCapacity: { vcore: 4000 },
        utilization: { vcore: 40 },
      },
      nodeSortingPolicy: { type: "fair", resourceWeights: { vcore: 1, memory: 1 } },
      preemptionEnabled: true,
      totalNodes: 1,
      applications: { Accepted: 1, Running: 1, total: 2 },
      totalContainers: 2,
    },
  ]);
});

test("user and group usage and limits", () => {
  const usage = { resourceUsage: { vcore: 4000 }, runningApplications: ["g"] };
  const inQueue = (maxResources: object) => ({
    queuePath: "root",
    ...usage,
    children: [{ queuePath: "root.a", ...usage, maxResources }],
  });
  expect(listUsers(state)).toEqual([
    { userName: "u", groups: { g: "u", w: "u" }, queues: inQueue({ vcore: 6000 }) },
  ]);
  expect(listGroups(state)).toEqual([
    { groupName: "u", applications: ["g", "w"], queues: inQueue({ memory: 50 }) },
  ]);
});

test("user usage visits each application once, not once per queue", () => {
  const queues = Array.from({ length: 20 }, (_, i) => `root.q${i}`);
  const held = queues.flatMap((queueName, i) => [
    anApplication(`x${i}`, { queueName }),
    anAllocation(`x${i}`, "k", "m=1", "n1"),
  ]);
  const { state } = new World(aConfig(...queues)).at(0, aNode("n1", "m=99"), ...held);
  let looks = 0;
  const partitions = state.partitions.map((partition) => {
    const watched = [...partition.applications.entries()].map(([id, app]) => {
      const get = (_: typeof app, name: keyof typeof app) => {
        looks += Number(name === "counted");
        return app[name];
      };
      return [id, new Proxy(app, { get })] as const;
    });
    return { ...partition, applications: tableOf(watched) };
  });
  const [user] = listUsers({ ...state, partitions });
  expect(user?.queues.runningApplications).toHaveLength(20);
  expect(user?.queues.children?.[0]?.runningApplications).toEqual(["x0"]);
  expect(looks).toBe(20);
});

test.each([
  [0, 0],
  [1, 0],
  [100, 0],
  [101, 1],
  [300, 2],
  [700, 6],
  [701, 7],
  [1000, 9],
  [1500, 9],
])("a node that uses %i of 1000 is in tenth %i", (used, tenth) => {
  const held = used === 0 ? [] : [anApplication("x"), anAllocation("x", "k", `m=${used}`, "n1")];
  const world = new World(aConfig()).at(0, aNode("n1", "m=1000"), ...held);
  const [usage, ...others] = listNodeUsage(world.state);
  expect([usage?.type, usage?.utilization.length, others]).toEqual(["m", 10, []]);
  const buckets = usage?.utilization.filter(({ numOfNodes }) => numOfNodes !== undefined);
  const bucketName = `${10 * tenth}-${10 * tenth + 10}%`;
  expect(buckets).toEqual([{ bucketName, numOfNodes: 1, nodeNames: ["n1"] }]);
});
