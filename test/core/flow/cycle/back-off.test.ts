import { describe, expect, test } from "vitest";
import { advance } from "../../../../src/core/advance.js";
import type { Request } from "../../../../src/core/contract/input.js";
import { createState } from "../../../../src/core/create-state.js";
import { checkInvariants } from "../../../../src/core/model/invariants.js";
import type { SchedulerState } from "../../../../src/core/model/state.js";
import { nextWake } from "../../../../src/query/next-wake.js";
import { obstacles } from "../../../../src/query/obstacles.js";
import { outstanding } from "../../../../src/query/outstanding.js";
import {
  aConfig,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  aRelease,
} from "../../../../src/testing/index.js";

const second = 1000;

/** Two nodes with 20 free each, beside what `h` holds, and a leaf where applications may pause. */
class World {
  state: SchedulerState;

  constructor(...words: readonly string[]) {
    const config = aConfig(["root.a", "pause=10s", ...words].join(" "));
    this.state = createState({ config, profile: "modern" });
    this.at(
      0,
      aNode("n1", "memory=100"),
      aNode("n2", "memory=100"),
      anApplication("h"),
      anApplication("x"),
      anAllocation("h", "h1", "memory=80", "n1"),
      anAllocation("h", "h2", "memory=80", "n2"),
    );
  }

  /** What is placed. */
  at(now: number, ...requests: readonly Request[]): readonly string[] {
    const { state, response } = advance(this.state, { requests }, now);
    expect(checkInvariants(state)).toEqual([]);
    expect(nextWake(state)).toBe(response.wakeAt);
    this.state = state;
    return response.newAllocations.map(({ allocationKey }) => allocationKey);
  }

  get pausedUntil(): number | null | undefined {
    return this.state.partitions[0]?.applications.get("x")?.pausedUntil;
  }
}

const asks = (...sizes: readonly number[]) =>
  sizes.map((size, i) => anAsk("x", `a${i}`, `memory=${size}`));

describe("an application of which asks find no node", () => {
  const rows: readonly [string, string, readonly Request[], number | null][] = [
    ["C-38 pauses after one, if another comes", "backoff=1", asks(30, 30), 11 * second],
    ["C-38 does not pause when that was the last", "backoff=1", asks(30), null],
    ["C-30, C-38 counts up to the threshold", "backoff=2", asks(30, 40, 30), 11 * second],
    [
      "C-38 does not pause at the threshold when nothing comes after",
      "backoff=2",
      asks(30, 30),
      null,
    ],
    ["Q-90 never pauses without the property", "sort=fifo", asks(30, 30, 30), null],
    ["Q-90 does not count what the quota stops", "backoff=1 max memory=180", asks(30, 30), null],
    [
      "C-36 does not count asks that can run on one node only",
      "backoff=1",
      [
        anAsk("x", "d1", "memory=30", { tags: { "yunikorn.apache.org/requiredNode": "n1" } }),
        anAsk("x", "d2", "memory=30", { tags: { "yunikorn.apache.org/requiredNode": "n9" } }),
      ],
      null,
    ],
  ];
  test.each(rows)("%s", (_, words, requests, until) => {
    const world = new World(words);
    expect(world.at(second, ...requests)).toEqual([]);
    expect(world.pausedUntil).toBe(until);
  });

  test("C-38 counts those of every size together, also when one size is used up", () => {
    const world = new World("backoff=3");
    expect(world.at(second, ...asks(10, 21, 22, 23, 24))).toEqual(["a0"]);
    expect(world.pausedUntil).toBe(11 * second);
  });

  test("C-38 counts allocated members among the later ones", () => {
    const world = new World("backoff=1");
    const late = anAsk("x", "late", "memory=10", { priority: -1 });
    expect(world.at(second, late)).toEqual(["late"]);
    world.at(2 * second, ...asks(30));
    expect(world.pausedUntil).toBe(12 * second);
  });

  test("C-38 backs off before an ask that would have fitted", () => {
    const world = new World("backoff=1");
    expect(world.at(second, ...asks(30, 20))).toEqual([]);
    expect(world.at(11 * second)).toEqual([]);
    expect(world.pausedUntil).toBe(21 * second);
  });

  test("C-24 is skipped until the backoff ends, while other applications proceed", () => {
    const world = new World("backoff=1");
    world.at(second, ...asks(30, 30));
    expect(world.at(2 * second, aRelease("h", "h1"), anAsk("x", "new", "memory=10"))).toEqual([]);
    expect(world.at(3 * second, anAsk("h", "other", "memory=10"))).toEqual(["other"]);
    expect(obstacles(world.state).map(({ obstacle }) => obstacle)).toEqual(
      Array(3).fill({ kind: "paused", until: 11 * second }),
    );
    expect(world.at(11 * second)).toEqual(["a0", "a1", "new"]);
    expect(world.pausedUntil).toBeNull();
  });

  test("C-26 is still placed on its reserved node", () => {
    const world = new World("backoff=2");
    world.at(second, ...asks(30));
    world.at(4 * second);
    world.at(5 * second, anAsk("x", "b", "memory=40"), anAsk("x", "c", "memory=40"));
    expect(world.pausedUntil).toBe(15 * second);
    expect(world.at(6 * second, aRelease("h", "h1"))).toEqual(["a0"]);
  });

  test("C-84 still wants a larger cluster", () => {
    const world = new World("backoff=1");
    world.at(second, ...asks(30, 30));
    expect(outstanding(world.state).asks.map(({ allocationKey }) => allocationKey)).toEqual([
      "a0",
      "a1",
    ]);
  });

  test("backoff ends with its application", () => {
    const world = new World("backoff=1");
    world.at(second, ...asks(30, 30));
    world.at(2 * second, { kind: "removeApplication", applicationID: "x" });
    expect(nextWake(world.state)).not.toBe(11 * second);
  });
});
