import { describe, expect, test } from "vitest";
import type { UpdateResponse } from "../../../../src/core/contract/response.js";
import {
  aConfig,
  aGang,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  aPlaceholder,
  aRelease,
} from "../../../../src/testing/index.js";
import { configOf, profiles, World } from "../queue/world.js";

const config = aConfig("root.a");
const tg = { taskGroupName: "tg" };

/** A gang of two whose placeholders stand. */
const gang = [
  ...[aNode("n1", "m=4"), aGang("g", "m=2")],
  ...[aPlaceholder("g", "ph-1", "m=1", "tg"), aPlaceholder("g", "ph-2", "m=1", "tg")],
];
const members = [anAsk("g", "r-1", "m=1", tg), anAsk("g", "r-2", "m=1", tg)];

/** What one step tells: who is placed, or who is to go and why. */
function told(response: UpdateResponse | undefined): readonly string[] {
  const { newAllocations = [], releasedAllocations = [] } = response ?? {};
  return [
    ...newAllocations.map(({ allocationKey, nodeID }) => `${allocationKey}@${nodeID}`),
    ...releasedAllocations.map(({ terminationType, message }) => `${terminationType} ${message}`),
  ];
}

describe.each(profiles)("%s: one step after the other", (profile) => {
  const start = () => new World(config, profile).at(0, ...gang);

  test("C-12 replacements come first, one per step, with one effect each", () => {
    const urgent = [anApplication("x"), anAsk("x", "k", "m=1", { priority: 9 })];
    const world = start();
    const all = [[...urgent, ...members], [], [], []].map((requests) =>
      told(world.step(...requests).response),
    );
    expect(all).toEqual([
      ["PLACEHOLDER_REPLACED replacing allocationKey: r-1"],
      ["PLACEHOLDER_REPLACED replacing allocationKey: r-2"],
      ["k@n1"],
      [],
    ]);
  });

  test("C-14 an allocation records its node and time, and counts once", () => {
    const world = start().at(7, anApplication("x"), anAsk("x", "k", "m=1"));
    expect(world.app("x").allocations.get("k")).toMatchObject({ nodeID: "n1", placedAt: 7 });
    expect(world.partition.allocationCount).toBe(3);
    expect(world.at(8, ...members).partition.allocationCount).toBe(3);
    world.at(9, aRelease("g", "ph-1", "PLACEHOLDER_REPLACED"));
    expect(world.app("g").allocations.get("r-1")).toMatchObject({ nodeID: "n1", placedAt: 9 });
    expect(world.partition).toMatchObject({ allocationCount: 3, placeholderCount: 1 });
  });

  test("C-28, C-137 resending an ask changes only its size", () => {
    const more = { priority: 9, ...tg, tags: { creationTime: "1" }, originator: true };
    const world = new World(config, profile).at(5000, anApplication("x"));
    world.at(5000, anAsk("x", "first", "m=1", { priority: 1 }), anAsk("x", "last", "m=1"));
    const { shape } = world.app("x").asks.get("last") ?? {};
    world.at(5000, anAsk("x", "last", "m=2", more));
    expect(world.app("x").asks.get("last")).toMatchObject({ shape, resources: { m: 2 } });
    expect(world.at(5000, aNode("n1", "m=9")).placed).toEqual(["first", "last"]);
  });

  test("C-31 an allocated ask is not tried again", () => {
    const world = new World(config, profile).at(0, aNode("n1", "m=9"), anApplication("x"));
    expect(world.at(1, anAsk("x", "k", "m=1"), anAsk("x", "large", "m=99")).placed).toEqual(["k"]);
    expect(world.at(2, aNode("n2", "m=9")).placed).toEqual([]);
  });

  test("S-44 a confirmed replacement is atomic", () => {
    const world = start().at(1, anApplication("x"), anAsk("x", "greedy", "m=3", { priority: 9 }));
    world.at(2, ...members);
    expect(world.at(3, aRelease("g", "ph-1", "PLACEHOLDER_REPLACED")).placed).toEqual(["r-1"]);
  });

  test("C-79 a terminating placeholder is not replaced", () => {
    const world = start().at(900_000);
    expect(world.response?.releasedAllocations).toHaveLength(2);
    world.at(900_001, ...members);
    expect(world.response?.releasedAllocations).toEqual([]);
  });
});

describe.each(profiles)("%s: at most one application may run", (profile) => {
  const single = configOf(
    `{partitions: [{name: default, queues: [{name: root, submitacl: "*", queues: [
      {name: a, maxapplications: 1}]}]}]}`,
  );

  test("C-23 that one may not run is noted nowhere, and over as soon as it is not so", () => {
    const world = new World(single, profile).at(0, aNode("n1", "m=9"));
    world.at(1, anApplication("x"), anAsk("x", "x-k", "m=1"), anApplication("y"));
    const asked = world.at(2, anAsk("y", "y-k", "m=1")).app("y");
    expect(world.at(3, anAsk("x", "x-2", "m=1")).placed).toEqual(["x-2"]);
    expect(world.app("y")).toBe(asked);
    expect(world.at(4, { kind: "configure", config }).placed).toEqual(["y-k"]);
  });

  test("C-26 replacements need no application slot", () => {
    const world = new World(single, profile).at(0, ...gang);
    world.at(1, anApplication("x"), anAllocation("x", "runs", "m=1", "n1"));
    world.at(2, anApplication("y"), anAsk("y", "waits", "m=1"), ...members);
    expect(world.placed).toEqual([]);
    expect(world.response?.releasedAllocations).toHaveLength(2);
  });
});
