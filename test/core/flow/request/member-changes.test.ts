import { describe, expect, test } from "vitest";
import type { ProfileName } from "../../../../src/core/model/profile/profile.js";
import { usageKey } from "../../../../src/core/model/queue/usage.js";
import {
  aConfig,
  aGang,
  aNode,
  anApplication,
  anAsk,
  anAskRelease,
  aPlaceholder,
  aRelease,
  resources,
} from "../../../../src/testing/index.js";
import { profiles, removal, World } from "../queue/world.js";

const tg = { taskGroupName: "tg" };

/** A gang of one whose real member waits for the end of its placeholder. */
const inTakeover = (profile: ProfileName) =>
  new World(aConfig("root.a"), profile)
    .at(0, aNode("n1", "m=9"), aGang("g", "m=2"), aPlaceholder("g", "ph", "m=2", "tg"))
    .at(1, anAsk("g", "r", "m=2", tg));

describe.each(profiles)("%s: members that change or go", (profile) => {
  test("C-133 a placeholder without task group is an ordinary ask", () => {
    const world = new World(aConfig("root.a"), profile);
    world.at(0, aNode("n1", "m=9"), anApplication("x"));
    world.at(1, anAsk("x", "k", "m=1", { placeholder: true }));
    expect(world.response?.newAllocations).toMatchObject([{ placeholder: false }]);
    expect(world.app("x").allocated).toEqual(resources("m=1"));
  });

  test("C-138 another size of a placeholder changes what placeholders hold", () => {
    const world = new World(aConfig("root.a"), profile);
    world.at(0, aNode("n1", "m=9"), aGang("g", "m=2"), aPlaceholder("g", "ph", "m=2", "tg"));
    world.at(1, aPlaceholder("g", "ph", "m=3", "tg"));
    expect(world.app("g").allocatedPlaceholder).toEqual(resources("m=3"));
    expect(world.app("g").allocated).toEqual({});
    expect(world.queue("root.a").allocated).toEqual(resources("m=3"));
  });

  test("C-138 that of a replacing ask counts when it is placed", () => {
    const world = inTakeover(profile).at(2, anAsk("g", "r", "m=1", tg));
    expect(world.queue("root.a").allocated).toEqual(resources("m=2"));
    world.at(3, aRelease("g", "ph", "PLACEHOLDER_REPLACED"));
    expect(world.queue("root.a").allocated).toEqual(resources("m=1"));
  });

  test("C-141 a user holds nothing after the end of everything, whatever is pending", () => {
    const world = new World(aConfig("root.a"), profile);
    world.at(0, aNode("n1", "m=9"), anApplication("x"), anAsk("x", "k", "m=5"));
    world.at(1, anAsk("x", "late", "m=20"));
    world.at(2, {
      kind: "releaseAllocation",
      applicationID: "x",
      terminationType: "STOPPED_BY_RM",
    });
    expect(world.partition.users.get(usageKey("u", "root"))?.allocated ?? {}).toEqual({});
  });

  test.each([
    ["the placeholder ends in another way", aRelease("g", "ph"), "m=2", "m=2"],
    ["the parked ask is withdrawn", anAskRelease("g", "r"), "m=2", ""],
    ["the application is removed", removal("g"), "", ""],
  ])("C-117, C-146 nothing hangs when %s", (_, request, first, last) => {
    const world = inTakeover(profile).at(2, request);
    expect(world.queue("root").allocated).toEqual(resources(first));
    world.at(3, aRelease("g", "ph", "PLACEHOLDER_REPLACED"));
    expect(world.queue("root").allocated).toEqual(resources(last));
    expect(world.queue("root").pending).toEqual({});
  });
});
