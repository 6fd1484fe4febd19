import { describe, expect, test } from "vitest";
import type { ProfileName } from "../../../../src/core/model/profile/profile.js";
import {
  aConfig,
  aForeign,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  aRelease,
  resources,
} from "../../../../src/testing/index.js";
import { profiles, World } from "../queue/world.js";

const start = (profile: ProfileName) =>
  new World(aConfig("root.a"), profile).at(
    0,
    aNode("n1", "memory=10"),
    aNode("n2", "memory=10"),
    anApplication("x"),
  );

const end = (key: string) => aRelease("", key, "STOPPED_BY_RM");

/** What others hold on each node. */
function load({ partition }: World) {
  return Object.fromEntries(
    [...partition.nodes.entries()].map(([id, { occupied }]) => [id, occupied]),
  );
}

describe.each(profiles)("%s: a foreign allocation", (profile) => {
  test("C-100, C-129 uses node capacity and no quota", () => {
    const world = start(profile).at(1, aForeign("f", "memory=7", "n1"));
    expect(world.response?.effects).toEqual([]);
    expect(load(world)).toEqual({ n1: resources("memory=7"), n2: resources("") });
    expect(world.partition.total).toEqual(resources("memory=20"));
    expect(world.queue("root").allocated).toEqual({});
    expect([...world.partition.users.rows()]).toEqual([]);
    const asks = ["k-1", "k-2", "k-3"].map((key) => anAsk("x", key, "memory=4"));
    expect(world.at(2, ...asks).placed).toEqual(["k-1", "k-2"]);
    expect(world.app("x").allocations.get("k-1")?.nodeID).toBe("n2");
  });

  test.each(["default", "static", ""])("C-125 is marked by its tag, with the value %j", (value) => {
    const request = anAllocation("nobody", "f", "memory=3", "n1", {
      allocationTags: { foreign: value },
    });
    expect(load(start(profile).at(1, request))).toMatchObject({ n1: resources("memory=3") });
  });

  test("C-126 is rejected without a known node", () => {
    const wanted = anAsk("x", "f", "memory=1", { tags: { foreign: "default" } });
    const world = start(profile).at(1, wanted, aForeign("f", "memory=1", "n7"));
    expect(world.response?.rejectedAllocations).toMatchObject([
      { allocationKey: "f", code: "INVALID_ASK" },
      { allocationKey: "f", code: "NODE_UNKNOWN" },
    ]);
    expect(world.at(2, aForeign("f", "", "n1")).response?.effects).toEqual([]);
    expect([...(world.partition.nodes.get("n1")?.foreign.keys() ?? [])]).toEqual(["f"]);
  });

  test.each([
    [{ m: -1 }, "NEGATIVE_RESOURCES"],
    [{ m: 0.5 }, "QUANTITY_OVERFLOW"],
  ])("C-126 is rejected with invalid quantities: %j", (resourcePerAlloc, code) => {
    const world = start(profile).at(1, { ...aForeign("f", "", "n1"), resourcePerAlloc });
    expect(world.response?.rejectedAllocations).toMatchObject([{ code }]);
  });

  test("C-127 a known one changes its size, or its node", () => {
    const world = start(profile).at(
      1,
      aForeign("f", "memory=7", "n1"),
      aForeign("g", "memory=1", "n1"),
    );
    world.at(2, aForeign("f", "memory=2", "n1"));
    expect(load(world)).toEqual({ n1: resources("memory=3"), n2: resources("") });
    world.at(3, aForeign("f", "memory=5", "n2"));
    expect(load(world)).toEqual({ n1: resources("memory=1"), n2: resources("memory=5") });
    world.at(4, aForeign("f", "memory=5", "n2"));
    expect(world.response?.ignored).toMatchObject([{ code: "NO_CHANGE" }]);
  });

  test("C-128 unblocks pending asks when it is released", () => {
    const world = start(profile).at(
      1,
      ...["n1", "n2"].map((id) => aForeign(`f-${id}`, "memory=9", id)),
    );
    expect(world.at(2, anAsk("x", "k", "memory=8")).placed).toEqual([]);
    expect(world.at(3, end("f-n2")).placed).toEqual(["k"]);
    expect(world.response?.releasedAllocations).toEqual([]);
    expect(world.at(4, end("f-n2")).response?.ignored).toMatchObject([{ code: "UNKNOWN_KEY" }]);
  });

  test("C-43, Q-213 the order of nodes follows each change of it", () => {
    const world = start(profile);
    const next = (key: string) =>
      world.at(1, anAsk("x", key, "memory=1")).response?.newAllocations[0]?.nodeID;
    world.at(1, aForeign("f", "memory=4", "n1"));
    expect(next("k-1")).toBe("n2");
    world.at(1, aForeign("f", "memory=1", "n1"), aForeign("g", "memory=2", "n2"));
    expect(next("k-2")).toBe("n1");
    world.at(1, end("g"));
    expect(next("k-3")).toBe("n2");
  });

  test("C-118, C-265 it goes with its node, and counts again when both come back", () => {
    const foreign = aForeign("f", "memory=7", "n1");
    const world = start(profile).at(1, foreign);
    const before = world.partition.nodes.get("n1");
    world.at(2, { kind: "node", nodeID: "n1", action: "DECOMISSION" });
    expect(world.response?.effects).toEqual([]);
    expect(world.at(3, end("f")).response?.ignored).toMatchObject([{ code: "UNKNOWN_KEY" }]);
    expect(world.at(4, aNode("n1", "memory=10"), foreign).partition.nodes.get("n1")).toEqual(
      before,
    );
    const { kind: _, ...existing } = foreign;
    world.at(5, { kind: "node", nodeID: "n1", action: "DECOMISSION" });
    world.at(6, aNode("n1", "memory=10", { existingAllocations: [existing] }));
    expect(world.partition.nodes.get("n1")).toEqual(before);
  });
});
