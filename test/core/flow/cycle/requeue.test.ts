import { describe, expect, test } from "vitest";
import { advance } from "../../../../src/core/advance.js";
import type { HostCallbacks } from "../../../../src/core/contract/host.js";
import type { Request } from "../../../../src/core/contract/input.js";
import type { StartOptions } from "../../../../src/core/create-state.js";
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
} from "../../../../src/testing/index.js";
import { openConfig, removal, submit, World } from "../queue/world.js";

const second = 1000;
const minute = 60 * second;
const taker = { preemptionPolicy: { allowPreemptSelf: true, allowPreemptOther: true } };

function worldOf(options: Partial<StartOptions>): World {
  return new World(aConfig(), "modern", {}, options);
}

/** Three nodes; the only one that could hold `k` is full, and kept for it. */
function keeping(options: Partial<StartOptions>): World {
  return worldOf(options)
    .at(0, aNode("n1", "m=4"), aNode("n2", "m=3"), aNode("n3", "m=3"), anApplication("x"))
    .at(0, anAllocation("x", "a", "m=4", "n1"), anAsk("x", "k", "m=4"))
    .at(3 * second);
}

/** For whom nodes are kept in a world, as `key@node`. */
function keptIn({ partition }: World): readonly string[] {
  return [...partition.applications.rows()]
    .flatMap(({ asks }) => [...asks.rows()])
    .filter(({ claim }) => claim !== null)
    .map(({ key, claim }) => `${key}@${claim?.nodeID}`);
}

describe("an ask that can run on one node only, and is larger than that", () => {
  const tags = { "yunikorn.apache.org/requiredNode": "n1" };
  const waiting = () =>
    worldOf({}).at(
      0,
      aNode("n1", "m=8"),
      anApplication("x"),
      aForeign("f", "m=4", "n1"),
      anAllocation("x", "a", "m=4", "n1"),
      anAsk("x", "d", "m=6", { tags }),
    );
  const larger = { kind: "node", nodeID: "n1", action: "UPDATE" } as const;

  test.each<[string, Request]>([
    ["the node grows", { ...larger, schedulableResource: { m: 12 } }],
    ["others leave it", aRelease("", "f")],
  ])("C-58 C-75 reserves the node as soon as %s", (_, change) => {
    const world = waiting();
    expect(keptIn(world)).toEqual([]);
    expect(keptIn(world.at(1, change))).toEqual(["d@n1"]);
  });
});

test("C-66 C-88 an ask is placed on its reserved node once the filter passes", () => {
  const no: HostCallbacks = { predicate: () => "no" };
  const yes: HostCallbacks = { predicate: () => true };
  const world = keeping({});
  expect(keptIn(world)).toEqual(["k@n1"]);
  let { state } = world;
  const placed = (host: HostCallbacks, ...requests: readonly Request[]) => {
    const next = advance(state, { requests }, state.now + 1, host);
    state = next.state;
    return next.response.newAllocations.map(({ allocationKey }) => allocationKey);
  };
  expect(placed(no, aRelease("x", "a"))).toEqual([]);
  expect(placed(yes)).toEqual(["k"]);
});

test("C-154 an ask may preempt once its queue gets a guarantee", () => {
  const guaranteed = JSON.stringify({ resources: { m: { value: 2 } } });
  const world = new World(openConfig("{name: provided, create: true}", ""), "modern")
    .at(0, aNode("n1", "m=1"), submit("a", "root.a"), submit("b", "root.b"))
    .at(0, anAllocation("a", "a1", "m=1", "n1"), anAsk("b", "k", "m=1", taker))
    .at(minute);
  expect(world.response?.releasedAllocations).toEqual([]);
  world.at(minute + 1, submit("c", "root.b", { "namespace.resourceguaranteed": guaranteed }));
  expect(world.response?.releasedAllocations).toMatchObject([{ allocationKey: "a1" }]);
});

test("C-154 an ask searches for victims at most once per timestamp", () => {
  const config = aConfig("root.a", "root.b guaranteed m=1 patience=1s");
  const options = { timing: { preemptionRetry: 0 }, evictions: { minimumRunMs: minute } };
  const world = new World(config, "modern", {}, options)
    .at(0, aNode("n1", "m=1"), anApplication("a"), anApplication("b", { queueName: "root.b" }))
    .at(0, anAllocation("a", "a1", "m=1", "n1"), anAsk("b", "k", "m=1", taker))
    .at(5 * second);
  expect(world.response?.wakeAt).toBe(5 * second + 1);
});

describe("a gang that waits to start as a whole", () => {
  const gang = (id: string, size: string) => [aGang(id, size), aPlaceholder(id, id, size, "tg")];

  test("L-16 is not infeasible because nodes are reserved", () => {
    const world = keeping({ choices: { startGate: "fit" } });
    expect(keptIn(world)).toEqual(["k@n1"]);
    world.at(4 * second, ...gang("g", "m=4"));
    world.at(5 * second, aRelease("x", "a"));
    expect(world.placed).toEqual(["k"]);
    expect(world.at(6 * second, aRelease("x", "k")).placed).toEqual(["g"]);
  });

  test("L-15 may have waited for long when an older ask joins it", () => {
    const late = anAsk("h", "late", "m=1", { tags: { creationTime: "1" } });
    const world = worldOf({ choices: { startGate: "fit" } })
      .at(10 * second, aNode("n1", "m=1"), anApplication("x"), anAllocation("x", "a", "m=1", "n1"))
      .at(10 * second, ...gang("f", "m=1"), ...gang("g", "m=1"), ...gang("h", "m=1"))
      .at(20 * minute, late)
      .at(21 * minute, removal("h"))
      .at(22 * minute, removal("f"));
    expect(world.at(23 * minute, aRelease("x", "a")).placed).toEqual(["g"]);
  });
});
