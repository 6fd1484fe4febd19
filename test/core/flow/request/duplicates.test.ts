import { describe, expect, test } from "vitest";
import { applyRecorded } from "../../../../src/core/apply-recorded.js";
import { advance, createState, listAllocations, type Request } from "../../../../src/index.js";
import {
  aConfig,
  aGang,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  aPlaceholder,
  aRelease,
} from "../../../../src/testing/index.js";

const bob = { ugi: { user: "bob" } };
const gangOf = (minMember: number, more = {}) =>
  anApplication("job", { gang: { taskGroups: [{ name: "w", minMember }] }, ...more });
const members = (keys: string, size = "gpu=8") =>
  keys.split(" ").map((key) => anAsk("job", key, size, { taskGroupName: "w" }));
const placeholders = (keys: string) =>
  keys.split(" ").map((key) => aPlaceholder("job", key, "gpu=8", "w"));
const succeed = (key: string) => ({ ...aRelease("job", key), succeeded: true });
const other = [anApplication("other"), anAsk("other", "o", "gpu=8")];

describe.each(["batch", "modern", "classic"] as const)("A-07 under %s", (profile) => {
  /** Plays the calls a second apart, on nodes of 8 GPUs. `rejected` is of the last call. */
  function play(nodes: number, ...calls: Request[][]) {
    const requests = Array.from({ length: nodes }, (_, i) => aNode(`n${i}`, "gpu=8"));
    const start = createState({ config: aConfig("root.a", "root.b"), profile });
    let [before, next] = [start, advance(start, { requests }, 0)];
    for (const call of calls) {
      before = next.state;
      next = advance(before, { requests: call }, before.now + 1000);
    }
    const { state, response } = next;
    const running = listAllocations(state)
      .filter(({ applicationID }) => applicationID === "job")
      .map(({ allocationKey, resourcePerAlloc }) => `${allocationKey}:${resourcePerAlloc.gpu}`);
    const call = { at: state.now, requests: calls.at(-1), effects: response.effects };
    expect(listAllocations(applyRecorded(before, call).state)).toEqual(listAllocations(state));
    const rejected = response.rejectedAllocations.map(({ allocationKey }) => allocationKey);
    return { running: running.sort().join(" "), rejected: rejected.join(" ") };
  }

  test.each<[string, Request[], string]>([
    ["smaller members", [gangOf(2), ...members("a b", "gpu=1")], "a b"],
    ["larger members, and one more", [gangOf(2), ...members("a c", "gpu=16")], "a c"],
    ["another user", [gangOf(2, bob), ...members("c d")], "c d"],
    ["an invalid user", [gangOf(2, { ugi: { user: "" } }), ...members("c d")], "c d"],
    ["another queue", [gangOf(2, { queueName: "root.b" }), ...members("c d")], "c d"],
    ["another minimum", [gangOf(3), ...members("c d e")], "c d e"],
    ["an invalid gang", [anApplication("job", { gang: {} }), ...members("c")], "c"],
    ["no gang", [anApplication("job"), ...members("c")], "c"],
    ["another job before its asks", [gangOf(2, bob), ...other, ...members("c d")], "c d"],
    [
      "an update before its asks",
      [
        gangOf(2, bob),
        { kind: "updateApplication", applicationID: "job" },
        ...members("a", "gpu=1"),
      ],
      "a",
    ],
    ["a reported member", [gangOf(2, bob), anAllocation("job", "a", "gpu=1", "n0")], "a"],
  ])("a duplicate with %s leaves the running job as it is", (_, duplicate, rejected) => {
    const result = play(5, [gangOf(2), ...members("a b")], duplicate);
    expect(result).toEqual({ running: "a:8 b:8", rejected });
  });

  test("a gang that is submitted again just after its success does not start in part", () => {
    const job = [gangOf(2), ...members("a b")];
    const result = play(2, job, other, [succeed("a"), succeed("b")], job);
    expect(result).toEqual({ running: "", rejected: "a b" });
  });

  describe("a gang of placeholders that is submitted again", () => {
    const job = [aGang("job", "gpu=16"), ...placeholders("p q")];
    const confirmations = ["p", "q"].map((key) => aRelease("job", key, "PLACEHOLDER_REPLACED"));
    const started = [job, members("a b"), confirmations];

    test("gets no placeholder while its first run waits", () => {
      const again = [aGang("job", "gpu=16"), ...placeholders("r s")];
      expect(play(0, job, again).rejected).toBe("r s");
    });

    test("gets none while that runs", () => {
      expect(play(3, ...started, job)).toEqual({ running: "a:8 b:8", rejected: "p q" });
    });

    test("gets none just after its end", () => {
      const result = play(2, ...started, other, [succeed("a"), succeed("b")], job);
      expect(result).toEqual({ running: "", rejected: "p q" });
    });
  });

  test.each<[string, Request[], Request[], string]>([
    ["a whole repeated call", [gangOf(2), ...members("a")], [gangOf(2), ...members("a b")], "a b"],
    ["a surplus member", [gangOf(1), ...members("a")], [gangOf(1), ...members("b")], "a b"],
    ["a task", [anApplication("job")], [anApplication("job"), ...members("a")], "a"],
    [
      "the last placeholder",
      [aGang("job", "gpu=16"), ...placeholders("p")],
      [aGang("job", "gpu=16"), ...placeholders("q")],
      "p q",
    ],
  ])("a repeated addApplication does not cost %s", (_, first, second, keys) => {
    expect(play(2, first, second)).toEqual({ running: keys.replace(/\w/g, "$&:8"), rejected: "" });
  });

  test("a repetition costs no ask after later members have started, or after a raise", () => {
    const taskGroups = [{ name: "w", minMember: 1 }];
    const spark = anApplication("job", { gang: { taskGroups, minResources: { gpu: 24 } } });
    const later = play(3, [spark, ...members("a")], members("b"), [spark, ...members("c")]);
    expect(later).toEqual({ running: "a:8 b:8 c:8", rejected: "" });
    const raise = { kind: "updateGang", applicationID: "job", gang: gangOf(2).gang } as const;
    const raised = play(2, [gangOf(1), ...members("a")], [raise], [gangOf(2), ...members("b")]);
    expect(raised).toEqual({ running: "a:8 b:8", rejected: "" });
  });

  test("an ask is valid again in the next call, or behind a release of the running job", () => {
    const [job, duplicate] = [
      [gangOf(1), ...members("a")],
      [gangOf(1, bob), ...members("b", "gpu=1")],
    ];
    expect(play(2, job, duplicate, members("b")).running).toBe("a:8 b:8");
    const result = play(2, job, [...duplicate, aRelease("job", "a"), ...members("b")]);
    expect(result).toEqual({ running: "b:8", rejected: "b" });
  });

  test("the id is free after removeApplication", () => {
    const again = [{ kind: "removeApplication", applicationID: "job" } as const, gangOf(1, bob)];
    const result = play(1, [gangOf(1), ...members("a")], [...again, ...members("a", "gpu=1")]);
    expect(result).toEqual({ running: "a:1", rejected: "" });
  });
});
