import { describe, expect, test } from "vitest";
import { aGang, aNode, anAsk, aPlaceholder, aRelease } from "../../../src/testing/index.js";
import { openConfig, removal, submit, World } from "../../core/flow/queue/world.js";

const config = openConfig("{name: provided}", "queues: [{name: a, maxapplications: 1}]");
const work = (id: string) => [submit(id, "root.a"), anAsk(id, `${id}-1`, "m=1")];

describe("Q-93 a gang whose driver has ended, and that still has a placeholder,", () => {
  function start() {
    const gang = [aGang("g", "m=1", { queueName: "root.a" }), aPlaceholder("g", "ph", "m=1", "tg")];
    const world = new World(config, "batch").at(0, aNode("n1", "m=9"), ...gang);
    expect(world.at(1, anAsk("g", "driver", "m=1"), ...work("x"), ...work("y")).placed).toEqual([
      "driver",
    ]);
    expect(world.at(2, aRelease("g", "driver")).placed).toEqual([]);
    return world;
  }

  test("runs again in its own application slot", () => {
    const world = start().at(3, anAsk("g", "retry", "m=1"));
    expect(world.placed).toEqual(["retry"]);
    expect(world.at(4, removal("g")).placed).toEqual(["x-1"]);
  });

  test.each([
    ["it is removed", removal("g")],
    ["the placeholder is released", aRelease("g", "ph")],
  ])("frees one application slot when %s", (_, request) => {
    expect(start().at(3, request).placed).toEqual(["x-1"]);
  });
});
