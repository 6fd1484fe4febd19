import { expect, test } from "vitest";
import { advance } from "../../../../src/core/advance.js";
import type { Request } from "../../../../src/core/contract/input.js";
import { createState } from "../../../../src/core/create-state.js";
import { peekIndex } from "../../../../src/core/index/index-cache.js";
import { aConfig, aNode, anApplication, anAsk, aRelease } from "../../../../src/testing/index.js";

const keys = ["a", "b", "c"];
const succeeded = (key: string): Request => ({ ...aRelease("x", key), succeeded: true });
const stopping = (key: string): Request => ({
  kind: "allocation",
  applicationID: "x",
  allocationKey: key,
  nodeID: "n1",
  resourcePerAlloc: { m: 1 },
  stopsAt: 1000,
});

/** The surplus members of a running gang of three after some requests. */
function surplusAfter(minMember: number, requests: readonly Request[]): string[] {
  const submission = [
    aNode("n1", "m=9"),
    anApplication("x", { gang: { taskGroups: [{ name: "w", minMember }] } }),
    ...keys.map((key) => ({ ...anAsk("x", key, "m=1"), taskGroupName: "w" })),
  ];
  const start = createState({ config: aConfig("root.a"), profile: "batch" });
  const running = advance(start, { requests: submission }, 0).state;
  const { state } = advance(running, { requests }, 1);
  const gangs = [...(peekIndex(state)?.partitions[0]?.root.surplusGangs ?? [])];
  expect(gangs.every(({ hasSurplus }) => hasSurplus)).toBe(true);
  return gangs.flatMap((gang) => gang.listSurplus().flat()).map(({ shape }) => shape.key);
}

test.each<[string, number, Request[], string[]]>([
  ["a success at the minimum makes no surplus", 3, [succeeded("a")], []],
  ["a success above the minimum keeps the surplus", 2, [succeeded("a")], ["c"]],
  ["a failure uses up the surplus", 2, [aRelease("x", "a")], []],
  ["a stopping member uses up the surplus", 2, [stopping("a")], []],
  ["the success of a stopping member restores it", 2, [stopping("a"), succeeded("a")], ["c"]],
])("%s", (_, minMember, requests, surplus) => {
  expect(surplusAfter(minMember, requests)).toEqual(surplus);
});
