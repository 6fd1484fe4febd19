import { expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import type { AddApplication, Request } from "../../src/core/contract/input.js";
import { createState } from "../../src/core/create-state.js";
import { peekIndex } from "../../src/core/index/index-cache.js";
import type { SchedulerState } from "../../src/core/model/state.js";
import type { RunTimes } from "../../src/query/estimate-start/run-times.js";
import { estimateStart } from "../../src/query/estimate-start.js";
import {
  aConfig,
  aGang,
  aNode,
  anApplication,
  anAsk,
  aPlaceholder,
} from "../../src/testing/index.js";

const minute = 60_000;

function after(at: number, ...requests: readonly Request[]): SchedulerState {
  const nodes = [aNode("n1", "m=4"), aNode("n2", "m=4")];
  const first = [anApplication("first"), anAsk("first", "f1", "m=4"), anAsk("first", "f2", "m=3")];
  const start = advance(
    createState({ profile: "classic", config: aConfig() }),
    { requests: [...nodes, ...first] },
    0,
  );
  return advance(start.state, { requests }, at).state;
}

const waiting = [anApplication("next"), anAsk("next", "a", "m=1"), anAsk("next", "b", "m=3")];

test("an ask starts when capacity is freed, and an application with its last ask", () => {
  const state = after(minute, ...waiting);
  const index = peekIndex(state);
  const runtimes: RunTimes = ({ allocationKey }) =>
    allocationKey === "f1"
      ? 5 * minute
      : { best: 2 * minute, likely: 4 * minute, worst: 9 * minute };
  expect(estimateStart(state, { applicationID: "next" }, { runtimes })).toEqual({
    best: 2 * minute,
    likely: 4 * minute,
    worst: 5 * minute,
    endless: [],
    overdue: [],
  });
  expect(estimateStart(state, { applicationID: "first" }, { runtimes })).toBeUndefined();
  expect(estimateStart(state, { applicationID: "nobody" }, { runtimes })).toBeUndefined();
  expect(peekIndex(state)).toBe(index);
});

test("endless and overdue applications are named", () => {
  const state = after(3 * minute, ...waiting);
  const question = { applicationID: "next", allocationKey: "b" };
  const forever = estimateStart(state, question, { runtimes: () => undefined });
  expect(forever).toMatchObject({ best: null, likely: null, worst: null, endless: ["first"] });
  const late = estimateStart(state, question, { runtimes: () => minute });
  expect(late).toMatchObject({ likely: 3 * minute, overdue: ["first"] });
});

test("S-36 gangs ahead get their members, run and end; a timed-out gang never starts", () => {
  const gang = (id: string, more: Partial<AddApplication> = {}) => [
    aGang(id, "m=8", more),
    aPlaceholder(id, `${id}-1`, "m=4", "tg"),
    aPlaceholder(id, `${id}-2`, "m=4", "tg"),
  ];
  const state = after(
    0,
    ...gang("g"),
    ...gang("h"),
    ...gang("late", { startDeadlineMilliSeconds: 5 * minute }),
  );
  const startOf = (applicationID: string, runtime: number) =>
    estimateStart(state, { applicationID }, { runtimes: () => runtime })?.likely;
  expect([startOf("g", minute), startOf("h", minute)]).toEqual([minute, 2 * minute]);
  expect([startOf("late", minute), startOf("late", 2 * minute)]).toEqual([3 * minute, null]);
});

test("L-10 an incomplete gang releases its placeholders at the timeout", () => {
  const gang = [aGang("g", "m=6"), ...["p", "q"].map((key) => aPlaceholder("g", key, "m=3", "tg"))];
  const requests = [aNode("n1", "m=4"), ...gang, anApplication("next"), anAsk("next", "a", "m=2")];
  const start = createState({
    profile: "classic",
    config: aConfig(),
    choices: { startGate: "off" },
  });
  const { state } = advance(start, { requests }, 0);
  const estimate = estimateStart(state, { applicationID: "next" }, { runtimes: () => undefined });
  expect(estimate?.likely).toBe(state.profile.timing.placeholderTimeout);
});
