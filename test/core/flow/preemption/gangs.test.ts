import { expect, test } from "vitest";
import type { Choices } from "../../../../src/core/model/profile/profile.js";
import {
  aConfig,
  aGang,
  aNode,
  anApplication,
  anAsk,
  aPlaceholder,
  aRelease,
} from "../../../../src/testing/index.js";
import { slow } from "../../../support/tiers.js";
import { World } from "../queue/world.js";

/** A node with two pods of no gang and, younger, a gang of two; `b` is promised half of it. */
function shared(choices: Partial<Choices> = {}): World {
  const config = aConfig("root.a", "root.b guaranteed v=2 patience=1s");
  return new World(config, "classic", {}, { choices })
    .at(0, aNode("n1", "v=4"), anApplication("b", { queueName: "root.b" }))
    .at(0, anApplication("plain", { queueName: "root.a" }), aGang("g", "v=2"))
    .at(1, anAsk("plain", "old-1", "v=1"), anAsk("plain", "old-2", "v=1"))
    .at(2, aPlaceholder("g", "ph-1", "v=1", "tg"), aPlaceholder("g", "ph-2", "v=1", "tg"));
}

/** Who goes for an ask of `b`. */
function goneFrom(world: World): readonly string[] | undefined {
  const preemptionPolicy = { allowPreemptSelf: true, allowPreemptOther: true };
  world.at(10_000, anAsk("b", "k", "v=2", { preemptionPolicy })).at(11_000);
  return world.response?.releasedAllocations.map(({ allocationKey }) => allocationKey);
}

test("C-166 with sparesGangs, ordinary allocations are preempted before gangs", slow, () => {
  expect(goneFrom(shared())).toEqual(["old-1", "old-2"]);
  expect(goneFrom(shared({ sparesGangs: false }))).toEqual(["ph-1", "ph-2"]);
});

test("C-166 a gang that is broken already is spared no more", () => {
  const broken = shared().at(3, aRelease("g", "ph-2"), anAsk("plain", "new", "v=1"));
  expect(goneFrom(broken)).toEqual(["new", "ph-1"]);
});

test("C-166 surplus members are preempted before required ones", slow, () => {
  const more = shared()
    .at(3, aRelease("plain", "old-1"), aRelease("plain", "old-2"))
    .at(4, anAsk("g", "r-1", "v=1", { taskGroupName: "tg" }))
    .at(5, aRelease("g", "ph-1", "PLACEHOLDER_REPLACED"))
    .at(6, anAsk("g", "r-2", "v=1", { taskGroupName: "tg" }))
    .at(7, aRelease("g", "ph-2", "PLACEHOLDER_REPLACED"))
    .at(8, anAsk("g", "r-3", "v=1", { taskGroupName: "tg" }), anAsk("plain", "new", "v=1"));
  expect(goneFrom(more)).toEqual(["new", "r-3"]);
});

test("C-166 necessary gang victims come from a single gang", () => {
  const config = aConfig("root.a", "root.b guaranteed v=2 patience=1s");
  const gangs = ["x", "y"].map((id) => aGang(id, "v=2"));
  const asks = [1, 2].flatMap((i) =>
    ["x", "y"].map((id) => aPlaceholder(id, `${id}-${i}`, "v=1", "tg")),
  );
  const world = new World(config, "classic", {}, { choices: { startGate: "off" } })
    .at(0, aNode("n1", "v=4"), anApplication("b", { queueName: "root.b" }), ...gangs)
    .at(1, ...asks.slice(0, 2))
    .at(2, ...asks.slice(2));
  expect(goneFrom(world)).toEqual(["x-1", "x-2"]);
});
