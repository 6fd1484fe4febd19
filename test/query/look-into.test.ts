import { expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import type { HostCallbacks } from "../../src/core/contract/host.js";
import type { Request } from "../../src/core/contract/input.js";
import { createState } from "../../src/core/create-state.js";
import { peekIndex } from "../../src/core/index/index-cache.js";
import { obstacles } from "../../src/query/obstacles.js";
import { outstanding } from "../../src/query/outstanding.js";
import { aConfig, aNode, anApplication, anAsk } from "../../src/testing/index.js";
import { countWork } from "../support/count-work.js";

const conditionsOf = (reason: string) => () => ({ key: reason, refuse: () => reason });
const [host, other]: HostCallbacks[] = [
  { conditionsOf: conditionsOf("a taint") },
  { conditionsOf: conditionsOf("too far") },
];

/** A hundred that run, and a hundred that the host refuses. */
function crowded() {
  const requests: Request[] = [aNode("n1", "m=1000"), anApplication("x")];
  for (let i = 0; i < 100; i++) requests.push(anAsk("x", `run-${i}`, "m=1"));
  const placed = advance(createState({ config: aConfig() }), { requests }, 0).state;
  const wait = Array.from({ length: 100 }, (_, i) => anAsk("x", `wait-${i}`, "m=2"));
  return advance(placed, { requests: wait }, 0, host).state;
}

test.each([
  ["the host of the calls", host],
  ["another host", other],
  ["no host", {}],
])("X-01 a state that is queried with %s keeps its index", (_, asking) => {
  const state = crowded();
  const index = peekIndex(state);
  expect(index).toBeDefined();
  expect(obstacles(state, asking)).toHaveLength(asking === host || asking === other ? 100 : 0);
  outstanding(state);
  expect(peekIndex(state)).toBe(index);
});

test("X-01 a query does not slow the next call", () => {
  const [asked, quiet] = [crowded(), crowded()];
  obstacles(asked, other);
  const next = (state: typeof asked) => () =>
    void advance(state, { requests: [anAsk("x", "one", "m=1")] }, 1, host);
  expect(countWork(next(asked))).toEqual(countWork(next(quiet)));
});
