import { describe, expect, test } from "vitest";
import type { NodeAction } from "../../../../src/core/contract/input.js";
import { availableOn, type Node } from "../../../../src/core/model/node/node.js";
import type { ProfileName } from "../../../../src/core/model/profile/profile.js";
import { headroom } from "../../../../src/query/headroom.js";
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
import { profiles, World } from "../queue/world.js";

const config = aConfig("root.a");

const start = (profile: ProfileName) =>
  new World(config, profile).at(0, aNode("n1", "m=10"), anApplication("x"));

const change = (nodeID: string, action: NodeAction, capacity = "") =>
  aNode(nodeID, capacity, { action });

function nodeOf(world: World, id: string): Node {
  const node = world.partition.nodes.get(id);
  if (node === undefined) throw new Error(`no node ${id}`);
  return node;
}

describe.each(profiles)("%s: nodes", (profile) => {
  test("C-101, C-112 capacity below usage evicts nothing and makes free capacity negative", () => {
    const world = start(profile).at(1, anAsk("x", "k", "m=8"));
    world.at(2, change("n1", "UPDATE", "m=5 c=4"), anAsk("x", "late", "m=1"));
    expect(world.app("x").allocated).toEqual(resources("m=8"));
    expect(availableOn(nodeOf(world, "n1"))).toEqual(resources("c=4 m=-3"));
    expect(world.placed).toEqual([]);
    expect(world.at(3, anAsk("x", "other", "c=1")).placed).toEqual(["other"]);
  });

  test("C-103 node requests are applied in order", () => {
    const world = start(profile).at(
      1,
      change("n1", "DECOMISSION"),
      aNode("n1", "m=3"),
      change("n1", "DRAIN_NODE"),
      change("n1", "UPDATE", "m=4"),
    );
    expect(world.response?.acceptedNodes).toHaveLength(1);
    expect(nodeOf(world, "n1")).toMatchObject({ schedulable: false, total: resources("m=4") });
  });

  test("C-103 a node's attributes are fixed at creation", () => {
    const says = (rack: string, action: NodeAction) =>
      aNode("n2", "m=1", { action, attributes: { "si/rackname": rack } });
    const world = start(profile).at(1, says("r1", "CREATE"), says("r2", "UPDATE"));
    expect(nodeOf(world, "n2").attributes).toEqual({ "si/rackname": "r1" });
  });

  test("C-104 only a creation is answered", () => {
    const world = start(profile);
    const silent = [
      change("n1", "UPDATE", "m=12"),
      change("n1", "DRAIN_NODE"),
      change("n1", "DRAIN_TO_SCHEDULABLE"),
      change("n1", "DECOMISSION"),
      change("nobody", "UPDATE", "m=1"),
    ];
    expect(world.at(1, ...silent).response?.effects).toEqual([]);
    expect(world.at(2, aNode("n2", "m=1")).response?.acceptedNodes).toHaveLength(1);
  });

  test.each([
    ["in an unknown partition", { partitionName: "nowhere" }, "PARTITION_UNKNOWN"],
    ["of an id that is taken", {}, "NODE_EXISTS"],
  ])("C-105 a node %s is rejected", (_, more, code) => {
    const world = start(profile).at(1, aNode("n1", "m=99", more));
    expect(world.response?.rejectedNodes).toMatchObject([{ nodeID: "n1", code }]);
    expect(world.partition.total).toEqual(resources("m=10"));
  });

  test("C-106 to C-108 a cluster has what its nodes have, draining and empty ones included", () => {
    const world = start(profile).at(
      1,
      aNode("n2", "m=5 c=2", { action: "CREATE_DRAIN" }),
      aNode("n3", ""),
    );
    expect(world.response?.rejectedNodes).toEqual([]);
    expect(world.partition.total).toEqual(resources("m=15 c=2"));
    world.at(2, change("n1", "DRAIN_NODE"));
    expect(world.partition.total).toEqual(resources("m=15 c=2"));
    expect(world.at(3, change("n1", "DECOMISSION")).partition.total).toEqual(resources("m=5 c=2"));
  });

  test("C-110 draining a node does not reduce headroom", () => {
    const world = start(profile).at(1, aNode("n2", "m=5"), anAsk("x", "k", "m=2"));
    const left = () => headroom(world.partition, "root.a");
    expect(left()).toEqual({ m: 13 });
    world.at(2, change("n1", "DRAIN_NODE"));
    expect(left()).toEqual({ m: 13 });
  });

  test("C-113 root has no headroom for a type that no node has", () => {
    const world = start(profile).at(1, aNode("gpus", "gpu=4"), anAsk("x", "k", "gpu=1"));
    expect(world.placed).toEqual(["k"]);
    world.at(2, change("gpus", "UPDATE", "m=1"), anAsk("x", "late", "gpu=1"));
    expect(world.partition.total).toEqual(resources("m=11"));
    expect(world.placed).toEqual([]);
  });

  test("C-111 another capacity counts at once, the same one changes nothing", () => {
    const world = start(profile).at(1, anAsk("x", "k", "m=12"));
    expect(world.at(2, change("n1", "UPDATE", "m=10")).response?.ignored).toMatchObject([
      { code: "NO_CHANGE" },
    ]);
    expect(world.at(3, change("n1", "UPDATE", "m=12")).placed).toEqual(["k"]);
  });

  test("C-43 the order of nodes follows a member that grows", () => {
    const nodes = ["n1", "n2"].map((id) => aNode(id, "memory=10"));
    const world = new World(config, profile).at(0, ...nodes, anApplication("x"));
    const placeOf = (key: string, memory: number) => {
      world.at(1, anAsk("x", key, `memory=${memory}`));
      return world.response?.newAllocations[0]?.nodeID;
    };
    expect([placeOf("k-1", 2), placeOf("k-2", 3)]).toEqual(["n1", "n2"]);
    world.at(1, anAsk("x", "k-1", "memory=6"));
    expect(placeOf("k-3", 1)).toBe("n2");
  });

  test("C-114, C-115 allocations are removed with their node, and their keys can be reused", () => {
    const world = start(profile).at(1, anAsk("x", "k", "m=8"), anAsk("x", "waits", "m=8"));
    world.at(2, change("n1", "DECOMISSION"));
    expect(world.response?.releasedAllocations).toMatchObject([{ allocationKey: "k" }]);
    expect(world.queue("root").allocated).toEqual({});
    expect([...world.app("x").asks.keys()]).toEqual(["waits"]);
    world.at(3, aNode("n2", "m=20"), anAsk("x", "k", "m=8"));
    expect([...world.placed].sort()).toEqual(["k", "waits"]);
  });

  test("C-116 a member whose placeholder goes with its node finds another place", () => {
    const world = new World(config, profile)
      .at(0, aNode("n1", "m=2"), aGang("g", "m=2"), aPlaceholder("g", "ph", "m=2", "tg"))
      .at(1, anAsk("g", "r", "m=2", { taskGroupName: "tg" }));
    expect(world.response?.releasedAllocations).toMatchObject([{ allocationKey: "ph" }]);
    world.at(2, aNode("n2", "m=2"), change("n1", "DECOMISSION"));
    expect(world.response?.newAllocations).toMatchObject([{ allocationKey: "r", nodeID: "n2" }]);
    expect(world.at(3, aRelease("g", "ph", "PLACEHOLDER_REPLACED")).response?.effects).toEqual([]);
  });

  test("C-120 a node is there for the request that comes after it, not for one before", () => {
    const late = anAllocation("x", "k", "m=1", "n2");
    const world = start(profile).at(1, late, aNode("n2", "m=1"), late);
    expect(world.response?.rejectedAllocations).toMatchObject([{ code: "NODE_UNKNOWN" }]);
    expect(world.app("x").allocated).toEqual(resources("m=1"));
  });
});
