import { expect, test } from "vitest";
import { advance, createState } from "../../../../src/index.js";
import { aNode, anApplication, aPlaceholder } from "../../../../src/testing/index.js";

const root = { name: "root", submitAcl: "*", queues: [{ name: "a" }] };
const config = { partitions: [{ name: "default", root }] };

test.each([
  [{}, [expect.stringContaining("placeholderAsk")], 1],
  [{ placeholderAsk: { gpu: 16 } }, [], 0],
  [{ gang: { taskGroups: [{ name: "w", minMember: 2 }] } }, [], 0],
])("placeholders start in part only with a warning: %j", (declared, messages, starts) => {
  const placeholders = ["p0", "p1"].map((key) => aPlaceholder("g", key, "gpu=8", "w"));
  const requests = [aNode("n1", "gpu=8"), anApplication("g", declared), ...placeholders];
  const { response } = advance(createState({ config, profile: "batch" }), { requests }, 0);
  expect(response.warnings?.map(({ message }) => message) ?? []).toEqual(messages);
  expect(response.newAllocations).toHaveLength(starts);
});
