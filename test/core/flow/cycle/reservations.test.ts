import { describe, expect, test } from "vitest";
import { advance } from "../../../../src/core/advance.js";
import type { Request } from "../../../../src/core/contract/input.js";
import { createState, type StartOptions } from "../../../../src/core/create-state.js";
import { claimsIn } from "../../../../src/core/model/invariants/claims.js";
import { checkInvariants } from "../../../../src/core/model/invariants.js";
import type { Node } from "../../../../src/core/model/node/node.js";
import type { SchedulerState } from "../../../../src/core/model/state.js";
import { nextWake } from "../../../../src/query/next-wake.js";
import {
  aConfig,
  aForeign,
  aGang,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  anAskRelease,
  aPlaceholder,
  aRelease,
} from "../../../../src/testing/index.js";

const tag = "yunikorn.apache.org/requiredNode";
const second = 1000;
const minute = 60 * second;

/** A small cluster whose nodes keep room for those who wait. */
class World {
  state: SchedulerState;
  /** What was placed in the last call, as `key@node`. */
  placed: readonly string[] = [];
  /** The kinds of all that was said in it. */
  said: readonly string[] = [];

  constructor(options: Partial<StartOptions> = {}) {
    this.state = createState({
      profile: "classic",
      config: aConfig(),
      choices: { reservesNodes: true },
      ...options,
    });
  }

  at(now: number, ...requests: readonly Request[]): this {
    const { state, response } = advance(this.state, { requests }, now);
    expect(checkInvariants(state)).toEqual([]);
    expect(nextWake(state)).toBe(response.wakeAt);
    this.state = state;
    this.said = response.effects.map(({ kind }) => kind);
    this.placed = response.newAllocations.map((one) => `${one.allocationKey}@${one.nodeID}`);
    return this;
  }

  /** For whom nodes are kept, as `key@node`. */
  get kept(): readonly string[] {
    return this.state.partitions.flatMap((partition) =>
      [...claimsIn(partition)].map(({ ask, claim }) => `${ask.key}@${claim.nodeID}`),
    );
  }
}

/** On n1 are 3 free, on n2 are 4, n3 drains, and `big` needs 7. */
function full(options: Partial<StartOptions> = {}): World {
  return new World(options).at(
    0,
    aNode("n1", "memory=10"),
    aNode("n2", "memory=10"),
    aNode("n3", "memory=10", { action: "CREATE_DRAIN" }),
    anApplication("x"),
    anApplication("y"),
    anAllocation("x", "a1", "memory=7", "n1"),
    anAllocation("x", "a2", "memory=6", "n2"),
    anAsk("y", "big", "memory=7"),
  );
}

describe("an ask that fits no node", () => {
  test("C-53, C-54, C-60 reserves one after the delay, excluding other asks", () => {
    const world = full();
    expect(world.kept).toEqual([]);
    expect(nextWake(world.state)).toBe(2001);
    expect(world.at(2000).kept).toEqual([]);
    expect(world.at(2001).kept).toEqual(["big@n2"]);
    expect(world.at(2002, anAsk("x", "small", "memory=4")).placed).toEqual([]);
    expect(world.at(2003, aRelease("x", "a2")).placed).toEqual(["big@n2"]);
    expect(world.kept).toEqual([]);
  });

  test("C-18, C-55, Q-148, Q-215 precedes asks with newer reservations", () => {
    const world = full()
      .at(1, anAsk("x", "also", "memory=7", { priority: 9 }))
      .at(3000);
    expect(world.kept).toEqual(["also@n2", "big@n1"]);
    world.at(3001, anAsk("x", "late", "memory=7", { priority: 10 }));
    expect(world.at(9000, aRelease("x", "a2"), aRelease("x", "a1")).placed).toEqual([
      "also@n2",
      "big@n1",
    ]);
  });

  test("C-19, C-61, C-62, C-63, C-68 loses it with its ask, application or node", () => {
    const ends: Request[] = [
      anAskRelease("y", "big"),
      { kind: "removeApplication", applicationID: "y" },
      { kind: "node", nodeID: "n2", action: "DECOMISSION" },
    ];
    for (const end of ends) {
      const world = full().at(3000);
      expect(world.kept).toEqual(["big@n2"]);
      expect(world.said).toEqual([]);
      expect(world.at(3001, end).kept).not.toContain("big@n2");
    }
  });

  test("C-64 reserves for at most 120 minutes, then yields for a while", () => {
    const world = full()
      .at(3000)
      .at(4000, anAsk("x", "small", "memory=4"));
    expect(nextWake(world.state)).toBe(6001);
    world.at(120 * minute + 3000);
    expect(world.kept).toEqual(["small@n1", "big@n2"]);
    expect(nextWake(world.state)).toBe(120 * minute + 3001);
    expect(world.at(120 * minute + 3001).placed).toEqual(["small@n2"]);
    expect(world.kept).toEqual([]);
    expect(world.at(120 * minute + 6000).kept).toEqual(["big@n1"]);
  });

  test("C-47, C-67 takes another node that fits first, and frees its reservation", () => {
    const world = full().at(3000);
    expect(world.at(3001, aRelease("x", "a1")).placed).toEqual(["big@n1"]);
    expect(world.kept).toEqual([]);
    expect(world.at(3002, anAsk("x", "small", "memory=4")).placed).toEqual(["small@n2"]);
  });

  test("C-08, C-12 is placed before replacements and ordinary asks", () => {
    const tg = { taskGroupName: "tg" };
    const { state } = full()
      .at(3000)
      .at(3001, aGang("g", "memory=1"), aPlaceholder("g", "ph", "memory=1", "tg"));
    const asks = [anAsk("x", "k", "memory=1", { priority: 9 }), anAsk("g", "r", "memory=1", tg)];
    const { response } = advance(state, { requests: [...asks, aRelease("x", "a2")] }, 3002);
    const told = response.effects.filter(({ kind }) => kind !== "updatedApplication");
    expect(told).toMatchObject([
      { kind: "releasedAllocations", releases: [{ allocationKey: "a2" }] },
      { kind: "newAllocation", allocationKey: "big" },
      { kind: "releasedAllocations", releases: [{ allocationKey: "ph" }] },
      { kind: "newAllocation", allocationKey: "k" },
    ]);
  });

  test("C-69 loses it when the node becomes too small for it", () => {
    const world = full().at(3000);
    const smaller = { kind: "node", nodeID: "n2", action: "UPDATE" } as const;
    expect(world.at(3001, { ...smaller, schedulableResource: { memory: 6 } }).kept).toEqual([
      "big@n1",
    ]);
  });

  test.each<[string, Request, readonly string[]]>([
    ["others take it", aForeign("f", "memory=4", "n2"), ["big@n1"]],
    ["the ask grows", anAsk("y", "big", "memory=11"), []],
  ])("C-69 loses it when %s", (_, change, kept) => {
    const world = full().at(3000);
    expect(world.kept).toEqual(["big@n2"]);
    expect(world.at(3001, change).kept).toEqual(kept);
  });

  test("C-55 counts foreign allocations when choosing the tightest node", () => {
    const world = new World({ config: aConfig("root.a") }).at(
      0,
      ...["n1", "n2", "n3"].map((id) => aNode(id, "memory=4 vcore=2")),
      anApplication("x"),
      ...["n1", "n2", "n3"].map((id) => anAllocation("x", id, "memory=2", id)),
      aForeign("f", "vcore=2", "n2"),
      anAsk("x", "k", "memory=4"),
    );
    expect(world.at(3000).kept).toEqual(["k@n2"]);
  });

  test("C-57 checks the node filter without allocating", () => {
    const asked: boolean[] = [];
    const predicate = (_: unknown, { allocated }: Node, allocate: boolean) => {
      asked.push(allocate);
      return allocate && allocated["memory"] !== undefined ? "no room" : true;
    };
    const { state } = advance(full().state, {}, 3000, { predicate });
    expect(asked).toEqual([false]);
    expect(state.partitions.flatMap((one) => [...claimsIn(one)])).toHaveLength(1);
  });

  test("C-58 does not reserve a node that is too small", () => {
    const world = full()
      .at(1, anAsk("x", "huge", "memory=11"))
      .at(9000);
    expect(world.kept).toEqual(["big@n2"]);
  });
});

describe("an ask that can run on one node only", () => {
  const only = (key: string, size: string, nodeID: string) =>
    anAsk("y", key, size, { tags: { [tag]: nodeID } });

  test("C-36, C-70 waits for its node without blocking other asks", () => {
    const world = full().at(1, only("d", "memory=1", "n4"), anAsk("y", "k", "memory=4"));
    expect(world.placed).toEqual(["k@n2"]);
    expect(world.at(2, aNode("n4", "memory=1")).placed).toEqual(["d@n4"]);
  });

  test("C-71, C-74 is placed while that drains, within the quota", () => {
    const world = full({ config: aConfig("root.a max memory=15") });
    world.at(1, { kind: "node", nodeID: "n2", action: "DRAIN_NODE" });
    world.at(2, only("d", "memory=2", "n2"), only("e", "memory=1", "n2"));
    expect(world.placed).toEqual(["d@n2"]);
  });

  test("C-72, C-75 cancels ordinary reservations there and reserves at once", () => {
    const world = full().at(3000);
    expect(world.at(3001, only("d", "memory=5", "n2")).kept).toEqual(["big@n1", "d@n2"]);
  });

  test("C-75 does not reserve a node that the host refuses, or renew such a reservation", () => {
    const host = { predicate: () => "refused" };
    const kept = (state: SchedulerState) =>
      [...claimsIn(state.partitions[0])].map((c) => c.ask.key);
    const requests = [only("d", "memory=5", "n2")];
    expect(kept(advance(full().state, { requests }, 1, host).state)).toEqual([]);
    const reserved = full().at(1, ...requests).state;
    expect(kept(reserved)).toEqual(["d"]);
    expect(
      kept(advance(advance(reserved, {}, 121 * minute, host).state, {}, 122 * minute, host).state),
    ).not.toContain("d");
  });

  test("C-59, C-73 shares the reservation, and the first ask that fits is placed", () => {
    const world = full().at(1, only("d", "memory=5", "n2"), only("e", "memory=6", "n2"));
    expect(world.kept).toEqual(["e@n2", "d@n2"]);
    expect(world.at(2, only("f", "memory=4", "n2")).placed).toEqual(["f@n2"]);
    expect(world.at(3, aRelease("x", "a2")).placed).toEqual(["d@n2"]);
    expect(world.kept).toEqual(["e@n2"]);
  });
});
