import { describe, expect, test } from "vitest";
import { advance } from "../../../../src/core/advance.js";
import {
  aConfig,
  aGang,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  aRelease,
} from "../../../../src/testing/index.js";
import { heard } from "../../policy/attempts.js";
import { configOf, profiles, World } from "../queue/world.js";

const config = aConfig("root.a max q=1");
const two = configOf(`partitions:
  - {name: b, queues: [{name: a, submitacl: "*"}]}
  - {name: a, queues: [{name: a, submitacl: "*"}]}`);

describe.each(profiles)("%s: whose turn it is", (profile) => {
  test("C-05, C-06 one call does all there is to do, partition by partition", () => {
    const requests = ["b", "a"].flatMap((partitionName) => [
      aNode(`n-${partitionName}`, "m=9", { partitionName }),
      anApplication("x", { partitionName }),
      ...[1, 2].map((n) => anAsk("x", `${partitionName}-${n}`, "m=1", { partitionName })),
    ]);
    const { response } = advance(heard(two, requests, profile), {}, 0);
    const placed = response.newAllocations.map(({ allocationKey }) => allocationKey);
    expect(placed).toEqual(["a-1", "a-2", "b-1", "b-2"]);
    expect(response.more).toBe(false);
  });

  test("C-07 without capacity, or while it is stopped, a partition does nothing", () => {
    const world = new World(config, profile).at(0, anApplication("x"), anAsk("x", "k", "m=1"));
    expect(world.placed).toEqual([]);
    world.setPartition("Stopped");
    const nodes = [aNode("n1", "m=9")];
    expect(world.at(1, ...nodes).placed).toEqual([]);
    expect(world.setPartition("Active").at(2, ...nodes).placed).toEqual(["k"]);
  });

  test("C-17, C-27 applications by submission, and the asks of each by priority and age", () => {
    const requests = [
      ...[aNode("n1", "m=9"), anApplication("x"), anApplication("y")],
      ...[anAsk("y", "y-1", "m=1"), anAsk("x", "x-1", "m=1"), anAsk("x", "x-2", "m=1")],
    ];
    expect(new World(config, profile).at(0, ...requests).placed).toEqual(["x-1", "x-2", "y-1"]);
    const urgent = anAsk("x", "x-0", "m=1", { priority: 1 });
    const world = new World(config, profile).at(0, ...requests, urgent);
    expect(world.placed).toEqual(["x-0", "x-1", "x-2", "y-1"]);
  });

  test("C-35 an ask above its quota is skipped", () => {
    const large = anAsk("x", "large", "m=1 q=2", { priority: 9 });
    const world = new World(config, profile);
    world.at(0, aNode("n1", "m=9 q=9"), anApplication("x"), large, anAsk("x", "small", "m=1 q=1"));
    expect(world.placed).toEqual(["small"]);
  });

  test("C-44, C-45, C-88 the first schedulable node that fits and is accepted is used", () => {
    const nodes = [
      aNode("n1", "m=9", { action: "CREATE_DRAIN" }),
      ...[aNode("n2", "m=1"), aNode("n3", "m=9"), aNode("n4", "m=9"), aNode("n5", "m=9")],
    ];
    const state = heard(config, [...nodes, anApplication("x"), anAsk("x", "k", "m=2")], profile);
    const asked: unknown[] = [];
    const { response } = advance(state, {}, 0, {
      predicate: (ask, node, allocate) => {
        asked.push([ask.key, node.id, allocate]);
        return node.id !== "n3" || "not there";
      },
    });
    expect(response.newAllocations).toMatchObject([{ allocationKey: "k", nodeID: "n4" }]);
    expect(asked).toEqual([
      ["k", "n3", true],
      ["k", "n4", true],
    ]);
  });

  test("C-11, C-29, C-77 reported placeholders are replaced, in their order", () => {
    const tg = { taskGroupName: "tg" };
    const reported = ["ph-2", "ph-1"].map((key) =>
      anAllocation("g", key, "m=1", "n1", { ...tg, placeholder: true }),
    );
    const world = new World(config, profile).at(0, aNode("n1", "m=2"), aGang("g", "m=2"));
    world.at(1, ...reported).at(2, anAsk("g", "r", "m=1", tg));
    const released = () => world.response?.releasedAllocations.map((one) => one.allocationKey);
    expect(released()).toEqual(["ph-2"]);
    world.at(3, aRelease("g", "ph-2"));
    expect(released()).toEqual(["ph-2", "ph-1"]);
  });
});
