import { describe, expect, test } from "vitest";
import { advance } from "../../../../src/core/advance.js";
import { createState } from "../../../../src/core/create-state.js";
import {
  aConfig,
  aGang,
  aNode,
  anApplication,
  anAsk,
  aPlaceholder,
  aRelease,
  resources,
} from "../../../../src/testing/index.js";
import { profiles, World } from "../queue/world.js";

const tg = { taskGroupName: "tg" };

describe.each(profiles)("%s: the checks of one step", (profile) => {
  /** A gang of one that stands on the only node, beside an application. */
  const start = (...queues: readonly string[]) =>
    new World(aConfig(...queues), profile).at(
      0,
      aNode("n1", "m=9"),
      anApplication("a"),
      aGang("g", "m=2"),
      aPlaceholder("g", "ph", "m=2", "tg"),
    );

  test("C-08, C-13, C-81 replacements precede new allocations", () => {
    const world = start("root.a");
    world.at(1, anAsk("a", "k", "m=1", { priority: 9 }), anAsk("g", "r", "m=2", tg));
    const [first, second] =
      world.response?.effects.filter(({ kind }) => kind !== "updatedApplication") ?? [];
    const message = "replacing allocationKey: r";
    expect(first).toMatchObject({ releases: [{ allocationKey: "ph", message }] });
    expect(second).toMatchObject({ kind: "newAllocation", allocationKey: "k" });
  });

  test("C-15, C-80 a replacement changes no total until it is confirmed", () => {
    const world = start("root.a max m=3").at(1, anAsk("g", "r", "m=1", tg), anAsk("a", "k", "m=2"));
    expect(world.placed).toEqual([]);
    expect(world.queue("root.a").allocated).toEqual(resources("m=2"));
    expect(world.partition.allocationCount).toBe(1);
    world.at(2, aRelease("g", "ph", "PLACEHOLDER_REPLACED"));
    expect(world.placed).toEqual(["r", "k"]);
  });

  test("C-32 a member waits for its placeholder despite free capacity", () => {
    const world = start("root.a").at(1, aNode("n2", "m=9"), anAsk("g", "r", "m=2", tg));
    expect(world.placed).toEqual([]);
    expect(world.at(2, aRelease("g", "ph", "PLACEHOLDER_REPLACED")).placed).toEqual(["r"]);
  });

  test("C-33 an ask blocked by a user limit is skipped", () => {
    const world = start("root.a limit users=u m=4");
    world.at(1, anAsk("a", "large", "m=3"), anAsk("a", "small", "m=2"));
    expect(world.placed).toEqual(["small"]);
  });

  test("C-46 if one level lacks headroom, no level is charged", () => {
    const world = start("root.p max m=3", "root.p.b max m=9", "root.a");
    world.at(1, anApplication("b", { queueName: "root.p.b" }), anAsk("b", "k", "m=4"));
    expect(world.placed).toEqual([]);
    for (const path of ["root.p", "root.p.b"]) expect(world.queue(path).allocated).toEqual({});
  });

  test("C-89 a host that is asked nothing refuses nothing", () => {
    const state = createState({ config: aConfig("root.a"), profile });
    const requests = [aNode("n1", "m=1"), anApplication("a"), anAsk("a", "k", "m=1")];
    for (const host of [undefined, {}, { predicate: () => true as const }]) {
      expect(advance(state, { requests }, 0, host).response.newAllocations).toHaveLength(1);
    }
  });
});

test("C-78 capacity on another node is held without charging a queue", () => {
  const start = createState({ config: aConfig("root.a max m=2"), profile: "modern" });
  const gang = [aGang("g", "m=2"), aPlaceholder("g", "ph", "m=2", "tg")];
  const refuse = (ask: { key: string }, { id }: { id: string }) =>
    ask.key !== "r" || id !== "n1" || "not here";
  const first = advance(start, { requests: [aNode("n1", "m=2"), ...gang] }, 0);
  const requests = [aNode("n2", "m=5"), anAsk("g", "r", "m=2", tg)];
  const { state } = advance(first.state, { requests }, 1, { predicate: refuse });
  const [partition] = state.partitions;
  expect(partition?.nodes.get("n2")?.allocated).toEqual(resources("m=2"));
  expect(partition?.queues.get("root.a")?.allocated).toEqual(resources("m=2"));
});
