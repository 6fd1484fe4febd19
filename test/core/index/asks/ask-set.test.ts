import { expect, test } from "vitest";
import { advance } from "../../../../src/core/advance.js";
import type { AllocationAsk } from "../../../../src/core/contract/input.js";
import { createState } from "../../../../src/core/create-state.js";
import { peekIndex } from "../../../../src/core/index/index-cache.js";
import { aConfig, anApplication, anAsk } from "../../../../src/testing/index.js";

/** The keys in each ask set after one call. */
function setsOf(...asks: readonly AllocationAsk[]): string[][] {
  const start = createState({ config: aConfig("root.a"), profile: "batch" });
  const { state } = advance(start, { requests: [anApplication("x"), ...asks] }, 0);
  const askSets = peekIndex(state)?.partitions[0]?.applications.get("x")?.askSets.values() ?? [];
  return [...askSets].map(({ asks }) => [...asks].map(({ shape }) => shape.key));
}

const member = (key: string): AllocationAsk => ({ ...anAsk("x", key, "m=1"), taskGroupName: "w" });

test.each<[string, Partial<AllocationAsk>]>([
  ["size", { resourceAsk: { m: 2 } }],
  ["task group", { taskGroupName: "v" }],
  ["required node", { tags: { "yunikorn.apache.org/requiredNode": "n1" } }],
  ["placeholder flag", { placeholder: true }],
])("an ask with another %s does not join the set of the ask before it", (_, fields) => {
  const sets = setsOf(member("a"), member("b"), { ...member("c"), ...fields }, member("d"));
  expect(sets).toEqual([["a", "b", "d"], ["c"]]);
});

test("a placeholder does not join an ask without a task group", () => {
  const sets = setsOf(anAsk("x", "a", "m=1"), { ...member("b"), placeholder: true });
  expect(sets).toEqual([["a"], ["b"]]);
});
