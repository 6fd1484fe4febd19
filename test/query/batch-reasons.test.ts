import { describe, expect, test } from "vitest";
import {
  advance,
  estimateStart,
  explain,
  outstanding,
  renderExplanation,
  renderObstacle,
  type SchedulerState,
} from "../../src/index.js";
import { obstacleFor } from "../../src/query/obstacle-for.js";
import { aForeign, aNode, anApplication, anAsk } from "../../src/testing/index.js";
import { listReservations } from "../../src/watch/records/reservations.js";
import { applyRemedy } from "../support/apply-remedy.js";
import { slow } from "../support/tiers.js";
import { allocatedKeys, batch, gang, hour, rack, submit } from "./gang-cluster.js";

const question = { applicationID: "g" };
const inRack = { topology: { required: "rack" } };
const limited = { runTimeLimitMs: hour };
const inB = { queueName: "root.b" };

function why(state: SchedulerState, applicationID = "g"): string | undefined {
  const obstacle = obstacleFor(state, { applicationID });
  return obstacle && renderObstacle(obstacle);
}

function explained(state: SchedulerState, applicationID = "g"): string | undefined {
  const explanation = explain(state, { applicationID });
  return explanation && renderExplanation(explanation);
}

describe("B-24, B-31 reservations", () => {
  const noon = Date.UTC(2026, 2, 1, 12);
  const reserved = submit(
    batch(),
    [rack("r", 8, 8), gang("run", [8], limited), gang("g", [8, 8], limited)],
    noon,
  );

  test("the holder has a start time whose text does not change", () => {
    expect(why(reserved)).toContain(
      'expected by 2026-03-01 13:00:00 UTC, unless work that goes first takes its place, and waits for "run"',
    );
    const later = submit(reserved, [], noon + hour / 2);
    expect(why(later)).toBe(why(reserved));
    expect(explained(later)).toContain("with a start expected within 30m, unless");
  });

  test("the text has no time after an overrun, without limits, and for a quota", () => {
    const unlimited = submit(batch(), [rack("r", 8), gang("run", [8]), gang("g", [8])]);
    const quota = submit(batch("root.a max gpu=8"), [
      rack("r", 16),
      gang("run", [8], limited),
      gang("g", [8]),
    ]);
    for (const state of [
      submit(reserved, [], noon + 2 * hour),
      submit(unlimited, [], hour),
      quota,
    ]) {
      expect(why(state)).toMatch(/it holds a reservation, and waits for "run"$/);
      expect(obstacleFor(state, { applicationID: "g" }).reservation).toMatchObject({
        startAt: expect.any(Number),
        isFirm: false,
      });
    }
  });

  test("the suggested limit is the longest that starts the job", () => {
    const withLimit = (runTimeLimitMs: number) =>
      submit(reserved, [gang("small", [4], { runTimeLimitMs })]);
    expect(explained(withLimit(hour + 1), "small")).toContain(
      "would start now with a run-time limit of at most 1h.",
    );
    expect(allocatedKeys(withLimit(hour), "small")).toHaveLength(1);
  });

  test("a reservation is not the reason of work that would not fit anyway", () => {
    const state = submit(batch("root.a max gpu=16"), [
      rack("r", 8, 4, 4),
      gang("run", [8], limited),
      gang("g", [8, 4, 4]),
      gang("x", [3, 3, 2]),
    ]);
    expect(obstacleFor(state, { applicationID: "x" })).toEqual({
      kind: "gang-does-not-pack",
      members: 3,
    });
  });

  test("the position counts the holder of another queue, and its nodes are reserved", () => {
    const state = submit(reserved, [gang("x", [4], inB), gang("y", [4], { ...inB, sortKey: 1 })]);
    expect(explain(state, { applicationID: "x" })).toMatchObject({
      nodes: { full: 1, kept: 1, suitable: 0 },
      turn: {
        ahead: 2,
        applications: [
          { name: "g", by: "reservation" },
          { name: "y", by: "sort-key" },
        ],
      },
    });
  });

  test("work that is no longer waited for is named", () => {
    const state = submit(
      submit(batch(), [rack("r", 8), gang("service", [1])]),
      [gang("g", [8])],
      48 * hour,
    );
    expect(explained(submit(state, [], 49 * hour))).toContain('no end is expected for "service"');
  });

  test("estimateStart uses declared limits, and the minimum of a gang", () => {
    const state = submit(reserved, [gang("x", [8, 8, 8], { minMember: 2 })]);
    expect(estimateStart(state, { applicationID: "x" })).toMatchObject({
      likely: noon + 2 * hour,
      endless: [],
    });
    expect(estimateStart(state, question, { runtimes: () => 5 * hour })?.likely).toBe(noon + hour);
    expect(estimateStart(state, question, { runtimes: () => 1000 })?.likely).toBe(noon + 1000);
  });

  test("records list the node that a single ask has reserved", () => {
    const state = submit(batch(), [
      rack("r", 8),
      gang("run", [8], limited),
      anApplication("x"),
      anAsk("x", "k", "gpu=8"),
    ]);
    expect(state.partitions.flatMap(listReservations)).toEqual([
      { node: "r-0", applicationID: "x", ask: "k" },
    ]);
  });
});

describe("B-02, B-06, B-11 declared gangs", () => {
  test("an incomplete gang names its missing members", () => {
    const state = submit(batch(), [rack("r", 8), gang("g", [1], { minMember: 3 })]);
    expect(why(state)).toBe(
      'its gang is incomplete: 2 members of task group "w" not yet requested',
    );
  });

  test("a degraded gang says when it is released", () => {
    const state = submit(submit(batch(), [rack("r", 8, 8), gang("g", [8, 8])]), [
      { kind: "node", nodeID: "r-0", action: "DECOMISSION" },
      anAsk("g", "again", "gpu=8", { taskGroupName: "w" }),
    ]);
    expect(why(state)).toContain("is released at t=5m unless repaired");
    expect(advance(state, {}, 300_000).response.releasedAllocations).toHaveLength(1);
  });

  test("foreign allocations are named only if they make a gang infeasible", () => {
    const state = submit(batch(), [
      rack("r", 8, 8),
      aForeign("f", "gpu=1", "r-0"),
      gang("g", [8, 8]),
      gang("x", [9]),
    ]);
    expect(why(state)).toContain("the work of other schedulers");
    expect(why(state, "x")).toMatch(/no node is large enough for 9 gpu$/);
  });

  test("an exhausted search is not reported as infeasible", slow, () => {
    const sizes = Array.from({ length: 36 }, (_, i) => 266 + 4 * i);
    const state = submit(batch(), [rack("r", ...Array(12).fill(1009)), gang("g", sizes)]);
    expect(why(state)).toBe("the search for a placement of its 36 members reached its step limit");
  });

  test.each([
    [false, "it is not allowed to preempt"],
    [true, "too little of the running work may be preempted"],
  ])(
    "a gang within its guarantee says why it does not preempt (allowed: %s)",
    (allowPreemptOther, text) => {
      const ask = {
        preemptionPolicy: { allowPreemptSelf: true, allowPreemptOther, neverPreempt: true },
      };
      const full = submit(batch("root.a guaranteed gpu=8", "root.b"), [
        rack("r", 8),
        gang("run", [8], { ...inB, ask }),
      ]);
      expect(explained(submit(submit(full, [gang("g", [8], { ask })]), [], hour))).toContain(text);
    },
  );

  test("events report when the whole gang lacks headroom and when it has it", () => {
    const state = submit(batch("root.a max gpu=8"), [rack("r", 16), gang("run", [4])]);
    const held = advance(state, { requests: gang("g", [3, 3]), events: true }, 1);
    expect(held.events.map(({ message }) => message)).toContainEqual(
      expect.stringMatching(/'g-0' does not fit in queue.*6.*4/),
    );
    const { events } = advance(
      held.state,
      { requests: [{ kind: "removeApplication", applicationID: "run" }], events: true },
      2,
    );
    expect(events.map(({ message }) => message)).toContain(
      "Request 'g-0' has become schedulable in queue 'root.a'",
    );
  });

  test("a sufficient remedy counts the gang that goes first", () => {
    const full = submit(batch(), [
      rack("r", 8, 8),
      gang("run", [8, 8], inB),
      gang("starving", [8, 8], inB),
    ]);
    const state = submit(submit(full, [], hour), [gang("g", [8, 8])]);
    const remedies = explain(state, question)?.remedies ?? [];
    expect(remedies).toMatchObject([
      { isEnough: true, changes: [{ kind: "add-nodes", count: 4 }] },
      { isEnough: true, changes: [{ applicationID: "run" }, { applicationID: "starving" }] },
    ]);
    for (const remedy of remedies)
      expect(allocatedKeys(submit(applyRemedy(state, "g", remedy), []), "g")).toHaveLength(2);
  });

  test("far back in a queue, a remedy is not called sufficient", () => {
    const ahead = Array.from({ length: 21 }, (_, i) => gang(`j${i}`, [8]));
    expect(explained(submit(batch(), [rack("r", 8), ...ahead, gang("g", [8])]))).toContain(
      "20 applications ahead of it may take the capacity first",
    );
  });
});

describe("B-40, B-41 topology", () => {
  const four = [1, 1, 1, 1];

  test("names the closest domain and what would help", () => {
    const busy = submit(batch(), [rack("r2", 2, 2), gang("run", [1])]);
    const text = explained(submit(busy, [rack("r1", 2), gang("g", four, inRack)]));
    expect(text).toContain(
      "its members must be in one rack, and at best rack r2 fits 3 of 4 members.",
    );
    expect(text).toContain('add 1 node with 1 gpu in rack r2, or stop "run".');
  });

  test.each([
    [{ required: "rack" }, "rack r2 fits 3 of 4 members, even when it is empty"],
    [
      { segment: { size: 2, required: "rack" } },
      "each segment of 2 must be in one rack, and at best the cluster fits 2 of 4",
    ],
    [{ required: "zone" }, 'no node has the attribute "zone"'],
    [{ required: "constructor" }, 'no node has the attribute "constructor"'],
  ])("%j cannot be met, until the suggested nodes are added", (topology, text) => {
    const state = submit(batch(), [rack("r1", 1), rack("r2", 3), gang("g", four, { topology })]);
    expect(why(state)).toContain(text);
    const started = explain(state, question)?.remedies.map(
      (remedy) => allocatedKeys(submit(applyRemedy(state, "g", remedy), []), "g").length,
    );
    expect(started).toEqual([4]);
  });
});

describe("outstanding", () => {
  const shape = { name: "large", resources: { gpu: 8 } };

  test("asks for nodes in the domain that needs the fewest, also for surplus members", () => {
    const state = submit(batch(), [
      rack("r1", 8),
      rack("r2", 8, 8),
      aNode("bare", "gpu=8"),
      gang("g", [8, 8, 8, 8], { ...inRack, minMember: 3 }),
    ]);
    const perRack = ["r1", "r2"].map((name) => ({ ...shape, name, attributes: { rack: name } }));
    expect(outstanding(state, [shape]).nodes).toMatchObject([{ count: 2, domain: { rack: "r2" } }]);
    expect(outstanding(state, perRack).nodes).toMatchObject([{ shape: "r2", count: 2 }]);
  });

  test("lists the minimum of a gang whose surplus exceeds the quota", () => {
    const state = submit(batch("root.a max gpu=16"), [
      rack("r", 8),
      gang("g", [8, 8, 8], { minMember: 2 }),
    ]);
    expect(outstanding(state, [shape])).toMatchObject({
      nodes: [{ count: 1 }],
      leftOut: [{ allocationKey: "g-2", because: { kind: "held" } }],
    });
  });

  test("skips a preemptor that waits for its victims", () => {
    const ask = { preemptionPolicy: { allowPreemptSelf: true, allowPreemptOther: true } };
    const full = submit(batch("root.a guaranteed gpu=8", "root.b"), [
      rack("r", 8),
      gang("run", [8], inB),
    ]);
    const state = submit(submit(full, [gang("g", [8], { ask })]), [], 60_000);
    expect(outstanding(state, [shape])).toMatchObject({
      nodes: [],
      leftOut: [{ because: { kind: "nominated" } }],
    });
  });

  test("skips work whose headroom is reserved", () => {
    const state = submit(batch("root.a max gpu=16"), [
      rack("r", 8, 8),
      gang("run", [8], limited),
      gang("g", [8, 8]),
      gang("x", [8]),
    ]);
    expect(outstanding(state, [shape]).asks).toEqual([]);
  });

  test("does not count the free capacity of a node that stays reserved", () => {
    const state = submit(batch(), [
      rack("r", 16),
      gang("run", [8], limited),
      gang("g", [16]),
      gang("x", [8]),
    ]);
    expect(outstanding(state, [shape])).toMatchObject({
      asks: [{ applicationID: "x" }],
      nodes: [{ count: 1 }],
    });
  });
});
