import { describe, expect, test } from "vitest";
import { advance } from "../../../../src/core/advance.js";
import type { HostCallbacks } from "../../../../src/core/contract/host.js";
import type { Request } from "../../../../src/core/contract/input.js";
import type { StartOptions } from "../../../../src/core/create-state.js";
import { obstacles } from "../../../../src/query/obstacles.js";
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
import { removal, World } from "../queue/world.js";

const second = 1000;
const fit: Partial<StartOptions> = {
  choices: { startGate: "fit" },
  timing: { gangPatienceMs: 10 * second, reservationDelay: 1000 * second },
};

/** A gang whose members are all asked for. */
function gang(id: string, members: number, size: number, more = {}): Request[] {
  const keys = Array.from({ length: members }, (_, i) => `${id}-${i + 1}`);
  return [
    aGang(id, `m=${members * size}`, more),
    ...keys.map((key) => aPlaceholder(id, key, `m=${size}`, "tg")),
  ];
}

/** Two of three nodes are taken by one-member jobs when `g` comes, which wants two of them. */
function claimed(config = aConfig(), more: readonly Request[] = []): World {
  return new World(config, "classic", {}, fit)
    .at(0, ...["n1", "n2", "n3"].map((id) => aNode(id, "m=4")), ...more)
    .at(1, anApplication("j"), ...["j-1", "j-2", "j-3"].map((key) => anAsk("j", key, "m=4")))
    .at(2, ...gang("g", 2, 4))
    .at(10 * second + 2);
}

const endOfJobs = ["j-1", "j-2", "j-3"].map((key) => aRelease("j", key));
const keptOf = (world: World) => world.partition.gangClaim?.nodes;
const placedAfter = (world: World, ...requests: Request[]) =>
  world.at(world.state.now + second, ...requests).placed;

describe("L-15 a gang reservation", () => {
  test("are no more nodes than it needs", () => {
    expect(keptOf(claimed())).toEqual(["n1", "n2"]);
  });

  test.each<[string, Request, readonly string[]]>([
    ["goes", aNode("n1", "", { action: "DECOMISSION" }), ["n2", "n3"]],
    ["drains", aNode("n1", "", { action: "DRAIN_NODE" }), ["n2", "n3"]],
    ["shrinks", aNode("n1", "m=3", { action: "UPDATE" }), ["n2", "n3"]],
    ["fills with foreign load", aForeign("f", "m=1", "n1"), ["n2", "n3"]],
  ])("is another node where one %s", (_, change, kept) => {
    const world = claimed().at(11 * second, change);
    expect(keptOf(world)).toEqual(kept);
    expect(placedAfter(world, ...endOfJobs)).toEqual(["g-1", "g-2"]);
    expect(world.partition.gangClaim).toBeNull();
  });

  test("does not block required-node asks or reported allocations", () => {
    const bound = { tags: { "yunikorn.apache.org/requiredNode": "n1" } };
    const world = claimed().at(11 * second, aRelease("j", "j-1"));
    expect(placedAfter(world, anApplication("k"), anAsk("k", "k-1", "m=1"))).toEqual([]);
    // With d-1 on it, n1 is the last node to become free, so the reservation moves and k-1 starts.
    expect(placedAfter(world, anApplication("d"), anAsk("d", "d-1", "m=1", bound))).toEqual([
      "d-1",
      "k-1",
    ]);
    world.at(20 * second, anAllocation("d", "d-2", "m=1", "n1"));
    expect(world.partition.applications.get("d")?.allocations.has("d-2")).toBe(true);
  });

  test("appears in the pending reasons of blocked asks and of the gang", () => {
    const world = claimed().at(
      11 * second,
      aRelease("j", "j-1"),
      anApplication("k"),
      anAsk("k", "k-1", "m=1"),
    );
    const kinds = obstacles(world.state).map(({ allocationKey, obstacle }) => [
      allocationKey,
      obstacle,
    ]);
    expect(Object.fromEntries(kinds)).toMatchObject({
      "k-1": { kind: "kept-for-others", nodes: 1, applicationID: "g" },
      "g-1": { kind: "start-gate", at: { path: "root" }, wanted: 8 },
    });
  });
});

describe("L-15 a gang reservation ends", () => {
  const isOpen = (world: World) =>
    placedAfter(world, ...endOfJobs, anApplication("k"), anAsk("k", "k-1", "m=1"));

  test.each<[string, Request]>([
    ["when it is withdrawn", removal("g")],
    ["when it is no longer whole", aPlaceholder("g", "g-2", "m=1", "tg")],
  ])("%s", (_, request) => {
    const world = claimed().at(11 * second, request);
    expect(world.partition.gangClaim).toBeNull();
    expect(isOpen(world)).toEqual(["k-1"]);
  });

  test("when its queue stops", () => {
    const world = claimed()
      .setQueue("root.a", "Stopped")
      .at(11 * second);
    expect(world.partition.gangClaim).toBeNull();

    expect(world.at(60 * second).partition.gangClaim).toBeNull();
    expect(
      world.setQueue("root.a", "Active").at(61 * second).partition.gangClaim?.applicationID,
    ).toBe("g");
  });

  test("when its partition stops", () => {
    expect(
      claimed()
        .setPartition("Stopped")
        .at(11 * second).partition.gangClaim,
    ).toBeNull();
  });

  test("L-16 when it is out of reach", () => {
    const config = aConfig("root.a max m=7");
    const world = claimed().at(11 * second, { kind: "configure", config });
    expect(world.partition.gangClaim).toBeNull();
    expect(isOpen(world)).toEqual(["k-1"]);
  });

  test("when a smaller gang suffices and fits", () => {
    const world = claimed().at(11 * second, aRelease("j", "j-1"));
    expect(placedAfter(world, anAskRelease("g", "g-2"))).toEqual(["g-1"]);
    expect(world.partition.gangClaim).toBeNull();
  });
});

test("L-15 a gang keeps reserving when a reload changes its group", () => {
  const users = { ugi: { user: "u", groups: ["one", "two"] } };
  const config = (group: string) => aConfig(`root.a limit groups=${group} m=4`);
  const world = new World(config("one"), "classic", {}, { ...fit })
    .at(0, aNode("n1", "m=100"))
    .at(1, anApplication("j", users), anAsk("j", "j-1", "m=3"))
    .at(2, ...gang("g", 2, 2, users))
    .at(20 * second);
  expect(world.partition.gangClaim?.accounts).toMatchObject([{ kind: "group", name: "one" }]);
  world.at(21 * second, { kind: "configure", config: config("two") });
  expect(world.partition.gangClaim?.accounts).toMatchObject([{ kind: "group", name: "two" }]);
  expect(placedAfter(world, aRelease("j", "j-1"))).toEqual(["g-1", "g-2"]);
});

test("L-15 a scope that fills up later is reserved too", () => {
  const config = aConfig("root.p parent max m=8", "root.p.a max m=4", "root.p.b");
  const world = new World(config, "classic", {}, fit)
    .at(0, aNode("n1", "m=100"), aNode("n2", "m=100"))
    .at(1, anApplication("j", { queueName: "root.p.a" }), anAsk("j", "j-1", "m=4"))
    .at(2, ...gang("g", 1, 4, { queueName: "root.p.a" }))
    .at(20 * second);
  expect(world.partition.gangClaim?.accounts).toMatchObject([{ path: "root.p.a" }]);
  const other = { queueName: "root.p.b" };
  world.at(21 * second, anApplication("k", other), anAsk("k", "k-1", "m=1"));
  expect(placedAfter(world, anAsk("k", "k-2", "m=3"))).toEqual(["k-2"]);
  expect(world.partition.gangClaim?.accounts).toMatchObject([
    { path: "root.p.a" },
    { path: "root.p" },
  ]);
  expect(placedAfter(world, aRelease("j", "j-1"), anAsk("k", "k-3", "m=1"))).toEqual(["g-1"]);
});

test("L-15 a gang that every node filter rejects leaves the reservation to the next", () => {
  const host: HostCallbacks = { predicate: ({ key }) => (key.startsWith("g") ? "never" : true) };
  const world = claimed().at(11 * second, ...gang("h", 2, 4));
  expect(world.partition.gangClaim?.applicationID).toBe("g");
  const { state } = advance(world.state, {}, 30 * second, host);
  expect(state.partitions[0]?.gangClaim?.applicationID).toBe("h");
});
