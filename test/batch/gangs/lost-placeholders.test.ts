import { describe, expect, test } from "vitest";
import { applyRecorded } from "../../../src/core/apply-recorded.js";
import { restore, snapshot } from "../../../src/protocol/index.js";
import { Cluster, hour, minute, nodesOf, range } from "../support/cluster.js";

/** Sends the requests of the application "job" as given, and never asks again by itself. */
class Script extends Cluster {
  observe = (_, { response }) => {
    expect(this.faults).toEqual([]);
    this.hasFailed ||= response.updatedApplications.some(({ state }) => state === "Failing");
  };

  constructor(nodes, fields) {
    super(nodesOf(nodes, 8), { a: {}, b: {} });
    this.request("addApplication", { queueName: "root.a", ugi: { user: "ada" }, ...fields });
  }

  request(kind, fields) {
    this.send([{ kind, applicationID: "job", ...fields }]);
  }

  askFor(allocationKey, fields = {}) {
    this.request("ask", { allocationKey, taskGroupName: "w", resourceAsk: { gpu: 8 }, ...fields });
  }

  askForPlaceholders(prefix, count) {
    for (const i of range(count)) this.askFor(`${prefix}${i}`, { placeholder: true });
  }

  lose(allocationKey, replacementExpected = true) {
    const terminationType = "STOPPED_BY_RM";
    this.request("releaseAllocation", { allocationKey, terminationType, replacementExpected });
  }

  get members() {
    const allocations = this.partition.applications.get("job")?.allocations.rows() ?? [];
    return [...allocations].flatMap(({ key, shape }) => (shape.placeholder ? [] : key)).sort();
  }

  placed(effect) {
    return effect.applicationID === "job" ? [] : super.placed(effect);
  }

  released({ applicationID, allocationKey, terminationType }) {
    if (terminationType === "STOPPED_BY_RM") return [];
    return [{ kind: "releaseAllocation", applicationID, allocationKey, terminationType }];
  }
}

const declared = (minMember, fields = {}) => ({
  gang: { taskGroups: [{ name: "w", minMember }], ...fields },
});

describe.each([
  ["an undeclared gang", {}],
  ["a declared gang", declared(3)],
])("%s of three placeholders", (_, declaration) => {
  function start(gangSchedulingStyle) {
    const script = new Script(3, {
      placeholderAsk: { gpu: 24 },
      gangSchedulingStyle,
      ...declaration,
    });
    script.askForPlaceholders("p", 3);
    return script;
  }

  test.each([
    [10, 3, 0],
    [16, 1, 2],
  ])("loses one: after %i minutes, it has %i nodes", (minutes, own, lent) => {
    const script = start("Soft");
    script.tasks("backlog", "b", 5, 8);
    script.askFor("driver");
    script.lose("p2");
    script.wait(minutes * minute);
    for (const key of ["w1", "w2"]) script.askFor(key);
    expect([script.members.length, script.running("backlog")]).toEqual([own, lent]);
  });

  test("gives up the held place on request", () => {
    const script = start("Hard");
    script.tasks("backlog", "b", 5, 8);
    script.lose("p2");
    script.lose("p2", false);
    expect(script.running("backlog")).toBe(1);
  });

  test("L-13 loses one, runs whole, and may then take its time to restart", () => {
    const script = start("Hard");
    script.lose("p2");
    for (const i of range(3)) script.askFor(`w${i}`);
    script.wait(hour);
    for (const i of range(3)) script.lose(`w${i}`);
    for (const i of range(3)) {
      script.askFor(`again${i}`);
      script.wait(25 * minute);
    }
    expect(script.members).toHaveLength(3);
  });

  test.each([[[]], [["driver"]]])("L-13 replaces a withdrawn placeholder ask: %j", (keys) => {
    const script = new Script(0, { placeholderAsk: { gpu: 24 }, ...declaration });
    script.askForPlaceholders("p", 3);
    for (const key of keys) script.askFor(key, { originator: true });
    for (const allocationKey of ["p0", "p1"])
      script.request("releaseAsk", { allocationKey, terminationType: "STOPPED_BY_RM" });
    script.wait((keys.length > 0 ? 10 : 30) * minute);
    script.askForPlaceholders("q", 2);
    script.addNodes(nodesOf(3, 8));
    expect(script.partition.applications.get("job").allocations.size).toBe(3);
  });

  function loseAll(style, driver = {}) {
    const script = start(style);
    for (const i of range(3)) script.loseNode(i + 1);
    script.askFor("driver", { originator: true, ...driver });
    script.addNodes(nodesOf(3, 8));
    script.wait(14 * minute);
    expect([script.members, script.hasFailed]).toEqual([[], false]);
    return script;
  }

  test.each([
    ["Soft", "w", ["driver"], false],
    ["Soft", undefined, ["driver"], false],
    ["Hard", "w", [], true],
    ["Hard", undefined, [], true],
  ])("L-13 loses all, and times out: %s, driver in %s", (style, taskGroupName, ...outcome) => {
    const script = loseAll(style, { taskGroupName });
    script.wait(minute);
    expect([script.members, script.hasFailed]).toEqual(outcome);
  });

  test.each([
    ["Soft", ["driver"], false],
    // Without a declaration, the minimum ends with the placeholders.
    declaration.gang ? ["Hard", [], true] : ["Hard", ["driver"], false],
  ])("L-13 loses one, and the others time out before its driver asks: %s", (style, ...outcome) => {
    const script = start(style);
    script.lose("p2", false);
    script.wait(15 * minute);
    script.askFor("driver", { originator: true });
    script.wait(15 * minute);
    expect([script.members, script.hasFailed]).toEqual(outcome);
  });

  test.each([
    [3, ["driver"], false],
    [1, [], true],
  ])("L-13 loses all, and asks for %i again", (count, ...outcome) => {
    const script = loseAll("Hard");
    script.askForPlaceholders("q", count);
    script.wait(15 * minute);
    expect([script.members, script.hasFailed]).toEqual(outcome);
  });

  test("L-13 has no timeout once it is complete, and waits for nodes", () => {
    const script = loseAll("Hard");
    script.tasks("backlog", "b", 3, 8, { runs: hour });
    for (const key of ["w1", "w2"]) script.askFor(key);
    script.wait(2 * hour);
    expect(script.members).toEqual(["driver", "w1", "w2"]);
  });

  test("L-13 gets its timeout from a snapshot that has none, as those of 0.11.0", () => {
    const script = loseAll("Soft");
    const { state, partition } = script;
    const partitions = [{ ...partition, timers: partition.timers.delete("asks job") }];
    script.state = restore(snapshot({ ...state, partitions })).state;
    script.send([]);
    script.wait(15 * minute);
    expect(script.members).toEqual(["driver"]);
  });

  test("L-13 does not fail in the replay of a call in which it did not", () => {
    const { state } = applyRecorded(loseAll("Hard").state, { at: hour, effects: [] });
    expect(state.partitions[0].applications.get("job").asks.size).toBe(1);
  });
});

test.each([
  ["member", 1],
  ["member", 2],
  ["gang", 1],
])(
  "a recovered start leaves the placeholders to later members: %s, %i first",
  (disruption, first) => {
    const gang = declared(first + 2, { disruption });
    const script = new Script(first + 2, { placeholderAsk: { gpu: 16 }, ...gang });
    script.together(() => {
      const placeholder = { taskGroupName: "w", placeholder: true, resourcePerAlloc: { gpu: 8 } };
      for (const nodeID of ["n1", "n2"])
        script.request("allocation", { allocationKey: `on-${nodeID}`, nodeID, ...placeholder });
      for (const i of range(first)) script.askFor(`first${i}`);
    });
    script.tasks("backlog", "b", 5, 8);
    script.wait(2 * minute);
    for (const key of ["w1", "w2"]) script.askFor(key);
    expect([script.members.length, script.running("backlog")]).toEqual([first + 2, 0]);
  },
);

test.each([false, true])(
  "a gang with minResources replaces its first member (driver: %s)",
  (originator) => {
    const script = new Script(4, declared(1, { minResources: { gpu: 24 }, disruption: "member" }));
    script.askFor("first", { originator });
    script.tasks("other", "b", 1, 8, { runs: 33 * minute });
    script.wait(minute);
    for (const key of ["w1", "w2"]) script.askFor(key);
    script.tasks("backlog", "b", 5, 8);
    script.wait(30 * minute);
    script.lose("first");
    script.loseNode(1);
    script.askFor("again", { originator });
    script.wait(3 * minute);
    expect([script.members, script.running("backlog")]).toEqual([["again", "w1", "w2"], 0]);
  },
);
