import { expect, test } from "vitest";
import { aGang, aNode, anAsk, aPlaceholder } from "../../../../src/testing/index.js";
import { openConfig, submit, World } from "../queue/world.js";

const queueName = "root.space";

/** The tag that gives a leaf its ceilings. */
function quota(memory: number) {
  const resources = { m: { value: memory }, c: { value: 9 } };
  return { "namespace.resourcequota": JSON.stringify({ resources }) };
}

test("L-16 a gang made infeasible by a lower quota blocks no other", () => {
  const world = new World(openConfig("{name: provided, create: true}", ""))
    .at(0, aNode("n1", "m=9 c=9"), submit("old", queueName, quota(4)), anAsk("old", "o-1", "m=3"))
    .at(1, aGang("f", "m=3", { queueName }), aPlaceholder("f", "f-1", "m=3", "tg"))
    .at(2, aGang("g", "c=1", { queueName }), aPlaceholder("g", "g-1", "c=1", "tg"));
  expect(world.placed).toEqual([]);
  expect(world.at(3, submit("more", queueName, quota(2))).placed).toEqual(["g-1"]);
});

test("L-16 an infeasible gang starts once its quota is raised again", () => {
  const world = new World(openConfig("{name: provided, create: true}", ""))
    .at(0, aNode("n1", "m=9 c=9"), submit("old", queueName, quota(4)), anAsk("old", "o-1", "m=2"))
    .at(1, aGang("f", "m=3", { queueName }), aPlaceholder("f", "f-1", "m=3", "tg"))
    .at(2, submit("lower", queueName, quota(2)));
  expect(world.placed).toEqual([]);
  expect(world.at(3, submit("higher", queueName, quota(9))).placed).toEqual(["f-1"]);
});
