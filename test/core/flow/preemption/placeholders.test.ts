import { describe, expect, test } from "vitest";
import {
  aConfig,
  aGang,
  aNode,
  anApplication,
  anAsk,
  aPlaceholder,
  aRelease,
} from "../../../../src/testing/index.js";
import type { World } from "../queue/world.js";
import { World as Cluster, profiles } from "../queue/world.js";

const taker = { preemptionPolicy: { allowPreemptSelf: true, allowPreemptOther: true } };
const member = { taskGroupName: "tg" };
const wanted = anAsk("b", "k", "v=1", taker);

const gone = ({ response }: World) =>
  response?.releasedAllocations.map((one) => `${one.allocationKey} ${one.terminationType}`);

/** A gang of two placeholders fills the node, and queue b is promised half of it. */
const held = (profile: (typeof profiles)[number]) =>
  new Cluster(aConfig("root.a", "root.b guaranteed v=1 patience=1s"), profile)
    .at(0, aNode("n1", "v=2"), aGang("g", "v=2"), anApplication("b", { queueName: "root.b" }))
    .at(1, aPlaceholder("g", "ph-1", "v=1", "tg"), aPlaceholder("g", "ph-2", "v=1", "tg"));

describe.each(profiles)("%s: placeholders", (profile) => {
  test("G-49b C-220 C-221 a preempted placeholder is not replaced", () => {
    const world = held(profile).at(2, wanted).at(2000);
    expect(gone(world)).toEqual(["ph-1 PREEMPTED_BY_SCHEDULER"]);
    world.at(3000, anAsk("g", "r-1", "v=1", member), anAsk("g", "r-2", "v=1", member));
    expect(gone(world)).toEqual(["ph-2 PLACEHOLDER_REPLACED"]);
    world.at(4000, aRelease("g", "ph-1", "PREEMPTED_BY_SCHEDULER"));
    expect(world.placed).toEqual(["k"]);
    expect(world.app("g").taskGroups.get("tg")).toMatchObject({ replaced: 0, timedOut: 1 });
  });

  test("G-49b C-183 C-224 neither side of a replacement is preempted", () => {
    const world = held(profile)
      .at(2, wanted)
      .at(3, anAsk("g", "r-1", "v=1", member), anAsk("g", "r-2", "v=1", member));
    expect(gone(world)).toHaveLength(2);
    expect(gone(world.at(2000))).toEqual([]);
  });

  test("C-223 a member that waits for its placeholder does not preempt", () => {
    const config = aConfig("root.a guaranteed v=2 patience=1s", "root.b");
    const world = new Cluster(config, profile)
      .at(0, aNode("n1", "v=2"), aGang("g", "v=1"), anApplication("b", { queueName: "root.b" }))
      .at(1, anAsk("b", "x", "v=1"), anAsk("b", "y", "v=1"))
      .at(2, { ...aPlaceholder("g", "ph-1", "v=1", "tg"), priority: 1 })
      .at(3, anAsk("g", "r-1", "v=1", { ...member, ...taker }));
    expect(gone(world.at(2000))).toEqual([]);
  });

  test("C-221 a gang reclaims its guarantee one placeholder at a time", () => {
    const config = aConfig("root.a", "root.b guaranteed v=2 patience=1s");
    const world = new Cluster(config, profile)
      .at(0, aNode("n1", "v=2"), anApplication("x", { queueName: "root.a" }))
      .at(0, aGang("g", "v=2", { queueName: "root.b" }))
      .at(1, anAsk("x", "x-1", "v=1"), anAsk("x", "x-2", "v=1"))
      .at(
        2,
        ...["ph-1", "ph-2"].map((key) => ({ ...aPlaceholder("g", key, "v=1", "tg"), ...taker })),
      );
    expect(gone(world.at(2000))).toEqual(["x-1 PREEMPTED_BY_SCHEDULER"]);
    world.at(3000, aRelease("x", "x-1", "PREEMPTED_BY_SCHEDULER"));
    expect(world.placed).toEqual(["ph-1"]);
    expect(gone(world.at(17_000))).toEqual(["x-2 PREEMPTED_BY_SCHEDULER"]);
    expect(world.at(18_000, aRelease("x", "x-2", "PREEMPTED_BY_SCHEDULER")).placed).toEqual([
      "ph-2",
    ]);
  });
});
