import { describe, expect, onTestFinished, test } from "vitest";
import { jobRequests, machineRequest } from "../../src/host/index.js";
import {
  advance,
  createState,
  entitlement,
  explain,
  outstanding,
  renderExplanation,
} from "../../src/index.js";
import { restore, snapshot } from "../../src/protocol/index.js";
import { slow } from "../support/tiers.js";
import { Cluster, day, hour, minute, nodesOf, range, second } from "./support/cluster.js";

const partition = {
  flavorResources: ["gpu"],
  flavors: ["fast", "slow"].map((name) => ({ name, nodeLabels: { model: name } })),
};
const only = (...flavors) => ({ ask: { flavors } });
const lasting = (limit) => ({ limit, runs: limit });

class Mixed extends Cluster {
  constructor(queues = { a: {} }, { fast = 1, slow = 1, ...options } = {}) {
    const nodes = [...nodesOf(fast, 8, { model: "fast" }), ...nodesOf(slow, 8, { model: "slow" })];
    super(nodes, queues, { partition, ...options });
    onTestFinished(() => expect(this.faults).toEqual([]));
  }
  models = (id) => this.labelsOf(id, "model");
  standing = (queue = "a") => entitlement(this.state, { queuePath: `root.${queue}`, user: "ada" });
  explain = (applicationID) => explain(this.state, { applicationID }, this.host);
  restart() {
    this.state = restore(snapshot(this.state)).state;
  }
  /** Borrowers of queue b fill one node of each of these flavors. */
  fill(...flavors) {
    for (const flavor of flavors) this.tasks(flavor, "b", 1, 8, only(flavor));
    return this;
  }
}
const owning = (guaranteed, options?) => new Mixed({ a: { guaranteed }, b: {} }, options);

test.each([1, 2])("an explanation keeps to the ask's flavor, beside %i other nodes", (fast) => {
  const cluster = new Mixed({ a: {}, b: {} }, { fast }).fill("fast", "slow");
  cluster.tasks("x", "a", 1, 8, only("slow"));
  const explanation = cluster.explain("x");
  expect(explanation.holders).toMatchObject([{ applicationID: "slow" }]);
  expect(renderExplanation(explanation)).toContain("add 1 node with 8 gpu labelled model=slow");
});

describe("K-01 to K-03 quotas", () => {
  const limit = (maxResources) => ({ limits: [{ users: ["ada"], maxResources }] });
  test.each([
    [{ max: { "gpu@fast": 4 } }, ["fast", "slow", "slow"]],
    [limit({ "gpu@fast": 4 }), ["fast", "slow", "slow"]],
    [{ max: { "gpu@fast": 4, gpu: 8 } }, ["fast", "slow"]],
    [{ max: { "gpu@fast": 0 } }, ["slow", "slow"]],
    [limit({ "gpu@fast": 0 }), ["slow", "slow"]],
  ])("under %j, three tasks run on %j", (a, models) => {
    const cluster = new Mixed({ a });
    cluster.tasks("x", "a", 3, 4);
    expect(cluster.models("x")).toEqual(models);
  });

  test("an allocation names its flavor, and its resources stay as requested", () => {
    const cluster = new Mixed(undefined, { fast: 0, slow: 0 });
    cluster.addNodes(nodesOf(1, { gpu: 8, vcore: 8000 }));
    const started = [];
    cluster.observe = (_, { response }) => started.push(...response.newAllocations);
    cluster.gang("x", "a", [
      [1, 8],
      [1, { vcore: 1000 }],
    ]);
    expect(started.map(({ flavor, resourcePerAlloc }) => [flavor, resourcePerAlloc])).toEqual([
      ["other", { gpu: 8 }],
      [undefined, { vcore: 1000 }],
    ]);
  });

  test.each([
    [
      "relabelling",
      () => ({ kind: "node", action: "UPDATE", nodeID: "n1", attributes: { model: "old" } }),
    ],
    [
      "a reload",
      ({ partitions: [old] }) => ({
        kind: "configure",
        config: {
          partitions: [{ ...old, flavors: [{ name: "fast", nodeLabels: { new: "yes" } }] }],
        },
      }),
    ],
  ])("%s moves the charge of a recovered member", (_, change) => {
    const cluster = new Mixed({ a: { max: { "gpu@fast": 8 } } });
    cluster.addNodes(nodesOf(1, 8, { model: "fast", new: "yes" }));
    cluster.tasks("x", "a", 1, 8, { on: [1] });
    cluster.tasks("y", "a", 1, 8, only("fast"));
    expect(cluster.standing().headroom["gpu@fast"]).toBe(0);
    expect(cluster.running("y")).toBe(0);
    cluster.send([change(cluster.config)]);
    expect(cluster.standing().allocated).toEqual({ gpu: 16, "gpu@fast": 8, "gpu@other": 8 });
  });

  test("a lowered maximum of a flavor preempts only there", () => {
    const preemption = { enabled: true, quotaEnabled: true };
    const cluster = new Mixed(
      { b: { properties: { "quota.preemption.delay": "1m" } } },
      { partition: { ...partition, preemption } },
    );
    cluster.fill("fast", "slow").config.partitions[0].root.queues[0].max = { "gpu@fast": 0 };
    cluster.send([{ kind: "configure", config: cluster.config }]);
    cluster.wait(hour);
    expect(cluster.evicted).toEqual(["fast"]);
  });

  test.each([
    ["batch", [{ guaranteed: { "gpu@fast": 8 } }, { guaranteed: { gpu: 8 } }], /plain gpu/],
    ["batch", [{ max: { "gpu@quick": 8 } }], /gpu@quick/],
    ["modern", [], /batch profile/],
  ])("%s rejects %j", (profile, settings, text) => {
    const root = { name: "root", queues: settings.map((each, i) => ({ name: `q${i}`, ...each })) };
    const create = () =>
      createState({ profile, config: { partitions: [{ name: "default", root, ...partition }] } });
    expect(create).toThrow(/^CFG_FLAVOR/);
    expect(create).toThrow(text);
  });

  test.each([{ flavors: ["quick"] }, { flavors: "fast" }, { resourceAsk: { "gpu@fast": 1 } }])(
    "an ask with %j is rejected",
    (fields) => {
      const cluster = new Mixed();
      cluster.tasks("x", "a", 1, 1);
      const ask = {
        kind: "ask",
        applicationID: "x",
        allocationKey: "k",
        resourceAsk: { gpu: 1 },
        ...fields,
      };
      expect(
        advance(cluster.state, { requests: [ask] }, 0).response.rejectedAllocations,
      ).toMatchObject([{ code: "INVALID_ASK" }]);
    },
  );
});

describe("K-04 gangs", () => {
  test.each([false, true])("take one flavor (placeholders: %s)", (placeholders) => {
    const cluster = new Mixed(undefined, { slow: 2, placeholders });
    cluster.gang("x", "a", [[2, 8]], { extra: 1 });
    expect(cluster.models("x")).toEqual(["slow", "slow"]);
  });

  test("under the gate quota, the first placeholder takes a flavor with quota for all", () => {
    const cluster = new Mixed(
      { a: { max: { "gpu@fast": 4 } } },
      { placeholders: true, choices: { startGate: "quota" } },
    );
    cluster.gang("x", "a", [[2, 4]]);
    expect(cluster.models("x")).toEqual(["slow", "slow"]);
  });

  test("a member that lists exactly one is exempt", () => {
    const cluster = new Mixed(undefined, { slow: 2 });
    cluster.together(() => {
      cluster.gang("x", "a", [
        [2, 8],
        [1, 8],
      ]);
      cluster.collected.at(-1).flavors = ["fast"];
    });
    expect(cluster.models("x")).toEqual(["slow", "slow", "fast"]);
  });

  test.each([
    [8, 16],
    [1, 16],
    [{ vcore: 1000 }, 16],
  ])("a leader of %j holds its %i GPUs in one flavor", (size, gpu) => {
    const cluster = new Mixed(undefined, { slow: 2 });
    cluster.addNodes(nodesOf(1, { vcore: 1000 }));
    cluster.gang("x", "a", [[1, size]], { spec: { minResources: { gpu } } });
    cluster.tasks("others", "a", 24, 1);
    expect(cluster.models("others")).toEqual(Array(8).fill("fast"));
  });

  test("a replacement keeps the flavor and the quota of a lost node", () => {
    const cluster = new Mixed({ a: { max: { "gpu@fast": 8 } } });
    cluster.gang("x", "a", [[1, 8]]);
    const replace = cluster.fail("x");
    cluster.loseNode(1);
    cluster.restart();
    cluster.addNodes(nodesOf(1, 8, { model: "fast" }));
    cluster.tasks("y", "a", 1, 8, only("fast"));
    replace({ flavors: ["slow", "fast"] });
    expect([cluster.models("x"), cluster.models("y")]).toEqual([["fast"], []]);
  });
});

describe("K-05 the choice", () => {
  test.each([
    [{ "gpu@slow": 8 }, [], {}],
    [{ "gpu@fast": 8 }, ["fast"], {}],
    [{}, [], only("slow", "fast")],
  ])("guaranteed %j, with %j full and %j, a task starts on slow", (guaranteed, full, options) => {
    const cluster = owning(guaranteed).fill(...full);
    cluster.tasks("x", "a", 1, 8, options);
    cluster.wait(hour);
    expect([cluster.models("x"), cluster.evicted]).toEqual([["slow"], []]);
  });

  test("on a full cluster it reclaims its own flavor after 30 s", () => {
    const cluster = owning({ "gpu@slow": 8 }).fill("slow", "fast");
    cluster.tasks("x", "a", 1, 8);
    cluster.wait(30 * second);
    cluster.restart();
    expect(cluster.evicted).toEqual(["slow"]);
    cluster.wait(minute);
    expect(cluster.models("x")).toEqual(["slow"]);
  });

  test("a guarantee of one flavor does not shield work on another", () => {
    const cluster = new Mixed({
      a: { guaranteed: { "gpu@fast": 8 } },
      b: { guaranteed: { "gpu@slow": 8 } },
    });
    cluster.tasks("guest", "b", 1, 8, { on: [1], retry: true });
    cluster.tasks("x", "a", 1, 8, only("fast"));
    cluster.wait(minute);
    expect([cluster.models("x"), cluster.models("guest")]).toEqual([["fast"], ["slow"]]);
  });
});

describe("K-06 a blocked job", () => {
  function blocked() {
    const cluster = new Mixed();
    cluster.tasks("fast", "a", 1, 8, lasting(3 * hour));
    cluster.tasks("slow", "a", 1, 8, lasting(2 * hour));
    cluster.tasks("x", "a", 1, 8);
    cluster.restart();
    return cluster;
  }

  test("reserves the flavor that ends first", () => {
    const cluster = blocked();
    expect(cluster.reservationOf("x")).toMatchObject({ flavor: "slow", startAt: 2 * hour });
    expect(cluster.explain("x").obstacle.reservation.waitsFor).toMatchObject([
      { applicationID: "slow" },
    ]);
    cluster.wait(day);
    expect([cluster.models("x"), cluster.waitOf("x")]).toEqual([["slow"], 2 * hour]);
  });

  test("starts in another that is free earlier", () => {
    const cluster = blocked();
    cluster.end("fast");
    expect(cluster.models("x")).toEqual(["fast"]);
  });
});

test.each([{}, { "fairshare.weight": "1" }])(
  "K-07 all of a rare model is a small share (%j)",
  (properties) => {
    const cluster = new Mixed({ a: { properties }, b: { properties } }, { slow: 9 });
    cluster.tasks("rare", "a", 1, 8, only("fast"));
    cluster.tasks("common", "b", 2, 8, only("slow"));
    expect(cluster.standing("b").share - cluster.standing("a").share).toBeCloseTo(0.1);
  },
);

describe("K-08 queries", () => {
  function waiting() {
    const cluster = new Mixed({ a: { max: { "gpu@fast": 4 } }, b: {} }).fill("slow");
    cluster.tasks("x", "a", 1, 8);
    return cluster;
  }

  test("the reason is that of the first feasible flavor, and lists all with nodes", () => {
    const explanation = waiting().explain("x");
    const full = { kind: "account-full", resource: "gpu@slow", used: 8 };
    expect(explanation.obstacle).toMatchObject({
      ...full,
      flavors: [
        { flavor: "fast", obstacle: { kind: "never", because: { resource: "gpu@fast" } } },
        { flavor: "slow", obstacle: full },
      ],
    });
    expect(explanation.remedies).toMatchObject([
      { isEnough: true, changes: [{ kind: "add-nodes", attributes: { model: "slow" } }] },
      { isEnough: true, changes: [{ applicationID: "slow" }] },
    ]);
    expect(renderExplanation(explanation)).toMatch(/in flavor fast, .*; in flavor slow, /);
  });

  test("outstanding asks for a model of which the queue has quota", () => {
    const shapes = ["fast", "slow"].map((name) => ({
      name,
      resources: { gpu: 8 },
      attributes: { model: name },
    }));
    expect(outstanding(waiting().state, shapes).nodes).toMatchObject([{ shape: "slow", count: 1 }]);
  });
});

test(
  "the owners of two flavors do not displace each other's reservations without end",
  slow,
  () => {
    const queues = [
      { name: "a", guaranteed: { "gpu@fast": 128 } },
      { name: "b", guaranteed: { "gpu@slow": 128 }, max: { "gpu@fast": 256 } },
      { name: "d" },
    ];
    const config = {
      partitions: [
        { name: "default", ...partition, root: { name: "root", submitAcl: "*", queues } },
      ],
    };
    const nodes = range(24).map((i) =>
      machineRequest({
        name: `n${i}`,
        capacity: { gpu: 8 },
        labels: { model: i % 2 ? "fast" : "slow" },
      }),
    );
    // The queue, members, GPUs of each, and limit in hours.
    const jobs = [
      ["b", 4, 4, 1],
      ["b", 3, 8, 5],
      ["d", 1, 2, 5],
      ["a", 2, 8, 5],
      ["a", 3, 2, 2],
      ["a", 2, 8, 5],
      ["b", 2, 8, 5],
      ["a", 2, 2, 40],
      ["a", 4, 4, 9],
      ["a", 4, 8],
      ["a", 4, 2, 1],
      ["a", 4, 2, 2],
      ["b", 2, 8],
      ["b", 3, 8, 2],
      ["b", 2, 2, 40],
    ].flatMap(([queue, members, gpu, limit], i) =>
      jobRequests({
        id: `j${i}`,
        queue: `root.${queue}`,
        members,
        each: { gpu },
        runTimeLimit: limit && limit * hour,
      }),
    );
    const windows = [{ startAt: 4 * hour, endAt: 6 * hour, evict: true }];
    const requests = range(16).map((i) => ({
      kind: "node",
      action: "UPDATE",
      nodeID: `n${i}`,
      windows,
    }));
    let questions = 0;
    const conditionsOf = () => void expect(++questions).toBeLessThan(20_000);
    const full = advance(
      createState({ config, profile: "batch" }),
      { requests: [...nodes, ...jobs] },
      0,
    );
    const { state } = advance(full.state, { requests }, second, { conditionsOf });
    const { reservations } = state.partitions[0];
    expect(reservations.length).toBeGreaterThan(1);
    expect(advance(state, {}, second).state.partitions[0].reservations).toEqual(reservations);
  },
);

test("a queue that waits for a flavor without nodes takes no fair share from the others", () => {
  const equal = { properties: { "fairshare.weight": "1" } };
  const cluster = new Mixed({ a: equal, b: equal, c: equal }, { fast: 0, slow: 6 });
  cluster.tasks("a", "a", 6, 8, only("fast"));
  cluster.together(() => {
    for (const queue of "bc") cluster.tasks(queue, queue, 6, 8, only("slow"));
  });
  expect(cluster.standing("b").fairShare.resources.gpu).toBe(24);
});
