import { describe, expect, test } from "vitest";
import type { Request } from "../../../../src/core/contract/input.js";
import { hash } from "../../../../src/query/hash.js";
import {
  aConfig,
  aGang,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  aPlaceholder,
  aRelease,
  resources,
} from "../../../../src/testing/index.js";
import { profiles, removal, World } from "../queue/world.js";

const tg = { taskGroupName: "tg" };
const placeholder = { ...tg, placeholder: true };

describe.each(profiles)("%s: messages about members", (profile) => {
  const start = (...requests: readonly Request[]) =>
    new World(aConfig("root.a max m=4"), profile).at(0, aNode("n1", "m=9"), ...requests);

  test("C-119 a reported allocation needs its partition, application and node", () => {
    const known = anAllocation("x", "k", "m=1", "n1");
    const world = start(anApplication("x")).at(
      1,
      { ...known, partitionName: "nowhere" },
      { ...known, applicationID: "nobody" },
      { ...known, nodeID: "n9" },
      known,
    );
    const codes = world.response?.rejectedAllocations.map(({ code }) => code);
    expect(codes).toEqual(["PARTITION_UNKNOWN", "APP_UNKNOWN", "NODE_UNKNOWN"]);
    expect(world.app("x").allocated).toEqual(resources("m=1"));
  });

  test("C-121, C-124 it is replaced quota and capacity, on a draining node, and stays", () => {
    const drained = aNode("n2", "m=3", { action: "CREATE_DRAIN" });
    const world = start(drained, anApplication("x")).at(1, anAllocation("x", "k", "m=7", "n2"));
    expect(world.at(100_000, anAsk("x", "late", "m=1")).placed).toEqual([]);
    expect(world.response?.releasedAllocations).toEqual([]);
    expect(world.queue("root.a").allocated).toEqual(resources("m=7"));
  });

  test("C-123 a placeholder that runs already brings its task group, and is replaced", () => {
    const world = start(aGang("g", "m=2")).at(1, anAllocation("g", "ph", "m=2", "n1", placeholder));
    expect(world.app("g").taskGroups.get("tg")).toMatchObject({ count: 1, minResource: { m: 2 } });
    world.at(2, anAsk("g", "r", "m=2", tg));
    expect(world.response?.releasedAllocations).toMatchObject([{ allocationKey: "ph" }]);
  });

  test.each([
    ["an ask that is placed", anAsk("x", "k", "m=1")],
    ["an ask that waits", anAsk("x", "k", "m=5")],
    ["an allocation", anAllocation("x", "k", "m=1", "n1")],
    ["a release", aRelease("x", "old")],
  ])("C-131 repeating a request changes nothing: %s", (_, request) => {
    const world = start(anApplication("x"), anAsk("x", "old", "m=1")).at(1, request);
    const once = hash(world.state);
    expect(hash(world.at(1, request).state)).toBe(once);
    expect(world.response?.ignored).toMatchObject([{ request }]);
  });

  test("C-28, C-137 another priority in a repeated ask moves nothing", () => {
    const [first, second] = [anAsk("x", "k-1", "m=5"), anAsk("x", "k-2", "m=5")];
    const world = start(anApplication("x"), first, second);
    world.at(
      1,
      { ...second, priority: 9, resourceAsk: { m: 4 } },
      { ...first, resourceAsk: { m: 4 } },
    );
    expect(world.placed).toEqual(["k-1"]);
  });

  test("C-139 a release that names nothing known changes nothing, and is listed", () => {
    const known = aRelease("x", "k");
    const world = start(anApplication("x"), anAsk("x", "k", "m=1")).at(
      1,
      { ...known, partitionName: "nowhere" },
      { ...known, applicationID: "nobody" },
      { ...known, allocationKey: "nothing" },
    );
    const codes = world.response?.ignored.map(({ code }) => code);
    expect(codes).toEqual(["UNKNOWN_PARTITION", "UNKNOWN_APPLICATION", "UNKNOWN_KEY"]);
    expect(world.app("x").allocated).toEqual(resources("m=1"));
  });

  test("C-143, C-144 a confirmed replacement is one step: a member for its placeholder", () => {
    const world = start(aGang("g", "m=3"), aPlaceholder("g", "ph", "m=3", "tg"))
      .at(1, anAsk("g", "r", "m=2", tg))
      .at(2, aRelease("g", "ph", "PLACEHOLDER_REPLACED"));
    const node = world.partition.nodes.get("n1");
    expect([world.queue("root.a"), world.app("g"), node]).toMatchObject([
      { allocated: resources("m=2") },
      { allocated: resources("m=2"), allocatedPlaceholder: resources("") },
      { allocated: resources("m=2") },
    ]);
    expect(world.app("g").taskGroups.get("tg")).toMatchObject({ replaced: 1, timedOut: 0 });
    expect(world.app("g").allocations.get("r")).toMatchObject({
      placedAt: 2,
      placeholderCreatedAt: 0,
    });
  });

  test("C-145 a placeholder that ends in any other way counts as timed out", () => {
    const world = start(aGang("g", "m=2"), aPlaceholder("g", "ph", "m=2", "tg"));
    world.at(1, aRelease("g", "ph"));
    expect(world.app("g").taskGroups.get("tg")).toMatchObject({ replaced: 0, timedOut: 1 });
  });

  test("C-03, C-147, C-263 nothing is left of an application that is removed, in no total", () => {
    const world = start();
    const before = world.partition;
    world
      .at(1, aGang("g", "m=2"), aPlaceholder("g", "ph", "m=2", "tg"), anAsk("g", "w", "m=9"))
      .at(2, anAsk("g", "r", "m=2", tg), anAsk("g", "k", "m=1"))
      .at(3, removal("g"));
    const { queues, nodes, users, groups, allocationCount } = world.partition;
    for (const [key, queue] of queues.entries()) expect(queue).toEqual(before.queues.get(key));
    expect([...nodes.rows()]).toEqual([...before.nodes.rows()]);
    expect([users.size, groups.size, allocationCount]).toEqual([0, 0, 0]);
  });
});
