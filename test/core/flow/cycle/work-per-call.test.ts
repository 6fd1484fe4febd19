import { expect, test } from "vitest";
import { advance, createState } from "../../../../src/index.js";
import { aConfig, aNode, anApplication, anAsk } from "../../../../src/testing/index.js";

const nodeIDs = ["n1", "n2", "n3", "n4"];

/** Only n1 is too small for `m=2`. */
function aCluster() {
  const requests = [
    ...nodeIDs.map((id) => aNode(id, id === "n1" ? "m=1" : "m=4")),
    ...["x", "y"].map((id) => anApplication(id, { queueName: "root.a" })),
  ];
  return advance(createState({ profile: "classic", config: aConfig("root.a") }), { requests }, 0)
    .state;
}

test("C-281 the predicate sees only nodes with capacity, up to the first it accepts", () => {
  const seen: string[] = [];
  advance(aCluster(), { requests: [anAsk("x", "k", "m=2")] }, 0, {
    predicate: (_, { id }) => {
      seen.push(id);
      return id === "n3" || "refused";
    },
  });
  expect(seen).toEqual(["n2", "n3"]);
});

test("C-289 a call shares the rows that it does not change with the previous state", () => {
  const state = aCluster();
  const [before] = state.partitions;
  const [after] = advance(state, { requests: [anAsk("x", "k", "m=2")] }, 0).state.partitions;
  expect(nodeIDs.filter((id) => after?.nodes.get(id) !== before?.nodes.get(id))).toEqual(["n2"]);
  expect(
    ["x", "y"].filter((id) => after?.applications.get(id) !== before?.applications.get(id)),
  ).toEqual(["x"]);
});
