import { expect, test } from "vitest";
import { advance } from "../../src/index.js";
import { decodeInput, snapshot } from "../../src/protocol/index.js";
import { slow } from "../support/tiers.js";
import { Cluster, minute, nodesOf, owner, range } from "./support/cluster.js";

/** 40 jobs of different sizes fit no node whatever is evicted, and the last job finds a victim. */
function backlog(profile) {
  const cluster = new Cluster(nodesOf(12, 8), owner(80), { profile });
  cluster.tasks("service", "b", 12, 8);
  for (const i of range(40)) cluster.tasks(`j${i}`, "a", 1, 9 + i);
  cluster.tasks("last", "a", 1, 8);
  return cluster.state;
}

function settle(start, input) {
  const effects = [];
  for (let state = start, calls = 1; ; calls++) {
    const { state: next, response } = advance(state, input, minute);
    state = next;
    effects.push(...response.effects);
    if (!response.more) return { calls, result: [effects, response.wakeAt, [...snapshot(state)]] };
  }
}

test.each(["batch", "classic"])("failed searches count, and no decision changes: %s", (profile) => {
  const state = backlog(profile);
  const whole = settle(state, {});
  expect(whole.result[0]).toHaveLength(1);
  expect(settle(state, { maxSteps: 1 }).calls).toBe(2);
  for (const maxAttempts of [1, 10]) {
    const { calls, result } = settle(state, { maxAttempts });
    expect(calls).toBeGreaterThan(40 / maxAttempts);
    expect(result).toEqual(whole.result);
  }
});

test("the budget also holds while an eviction limit makes preemptors wait", slow, () => {
  const evictions = { perQueueAndMinute: 1 };
  const cluster = new Cluster(nodesOf(12, { gpu: 8, memory: 99 }), owner(80), { evictions });
  cluster.tasks("service", "b", 12, 8);
  for (const i of range(40)) cluster.tasks(`j${i}`, "a", 1, { gpu: 8, memory: 1 + i });
  const { calls, result } = settle(cluster.state, { maxAttempts: 1 });
  expect(calls).toBeGreaterThan(40);
  expect(result).toEqual(settle(cluster.state, {}).result);
});

test("a call ends at the same point with and without the index of the previous one", () => {
  const { state } = advance(backlog("batch"), { maxAttempts: 7 }, minute);
  const next = (from) => [...snapshot(advance(from, { maxAttempts: 7 }, minute + 1).state)];
  expect(next({ ...state })).toEqual(next(state));
});

test.each([0, -1, 1.5, null, Infinity])("a budget of %s is refused", (maxAttempts) => {
  expect(() => advance(new Cluster([]).state, { maxAttempts }, 0)).toThrow(
    /maxAttempts.*positive integer/,
  );
  expect(decodeInput({ maxAttempts }).ok).toBe(false);
});
