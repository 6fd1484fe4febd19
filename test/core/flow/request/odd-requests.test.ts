import { describe, expect, test } from "vitest";
import { advance } from "../../../../src/core/advance.js";
import type { Request } from "../../../../src/core/contract/input.js";
import { createState } from "../../../../src/core/create-state.js";
import { checkStep } from "../../../../src/query/check-step.js";
import { hash } from "../../../../src/query/hash.js";
import {
  aConfig,
  aGang,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  aPlaceholder,
  resources,
} from "../../../../src/testing/index.js";
import { World } from "../queue/world.js";

const start = createState({ config: aConfig("root.a") });

function answer(...requests: Request[]) {
  return advance(start, { requests }, 0);
}

describe("an empty partition name is the default one, also in refusals", () => {
  const partitionName = "";
  test.each<[string, Request]>([
    ["application", anApplication("", { partitionName })],
    ["ask", anAsk("nobody", "k", "m=1", { partitionName })],
    ["node", aNode("n1", "m=-1", { partitionName })],
  ])("2.2 %s", (_, request) => {
    const [effect] = answer(request).response.effects;
    expect(effect).toMatchObject({ partitionName: "default" });
    expect(effect?.kind).toMatch(/^rejected/);
  });
});

describe("G-85 allocations that come with a node", () => {
  const { kind: _, ...existing } = anAllocation("app", "k", "m=1", "n1");

  test("one that names another partition rejects the node", () => {
    const node = aNode("n1", "m=1", {
      existingAllocations: [{ ...existing, partitionName: "other" }],
    });
    const { response } = answer(anApplication("app"), node);
    expect(response.rejectedNodes.map(({ code }) => code)).toEqual(["PARTITION_UNKNOWN"]);
  });

  test("G-86 one that is listed twice counts once, also at the edge of what is exact", () => {
    const half = { ...existing, resourcePerAlloc: { m: 2 ** 52 + 1 } };
    const node = aNode("n1", "m=1", { existingAllocations: [half, half] });
    const { response, state } = answer(anApplication("app"), node);
    expect(response.rejectedNodes).toEqual([]);
    expect(state.partitions[0]?.allocationCount).toBe(1);
  });
});

test("L-20 a capacity beyond what a double holds comes down to the last unit", () => {
  const most = Number.MAX_SAFE_INTEGER;
  const world = new World(aConfig("root.a"))
    .at(0, aNode("n1", `m=${most - 1}`))
    .at(1, aNode("n2", `m=${most}`))
    .at(2, { kind: "node", nodeID: "n2", action: "DECOMISSION" });
  expect(world.partition.total).toEqual({ m: most - 1 });
});

const noWhole = [Number.NaN, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, 0.5];

describe("L-23 a number that is not whole is rejected", () => {
  const app = anApplication("app");
  const { kind: _, ...existing } = anAllocation("app", "k", "m=1", "n1");
  const rows: [string, (odd: number) => Request, string][] = [
    ["the priority of an ask", (priority) => anAsk("app", "k", "m=1", { priority }), "INVALID_ASK"],
    [
      "the time-out of an ask",
      (odd) => anAsk("app", "k", "m=1", { executionTimeoutMilliSeconds: odd }),
      "INVALID_ASK",
    ],
    [
      "the repeat of an ask",
      (maxAllocations) => anAsk("app", "k", "m=1", { maxAllocations }),
      "INVALID_ASK",
    ],
    [
      "the priority of an allocation",
      (priority) => ({ kind: "allocation", ...existing, priority }),
      "INVALID_ASK",
    ],
    [
      "the priority of an allocation that comes with its node",
      (priority) =>
        aNode("n2", "m=1", { existingAllocations: [{ ...existing, nodeID: "n2", priority }] }),
      "INVALID_ASK",
    ],
    [
      "the time-out of an application",
      (odd) => anApplication("other", { executionTimeoutMilliSeconds: odd }),
      "INVALID_RESOURCE",
    ],
    [
      "the start deadline of an application",
      (odd) => anApplication("other", { startDeadlineMilliSeconds: odd }),
      "INVALID_RESOURCE",
    ],
  ];
  const all = rows.flatMap(([what, request, code]) =>
    noWhole.map((odd) => ({ what, odd, request: request(odd), code })),
  );
  test.each(all)("L-23 $what: $odd", ({ request, code }) => {
    const { effects } = answer(aNode("n1", "m=9"), app, request).response;
    expect(effects.slice(2)).toMatchObject([{ code }]);
  });

  test.each([2 ** 31, -(2 ** 31) - 1])("L-23 so is a priority of more than 32 bits: %d", (odd) => {
    const { response } = answer(app, anAsk("app", "k", "m=1", { priority: odd }));
    expect(response.rejectedAllocations).toMatchObject([{ code: "INVALID_ASK" }]);
  });
});

test("I-22, G-60 asks dropped by a full release are reported if askReleases is apart", () => {
  const state = createState({
    config: aConfig("root.a"),
    profile: "classic",
    choices: { releaseAllTakesAsks: true },
  });
  const asked = advance(state, { requests: [anApplication("app"), anAsk("app", "k", "m=1")] }, 0);
  const all = { kind: "releaseAllocation", applicationID: "app" } as const;
  const { state: after, response } = advance(
    asked.state,
    { requests: [{ ...all, terminationType: "STOPPED_BY_RM" }] },
    1,
  );
  expect(response.releasedAllocationAsks.map(({ allocationKey }) => allocationKey)).toEqual(["k"]);
  expect(checkStep(asked.state, response, after)).toEqual([]);
});

test("X-03 the next wake is always an instant that can be advanced to", () => {
  const now = Number.MAX_SAFE_INTEGER - 10;
  const requests = [aNode("n1", "m=2"), aGang("g", "m=2"), aPlaceholder("g", "ph", "m=2", "tg")];
  const { state, response } = advance(start, { requests }, now);
  expect(response.wakeAt).toBe(Number.MAX_SAFE_INTEGER);
  expect(advance(state, {}, Number.MAX_SAFE_INTEGER).response.releasedAllocations).toHaveLength(1);
});

test.each([...noWhole, -1])("L-23 a budget of %s steps is the caller's bug", (maxSteps) => {
  expect(() => advance(start, { maxSteps }, 0)).toThrow(
    "`input.maxSteps` must be a non-negative integer",
  );
});

test("X-01 of tags that differ in case the same one counts, whatever their order", () => {
  const asked = (tags: Record<string, string>) =>
    hash(answer(anApplication("app"), anAsk("app", "k", "m=1", { tags })).state);
  expect(asked({ creationTime: "1", CREATIONTIME: "2" })).toBe(
    asked({ CREATIONTIME: "2", creationTime: "1" }),
  );
});

test("L-20, Q-06 a cluster beyond 2^53 stays exact, whatever is remembered between calls", () => {
  const most = Number.MAX_SAFE_INTEGER;
  const nodes = [aNode("n1", `m=${most}`), aNode("n2", `m=${most}`), aNode("n3", "m=1")];
  const { state } = answer(...nodes);
  const gone = ["n1", "n2"].map(
    (nodeID) => ({ kind: "node", nodeID, action: "DECOMISSION" }) as const,
  );
  for (const known of [state, Object.freeze({ ...state })]) {
    const [partition] = advance(known, { requests: gone }, 1).state.partitions;
    expect(partition?.total).toEqual(resources("m=1"));
  }
});

test.each([1.5, -1, Number.NaN])("a time of %s throws an error that names it", (now) => {
  expect(() => advance(createState({ config: { partitions: [] } }), {}, now)).toThrow(
    `advance: \`now\` must be an integer (ms) of at least state.now (0), got ${now}`,
  );
});
