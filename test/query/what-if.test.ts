import { expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import type { Request } from "../../src/core/contract/input.js";
import { createState } from "../../src/core/create-state.js";
import { peekIndex } from "../../src/core/index/index-cache.js";
import type { SchedulerState } from "../../src/core/model/state.js";
import { whatIf } from "../../src/query/what-if.js";
import {
  aConfig,
  aGang,
  aNode,
  anApplication,
  anAsk,
  aPlaceholder,
  aRelease,
} from "../../src/testing/index.js";
import { countWork } from "../support/count-work.js";
import { slow } from "../support/tiers.js";

/** Two nodes of 4, and a job that has 2 of the 4 that its queue may have. */
function cluster(): SchedulerState {
  const config = aConfig("root.a", "root.b max m=4");
  const requests = [
    aNode("n1", "m=4"),
    aNode("n2", "m=4"),
    anApplication("old", { queueName: "root.b" }),
    anAsk("old", "o", "m=2"),
  ];
  return advance(createState({ profile: "classic", config }), { requests }, 0).state;
}

function aWholeGang(id: string, members: number, queueName = "root.a"): Request[] {
  const keys = Array.from({ length: members }, (_, i) => `${id}-${i}`);
  const gang = aGang(id, `m=${2 * members}`, { queueName });
  return [gang, ...keys.map((key) => aPlaceholder(id, key, "m=2", "tg"))];
}

test("a gang that fits gets its nodes, and the state keeps its index", () => {
  const state = cluster();
  const index = peekIndex(state);
  const { placed, waiting, delayed, evicted, refused } = whatIf(state, {
    requests: aWholeGang("g", 3),
  });
  expect(placed.map(({ allocationKey, nodeID, at }) => [allocationKey, nodeID, at])).toEqual([
    ["g-0", "n1", 0],
    ["g-1", "n2", 0],
    ["g-2", "n2", 0],
  ]);
  expect([waiting, delayed, evicted, refused]).toEqual([[], [], [], []]);
  expect(peekIndex(state)).toBe(index);
});

test("L-02 a gang that does not fit gets a pending reason", () => {
  const { placed, waiting, explanations } = whatIf(cluster(), {
    requests: aWholeGang("g", 2, "root.b"),
    explain: [{ applicationID: "g" }, { applicationID: "old" }],
  });
  expect(placed).toEqual([]);
  const obstacle = { kind: "start-gate", used: 2, max: 4 };
  expect(waiting).toMatchObject([{ applicationID: "g", allocationKey: "g-0", obstacle }]);
  expect(explanations).toMatchObject([
    {
      applicationID: "g",
      obstacle,
      remedies: [{ changes: [{ kind: "raise-max", to: 6 }] }, {}],
    },
  ]);
});

test("a recipe changes one number of the configuration in force", () => {
  const waiting = [
    anApplication("next", { queueName: "root.b" }),
    anAsk("next", "first", "m=2"),
    anAsk("next", "second", "m=2"),
  ];
  const { state } = advance(cluster(), { requests: waiting }, 0);
  const { placed } = whatIf(state, {
    config: (draft) => {
      const queue = draft.partitions[0]?.root.queues[1];
      if (queue !== undefined) queue.max["m"] = 6;
    },
  });
  expect(placed.map(({ allocationKey }) => allocationKey)).toEqual(["second"]);
});

test("an invalid configuration is rejected", () => {
  const { refused } = whatIf(cluster(), { config: aConfig("root.b.c") });
  expect(refused).toMatchObject([{ kind: "rejectedConfig", code: "CFG_QUEUE_TYPE" }]);
});

test("work that goes first delays other work, and removing a node evicts its allocations", () => {
  const late = [anApplication("late", { queueName: "root.a" }), anAsk("late", "l", "m=4")];
  const state = advance(cluster(), { requests: late, maxSteps: 0 }, 0).state;
  const first = anAsk("old", "more", "m=2", { priority: 9 });
  expect(whatIf(state, { requests: [aNode("n2", "m=2", { action: "UPDATE" })] })).toMatchObject({
    placed: [],
    delayed: [{ applicationID: "late", allocationKey: "l", at: null, otherwiseAt: 0 }],
  });
  expect(whatIf(state, { requests: [first, aRelease("nobody", "x")] }).ignored).toHaveLength(1);
  const gone = aNode("n1", "", { action: "DECOMISSION" });
  expect(whatIf(state, { requests: [gone] }).evicted).toMatchObject([{ allocationKey: "o" }]);
});

test("S-50 releases are confirmed as time passes, so a timed-out gang is removed", () => {
  const { state } = advance(cluster(), { requests: aWholeGang("g", 3) }, 0);
  const waits = [anApplication("x"), anAsk("x", "big", "m=4")];
  const timeout = state.profile.timing.placeholderTimeout;
  expect(whatIf(state, { requests: waits, advanceBy: timeout - 1 }).placed).toEqual([]);
  const { placed, evicted } = whatIf(state, { requests: waits, advanceBy: timeout });
  expect(placed).toMatchObject([{ allocationKey: "big", at: timeout }]);
  expect(evicted).toEqual([]);
});

test("L-03 a dry run of a gang costs at most three submissions, whatever is pending", slow, () => {
  const crowd: Request[] = Array.from({ length: 300 }, (_, i) => aNode(`n${i}`, "m=4"));
  crowd.push(anApplication("full", { queueName: "root.b" }));
  for (let i = 0; i < 1000; i++) crowd.push(anAsk("full", `f-${i}`, `m=${1 + (i % 3)}`));
  const { state } = advance(cluster(), { requests: crowd }, 0);
  const requests = aWholeGang("g", 8);
  const question = countWork(() => void whatIf(state, { requests }));
  const submission = countWork(() => void advance(state, { requests }, 0));
  expect(question.filed).toBeLessThanOrEqual(3 * submission.filed);
  expect(question.nodes).toBeLessThanOrEqual(3 * submission.nodes);
  expect(question.vain).toBeLessThanOrEqual(3 * submission.vain + 3);
});

test.each([
  [{ requests: [null] }, "`requests[0]` must be an object, got null"],
  [{ requests: aNode("n3", "m=4") }, "`requests` must be an array"],
  [{ requests: null, advanceBy: 1 }, "`requests` must be an array"],
  [{ requests: "ask" }, "`requests` must be an array"],
  [{ requests: [{ kind: "addApplication" }] }, "must be a request with applicationID"],
  [{ explain: { applicationID: "old" } }, "`explain` must be an array"],
  [{ explain: ["old"] }, "`explain[0]` must be an object"],
  [[aNode("n3", "m=4")], "`proposal` must be an object"],
  [null, "`proposal` must be an object"],
])("a malformed proposal gets a clear error: %j", (proposal, message) => {
  const call = () => whatIf(cluster(), proposal as never);
  expect(call).toThrow(RangeError);
  expect(call).toThrow(message);
});
