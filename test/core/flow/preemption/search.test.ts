import { describe, expect, test } from "vitest";
import type { StartOptions } from "../../../../src/core/create-state.js";
import { obstacles } from "../../../../src/query/obstacles.js";
import {
  aConfig,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  anAskRelease,
  aRelease,
} from "../../../../src/testing/index.js";
import { slow } from "../../../support/tiers.js";
import { World } from "../queue/world.js";

const second = 1000;
const taker = { preemptionPolicy: { allowPreemptSelf: true, allowPreemptOther: true } };

/** A node of 4 that queue a fills; b is promised 2 of it, c nothing. */
function full(more: Partial<StartOptions> = {}, patience = "30s"): World {
  const config = aConfig("root.a", `root.b guaranteed v=2 patience=${patience}`, "root.c");
  const apps = ["a", "b", "c"].map((id) => anApplication(id, { queueName: `root.${id}` }));
  const held = ["a1", "a2", "a3", "a4"].map((key) => anAllocation("a", key, "v=1", "n1"));
  const options = { choices: { reservesNodes: false }, ...more };
  return new World(config, "modern", {}, options).at(0, aNode("n1", "v=4"), ...apps, ...held);
}

/** Who was told to go in the last call. */
const gone = ({ response }: World) =>
  response?.releasedAllocations.map(({ allocationKey }) => allocationKey);

const confirm = (key: string) => aRelease("a", key, "PREEMPTED_BY_SCHEDULER");

describe("an ask searches for victims", () => {
  test("C-154 after the preemption delay, which wakeAt reports", () => {
    const world = full().at(1, anAsk("b", "k", "v=1", taker));
    expect(world.response?.wakeAt).toBe(30 * second + 1);
    expect(gone(world.at(30 * second))).toEqual([]);
    expect(gone(world.at(30 * second + 1))).toEqual(["a1"]);
  });

  test("C-154 only one that may, and that a guarantee can cover", () => {
    const world = full().at(1, anAsk("b", "k", "v=1"), anAsk("c", "k", "v=1", taker));
    expect(world.response?.wakeAt).toBeNull();
    expect(gone(world.at(100 * second))).toEqual([]);
  });

  test("Q-72 not if its queue is stopped", () => {
    const world = full().at(1, anAsk("b", "k", "v=1", taker));
    world.setQueue("root.b", "Stopped");
    expect(gone(world.at(31 * second))).toEqual([]);
  });

  test("C-151 not if the partition disables preemption", () => {
    const { partitions } = aConfig("root.a", "root.b guaranteed v=2");
    const off = partitions.map((one) => ({
      ...one,
      preemption: { enabled: false, quotaEnabled: false },
    }));
    const world = full({ config: { partitions: off } }).at(1, anAsk("b", "k", "v=1", taker));
    expect(gone(world.at(100 * second))).toEqual([]);
  });

  test("C-154 again 15 s after a failure, if anything has changed", () => {
    const world = full({}, "1s")
      .at(1, anAsk("b", "k", "v=3", taker))
      .at(2 * second);
    expect(gone(world)).toEqual([]);
    expect(world.response?.wakeAt).toBeNull();
    world.at(5 * second, aNode("n2", "v=1"));
    expect(world.response?.wakeAt).toBe(17 * second);
    world.at(17 * second);
    expect(world.response?.wakeAt).toBeNull();
  });

  test("C-94 C-154 and reports why it failed; a reload may help", () => {
    const world = full({}, "1s")
      .at(1, anAsk("b", "k", "v=3", taker))
      .at(2 * second);
    const why = () => obstacles(world.state).map(({ noVictims }) => noVictims);
    expect(why()).toEqual(["guarantee"]);
    const config = aConfig("root.a", "root.b guaranteed v=3 patience=1s", "root.c");
    world.at(3 * second, { kind: "configure", config });
    expect(gone(world)).toEqual([]);
    expect(gone(world.at(17 * second))).toHaveLength(3);
    expect(why()).toEqual([undefined]);
  });

  test("C-184 C-187 once, unless preemptionAgain is set", slow, () => {
    const stolen = (world: World) =>
      world
        .at(1, anAsk("b", "k", "v=1", taker))
        .at(2 * second)
        .at(3 * second, confirm("a1"), anAllocation("c", "c1", "v=1", "n1"))
        .at(10_000 * second);
    expect(gone(stolen(full({}, "1s")))).toEqual([]);
    const again = full({ timing: { preemptionAgain: 60 * second } }, "1s");
    expect(gone(stolen(again))).toEqual(["c1"]);
  });
});

describe("the result of preemption", () => {
  const taken = () =>
    full({}, "1s")
      .at(1, anAsk("b", "k", "v=1", taker))
      .at(2 * second);

  test("C-187 an ask preempts again if its nominated node is removed", () => {
    const another = [aNode("n2", "v=1"), anAllocation("a", "a5", "v=1", "n2")];
    const world = full().at(1, anAsk("b", "k", "v=1", taker), ...another);
    expect(gone(world.at(31 * second))).toEqual(["a1"]);
    world.at(32 * second, { kind: "node", nodeID: "n1", action: "DECOMISSION" });
    expect(gone(world)).toContain("a5");
  });

  test("C-184 the releases give the cause, and the node is nominated", () => {
    const world = taken().at(3 * second, anAsk("c", "late", "v=1"));
    expect(world.queue("root.a").preempting).toEqual({ v: 1 });
    world.at(4 * second, confirm("a1"));
    expect(world.placed).toEqual(["k"]);
    expect(world.queue("root").preempting).toEqual({});
  });

  test("C-64 C-184 a nomination expires after 120 minutes, even without reservesNodes", () => {
    const world = taken();
    const claim = () => world.app("b").asks.get("k")?.claim;
    expect(claim()?.kind).toBe("preemption");
    expect(world.response?.wakeAt).toBe(7202 * second + 1);
    world.at(7202 * second + 1);
    expect(claim()).toBeNull();
  });

  test("C-186 the release names rule, queue and ask", () => {
    const [release] = taken().response?.releasedAllocations ?? [];
    expect(release).toMatchObject({
      terminationType: "PREEMPTED_BY_SCHEDULER",
      message: "preempting allocations to free up resources to run ask: k",
      preemption: {
        rule: "guarantee",
        queue: "root.b",
        ask: { applicationID: "b", allocationKey: "k" },
      },
    });
  });

  test("C-153 any number of asks search independently", () => {
    const ids = Array.from({ length: 12 }, (_, i) => `x${i}`);
    const world = new World(aConfig("root.a", "root.b guaranteed v=12 patience=1s"), "modern")
      .at(0, anApplication("a", { queueName: "root.a" }))
      .at(0, ...ids.map((id) => aNode(id, "v=1")))
      .at(0, ...ids.map((id) => anApplication(id, { queueName: "root.b" })))
      .at(0, ...ids.map((id) => anAllocation("a", id, "v=1", id)))
      .at(1, ...ids.map((id) => anAsk(id, "k", "v=1", taker)));
    expect(gone(world.at(1001))).toHaveLength(12);
  });

  test("C-164 C-165 reserved and draining nodes are skipped", () => {
    const drain = { kind: "node", nodeID: "n2", action: "DRAIN_NODE" } as const;
    const world = full({}, "1s")
      .at(1, aNode("n2", "v=1"), aNode("n3", "v=1"), anAllocation("a", "a2-1", "v=1", "n2"))
      .at(2, anAllocation("a", "a3-1", "v=1", "n3"), drain)
      .at(3, anAsk("b", "k1", "v=1", taker), anAsk("b", "k2", "v=1", taker));
    expect(gone(world.at(2 * second))).toEqual(["a1", "a3-1"]);
  });

  test("C-185 the preemptor's reservation on another node is freed", () => {
    const config = aConfig("root.a", "root.b guaranteed v=8 patience=9s", "root.c guaranteed v=6");
    const world = new World(config, "modern")
      .at(0, aNode("n1", "v=8"), aNode("n2", "v=8"))
      .at(0, ...["a", "b", "c"].map((id) => anApplication(id, { queueName: `root.${id}` })))
      .at(0, anAllocation("a", "a1", "v=7", "n2"), anAllocation("c", "c1", "v=6", "n1"))
      .at(1, anAsk("b", "k", "v=3", taker))
      .at(5 * second);
    const kept = () => world.app("b").asks.get("k")?.claim;
    expect(kept()).toMatchObject({ kind: "reservation", nodeID: "n1" });
    expect(gone(world.at(10 * second))).toEqual(["a1"]);
    expect(kept()).toMatchObject({ kind: "preemption", nodeID: "n2" });
    expect(world.at(11 * second, anAsk("c", "small", "v=2")).placed).toEqual(["small"]);
  });

  test("C-188 a pending preemptor counts towards its guarantee", () => {
    const world = full({}, "1s").at(
      1,
      ...["k1", "k2", "k3"].map((k) => anAsk("b", k, "v=1", taker)),
    );
    const nodes = ["n2", "n3"].map((id) => aNode(id, "v=1"));
    const held = ["a5", "a6"].map((key, i) => anAllocation("a", key, "v=1", `n${i + 2}`));
    world.at(2, ...nodes, ...held);
    expect(gone(world.at(2 * second))).toHaveLength(2);
  });

  test("G-47 withdrawing a preemptor does not cancel its releases", () => {
    const world = taken().at(3 * second, anAskRelease("b", "k"));
    expect(world.at(4 * second, confirm("a1")).partition.nodes.get("n1")?.allocated).toEqual({
      v: 3,
    });
  });
});

describe("eviction limits", () => {
  const two = ["k1", "k2"].map((key) => anAsk("b", key, "v=1", taker));
  const spread = (evictions: StartOptions["evictions"]) => {
    const world = full({ ...(evictions ? { evictions } : {}) }, "1s");
    const more = ["n2", "n3"].map((id) => aNode(id, "v=1"));
    const held = ["a5", "a6"].map((key, i) => anAllocation("a", key, "v=1", `n${i + 2}`));
    return world.at(1, ...more, ...held, ...two);
  };

  test("C-150 victims beyond perCall are preempted later", () => {
    const world = spread({ perCall: 1 }).at(2 * second);
    expect(gone(world)).toHaveLength(1);
    expect(world.response?.wakeAt).toBe(17 * second);
    expect(gone(world.at(17 * second))).toHaveLength(1);
  });

  test("C-150 so many of one queue a minute", () => {
    const world = spread({ perQueueAndMinute: 1 }).at(2 * second);
    expect(gone(world)).toHaveLength(1);
    expect(gone(world.at(50 * second))).toEqual([]);
    expect(gone(world.at(65 * second))).toHaveLength(1);
  });

  test("C-150 minimumRunMs protects new allocations", () => {
    const world = spread({ minimumRunMs: 20 * second }).at(2 * second);
    expect(gone(world)).toEqual([]);
    expect(gone(world.at(17 * second))).toEqual([]);
    expect(gone(world.at(32 * second))).toHaveLength(2);
  });
});
