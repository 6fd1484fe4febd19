import { describe, expect, onTestFinished, test } from "vitest";
import { advance, explain, renderExplanation } from "../../../src/index.js";
import { restore, snapshot } from "../../../src/protocol/index.js";
import {
  Cluster,
  guaranteed,
  hour,
  minute,
  nodesOf,
  racks,
  range,
  second,
} from "../support/cluster.js";

/** Checks the invariants, and each call against a restored snapshot. */
function clusterOf(nodes, queues = { a: {}, b: {} }, options = {}) {
  const cluster = new Cluster(nodes, queues, options);
  cluster.observe = ([before, ...rest], { response }) => {
    const { state } = restore([[...snapshot(before)].join("")]);
    expect(advance(state, ...rest).response).toEqual(response);
  };
  onTestFinished(() => expect(cluster.faults).toEqual([]));
  return cluster;
}

/** Two trainers of 8 GPUs (g0), a server of 1 (g1), and 4 to 32 workers of 1 (g2). */
function train(cluster, { topology, ...options } = {}) {
  const groups = [
    [2, 8, undefined, topology],
    [1, 1],
    [4, 1],
  ];
  cluster.gang("job", "a", groups, { extra: 28, retry: true, ...options });
  cluster.wait(hour);
  return cluster;
}

const groupOf = ({ jobs }, key) => jobs.get("job").asked.get(key)?.group;
const membersOf = (cluster, group) =>
  [...cluster.jobs.get("job").live].filter(([key]) => groupOf(cluster, key) === group);
const loseNodeOf = (cluster, group) => cluster.loseNode(membersOf(cluster, group)[0][1].slice(1));
const shed = ({ evictions }) => evictions.filter((each) => each.preemption.rule === "own-surplus");

function expectRepaired(cluster, evicted, trainers = 2) {
  const counts = ["g0", "g1"].map((group) => membersOf(cluster, group).length);
  expect(counts).toEqual([trainers, 1]);
  expect(membersOf(cluster, "g2").length).toBeGreaterThanOrEqual(4);
  expect(shed(cluster).map((each) => groupOf(cluster, each.allocationKey))).toEqual(
    Array(evicted).fill("g2"),
  );
  expect(cluster.lost("job")).toBe(evicted);
}

/** Replaces the minimums, and asks for one more trainer. */
function addTrainer(cluster, minimums, more = {}) {
  const taskGroups = minimums.map((minMember, g) => ({ name: `g${g}`, minMember }));
  cluster.send([
    { kind: "updateGang", applicationID: "job", gang: { taskGroups, ...more } },
    cluster.ask(cluster.jobs.get("job"), { size: { gpu: 8 }, group: "g0" }),
  ]);
}

const kinds = [
  ["a unit", {}],
  ["disruption: member", { spec: { disruption: "member" } }],
  ["a tree", { spec: { minGroups: 3 } }],
  ["a tree with disruption: member", { spec: { minGroups: 3, disruption: "member" } }],
  ["a gang that may not preempt others", { policy: { allowPreemptOther: false } }],
];

describe.each(kinds)("B-58 %s takes from its own surplus", (kind, options) => {
  test("the GPU of a crashed server, which a worker has taken", () => {
    const cluster = train(clusterOf(nodesOf(4, 8)), options);
    const job = cluster.jobs.get("job");
    const [[allocationKey]] = membersOf(cluster, "g1");
    job.live.delete(allocationKey);
    const release = { kind: "releaseAllocation", terminationType: "STOPPED_BY_RM" };
    cluster.send([{ ...release, applicationID: "job", allocationKey }]);
    cluster.wait(12 * second);
    cluster.send([cluster.ask(job, job.asked.get(allocationKey))]);
    cluster.wait(hour);
    // The workers of a tree that is a unit do not start while it is below its minimum.
    expectRepaired(cluster, kind === "a tree" ? 0 : 1);
  });

  test("a node for a trainer", () => {
    const cluster = train(clusterOf(nodesOf(5, 8)), options);
    loseNodeOf(cluster, "g0");
    cluster.wait(hour);
    expectRepaired(cluster, 8);
  });

  test("a node for a raised minimum", () => {
    const cluster = train(clusterOf(nodesOf(4, 8)), options);
    addTrainer(cluster, [3, 1, 4], options.spec);
    cluster.wait(hour);
    expectRepaired(cluster, 8, 3);
  });

  test("nothing if a node is free", () => {
    const cluster = train(clusterOf(nodesOf(8, 8)), options);
    loseNodeOf(cluster, "g0");
    cluster.wait(hour);
    expectRepaired(cluster, 0);
  });

  test("nothing if that would not make it whole", () => {
    const cluster = train(clusterOf(nodesOf(3, 8)), options);
    loseNodeOf(cluster, "g0");
    cluster.wait(hour);
    expect(shed(cluster)).toEqual([]);
  });
});

describe("B-58 a gang's own surplus", () => {
  test("gives one GPU to a server whose node is lost", () => {
    const cluster = train(clusterOf(nodesOf(6, 8)));
    loseNodeOf(cluster, "g1");
    cluster.wait(hour);
    expectRepaired(cluster, 1);
  });

  test("makes room in the trainers' rack, although another has a free node", () => {
    const cluster = clusterOf(racks(4, 4), undefined, { partition: { topologyLevels: ["rack"] } });
    train(cluster, { topology: { required: "rack" } });
    loseNodeOf(cluster, "g0");
    cluster.wait(hour);
    const rackOf = ([, node]) => cluster.partition.nodes.get(node).attributes.rack;
    expect(new Set(membersOf(cluster, "g0").map(rackOf)).size).toBe(1);
    expect(cluster.lost("job")).toBeGreaterThan(0);
    expectRepaired(cluster, Math.min(8, cluster.lost("job")));
  });

  test("gives up only the quota that is lacking", () => {
    const cluster = train(clusterOf(nodesOf(9, 8), { a: { max: { gpu: 52 } } }));
    addTrainer(cluster, [3, 1, 4]);
    cluster.wait(hour);
    expectRepaired(cluster, 5, 3);
  });

  test("is found among thousands of other members", () => {
    const cluster = new Cluster(nodesOf(305, 8));
    cluster.tasks("old", "a", 1200, 1);
    cluster.wait(hour);
    train(cluster, { extra: 19 });
    cluster.tasks("young", "a", 1200, 1);
    cluster.wait(minute);
    loseNodeOf(cluster, "g0");
    cluster.wait(hour);
    expectRepaired(cluster, 8);
  });

  test("is used once a neighbour has ended", () => {
    const cluster = clusterOf(nodesOf(4, 8));
    cluster.tasks("neighbour", "b", 2, 2, { on: [3, 4] });
    train(cluster, { spec: { disruption: "member" } });
    loseNodeOf(cluster, "g0");
    cluster.wait(hour);
    expect(cluster.evicted).toEqual([]);
    cluster.end("neighbour");
    cluster.wait(minute);
    expect([membersOf(cluster, "g0").length, shed(cluster).length > 0]).toEqual([2, true]);
  });

  test("is not searched again while nothing changes", () => {
    let calls = 0;
    const predicate = ({ key }) => groupOf(cluster, key) !== "g0" || !isRefusing || `${++calls}`;
    let isRefusing = false;
    const cluster = new Cluster(nodesOf(5, 8), undefined, { host: { predicate } });
    train(cluster, { spec: { disruption: "member" } });
    isRefusing = true;
    loseNodeOf(cluster, "g0");
    cluster.wait(hour);
    const before = calls;
    for (const _ of range(20)) cluster.send([]);
    expect([before > 0, calls]).toEqual([true, before]);
  });

  test("is used if the free node is reserved for a higher priority, which keeps it", () => {
    const cluster = clusterOf(nodesOf(7, 8));
    cluster.tasks("other", "b", 1, 8, { runs: 3 * hour, limit: 3 * hour });
    train(cluster, { extra: 19 });
    cluster.gang("urgent", "b", [[2, 8]], { priority: 9 });
    cluster.wait(hour);
    loseNodeOf(cluster, "g0");
    cluster.wait(2 * hour);
    expectRepaired(cluster, 8);
    expect(cluster.waitOf("urgent")).toBe(2 * hour);
  });

  test.each(kinds.slice(0, 4))(
    "is used after the grace period, if a release takes longer: %s",
    (_, options) => {
      const cluster = clusterOf(nodesOf(6, 8));
      cluster.tasks("other", "b", 1, 8, { on: [6] });
      train(cluster, options);
      const [member] = cluster.jobs.get("other").members;
      const stopping = cluster.ask(cluster.jobs.get("other"), member, false, 6);
      cluster.send([{ ...stopping, allocationKey: "other-0", stopsAt: cluster.now + hour }]);
      loseNodeOf(cluster, "g0");
      cluster.wait(4 * minute);
      expect(cluster.evicted).toEqual([]);
      cluster.wait(10 * minute);
      expectRepaired(cluster, 8);
    },
  );

  test("is not evicted without end if its members hang", () => {
    const cluster = train(clusterOf(nodesOf(6, 8)), { stopsAfter: 5 * hour });
    loseNodeOf(cluster, "g0");
    cluster.wait(hour);
    expect([shed(cluster).length, cluster.running("job")]).toEqual([8, 0]);
  });

  test.each([
    ["neverPreempt", {}, {}, { policy: { neverPreempt: true } }],
    ["its queue's policy", { properties: { "preemption.policy": "disabled" } }, {}, {}],
    ["its partition", {}, { partition: { preemption: { enabled: false } } }, {}],
  ])("is protected by %s", (_, a, start, options) => {
    const cluster = train(clusterOf(nodesOf(5, 8), { a }, start), options);
    loseNodeOf(cluster, "g0");
    cluster.wait(hour);
    expect(shed(cluster)).toEqual([]);
  });

  test("is used when its minimum run time ends", () => {
    const cluster = clusterOf(nodesOf(5, 8), undefined, { evictions: { minimumRunMs: 2 * hour } });
    train(cluster, { spec: { disruption: "member" } });
    loseNodeOf(cluster, "g0");
    cluster.wait(hour - second);
    expect(cluster.evicted).toEqual([]);
    cluster.wait(minute);
    expectRepaired(cluster, 8);
  });

  test("says for whom it makes room", () => {
    const cluster = train(clusterOf(nodesOf(5, 8)), { stopsAfter: minute });
    loseNodeOf(cluster, "g0");
    cluster.wait(10 * second);
    const { message, preemption } = cluster.evictions[0];
    expect(message).toContain("make room for a member that their own gang needs");
    expect(groupOf(cluster, preemption.ask.allocationKey)).toBe("g0");
    expect(renderExplanation(explain(cluster.state, preemption.ask))).toContain(
      "8 surplus members of its own job must terminate first",
    );
  });

  test("is not what a gang is said to wait for", () => {
    const options = { spec: { disruption: "member" }, limit: 9 * hour, extra: 19 };
    const cluster = train(clusterOf(nodesOf(5, 8)), { ...options, policy: { neverPreempt: true } });
    cluster.addNodes(nodesOf(3, 4));
    loseNodeOf(cluster, "g0");
    cluster.wait(hour);
    const allocationKey = [...cluster.jobs.get("job").asked.keys()].findLast(
      (key) => groupOf(cluster, key) === "g0",
    );
    const { obstacle } = explain(cluster.state, { applicationID: "job", allocationKey });
    expect(obstacle.reservation).toEqual({ startAt: null, isFirm: false, waitsFor: [] });
  });
});

describe("B-58 a tree with a total", () => {
  const treeOf = (trainers, minTotalMembers) => ({
    minTotalMembers,
    taskGroups: [
      { name: "all", minMember: 0 },
      ...[trainers, 1, 4].map((minMember, g) => ({ name: `g${g}`, parent: "all", minMember })),
    ],
  });

  test.each([
    [18, 8],
    [19, 0],
  ])("of %i counts the lost member, and loses %i workers", (total, evicted) => {
    const cluster = train(clusterOf(nodesOf(5, 8)), { spec: treeOf(2, total) });
    loseNodeOf(cluster, "g0");
    cluster.wait(hour);
    expect(shed(cluster)).toHaveLength(evicted);
    if (evicted > 0) expectRepaired(cluster, evicted);
  });

  test.each([
    [7, 8],
    [19, 0],
  ])("of %i grows only from its former surplus, and loses %i workers", (total, evicted) => {
    const cluster = train(clusterOf(nodesOf(5, 8)), { spec: treeOf(2, total) });
    addTrainer(cluster, [], treeOf(3, total));
    cluster.wait(hour);
    expectRepaired(cluster, evicted, evicted > 0 ? 3 : 2);
  });
});

describe("B-58 a search that the host has refused is not repeated", () => {
  /** Each gang fills a node. `losses` replace a member of each with a larger one. */
  function refusing(refused, count, gracePeriodOf = () => 5 * minute) {
    const searches = { count: 0 };
    const preemptionPredicate = ({ applicationID }, _node, _victims, last) => {
      searches.count += Number(applicationID === "job0");
      return refused(applicationID) ? null : last;
    };
    const cluster = new Cluster(nodesOf(count, 4), undefined, { host: { preemptionPredicate } });
    const groups = range(2).map(() => [1, 1]);
    const release = { kind: "releaseAllocation", terminationType: "STOPPED_BY_RM" };
    const losses = range(count).flatMap((i) => {
      const applicationID = `job${i}`;
      const spec = { gracePeriodMs: gracePeriodOf(i) };
      cluster.gang(applicationID, "a", groups, { on: [i + 1, i + 1], spec, stopsAfter: hour });
      const job = cluster.jobs.get(applicationID);
      cluster.send(range(2).map(() => cluster.ask(job, job.members[1], false, i + 1)));
      return [
        { ...release, applicationID, allocationKey: `${applicationID}-0` },
        cluster.ask(job, { size: { gpu: 3 }, group: "g0" }),
      ];
    });
    cluster.wait(hour);
    cluster.send(losses);
    return { cluster, searches };
  }

  test("for each other gang that is repaired", () => {
    const [few, many] = [2, 10].map((count) => refusing((id) => id === "job0", count));
    expect(shed(many.cluster)).toHaveLength(18);
    expect(few.searches.count).toBeGreaterThan(0);
    expect(many.searches).toEqual(few.searches);
  });

  test("when the grace period of another gang ends", () => {
    const { cluster, searches } = refusing(
      () => true,
      3,
      (i) => (i === 1 ? second : hour),
    );
    const before = searches.count;
    cluster.wait(2 * second);
    expect([before > 0, searches.count, cluster.lost("job1")]).toEqual([true, before, 3]);
  });
});

describe("B-58 a gang within its guarantee", () => {
  function afterLoss(options, properties = {}) {
    const cluster = clusterOf(nodesOf(6, 8), { a: { ...guaranteed(40), properties }, b: {} });
    cluster.tasks("borrower", "b", 1, 8);
    train(cluster, { extra: 19, ...options });
    loseNodeOf(cluster, "g0");
    cluster.wait(hour);
    return cluster;
  }

  test.each(kinds.slice(0, 4))("reclaims instead: %s", (_, options) => {
    const cluster = afterLoss(options);
    expectRepaired(cluster, 0);
    expect(cluster.evicted).toEqual(["borrower"]);
  });

  test("takes its surplus if the borrower does not stop", () => {
    const cluster = clusterOf(nodesOf(6, 8), { a: guaranteed(40), b: {} });
    cluster.tasks("borrower", "b", 1, 8, { stopsAfter: 5 * hour });
    train(cluster, { extra: 19 });
    loseNodeOf(cluster, "g0");
    cluster.wait(hour);
    expect(cluster.lost("borrower")).toBe(1);
    expectRepaired(cluster, 8);
  });

  test.each([
    ["its preemption delay outlasts its grace period", {}, { "preemption.delay": "10m" }],
    ["it may not preempt", { policy: { allowPreemptOther: false } }],
  ])("takes its surplus if %s", (_, options, properties) => {
    expectRepaired(afterLoss(options, properties), 8);
  });
});

describe("B-58 growth that also lowers a minimum", () => {
  /** The gang needed `former` workers, and now needs four, and a third trainer. */
  function grow(nodes, former, more?) {
    const cluster = clusterOf(nodesOf(nodes, 8));
    const groups = [
      [2, 8],
      [1, 1],
      [former, 1],
    ];
    cluster.gang("job", "a", groups, { extra: 32, retry: true });
    cluster.wait(hour);
    addTrainer(cluster, [3, 1, 4], more);
    cluster.wait(hour);
    return cluster;
  }

  test("takes members that were surplus before", () => expectRepaired(grow(5, 12), 8, 3));

  test("takes none that the former minimum needed, also after a further update", () => {
    const cluster = grow(4, 12);
    const taskGroups = [3, 1, 3].map((minMember, g) => ({ name: `g${g}`, minMember }));
    cluster.send([{ kind: "updateGang", applicationID: "job", gang: { taskGroups } }]);
    cluster.wait(hour);
    expect(cluster.evicted).toEqual([]);
  });

  test("takes them with growsTogether: false, rather than be released", () =>
    expectRepaired(grow(4, 12, { growsTogether: false }), 8, 3));
});

test("B-58 a service repairs itself from its own surplus", () => {
  const cluster = train(clusterOf(nodesOf(6, 8)), { app: { tags: { "ganger/service": "true" } } });
  loseNodeOf(cluster, "g0");
  cluster.wait(hour);
  expectRepaired(cluster, 8);
});
