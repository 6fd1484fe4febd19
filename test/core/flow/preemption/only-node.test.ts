import { expect, test } from "vitest";
import { advance } from "../../../../src/core/advance.js";
import type { Request } from "../../../../src/core/contract/input.js";
import { createState, type StartOptions } from "../../../../src/core/create-state.js";
import { checkInvariants } from "../../../../src/core/model/invariants.js";
import { checkStep } from "../../../../src/query/check-step.js";
import { nextWake } from "../../../../src/query/next-wake.js";
import {
  aConfig,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  aRelease,
} from "../../../../src/testing/index.js";

const second = 1000;
const onlyOn = (nodeID: string) => ({ tags: { "yunikorn.apache.org/requiredNode": nodeID } });
const daemon = (key: string, size: string) => anAsk("d", key, size, onlyOn("n1"));

/** A full node: `low` and `mid` hold 2 each, `high` is more urgent than daemons and holds 6. */
class World {
  state;
  /** The releases of the last call. */
  releases: readonly { readonly allocationKey: string }[] = [];

  constructor(options: Partial<StartOptions> = {}) {
    const config = aConfig("root.a preemption=disabled");
    this.state = createState({ config, profile: "modern", ...options });
    const placed = (key: string, size: string, priority: number) =>
      anAllocation("x", key, size, "n1", { priority });
    this.at(0, aNode("n1", "m=10"), aNode("n2", "m=10"), anApplication("x"), anApplication("d"));
    this.at(0, placed("low", "m=2", -1), placed("mid", "m=2", 0), placed("high", "m=6", 1));
  }

  /** What is told to go, then what is placed. */
  at(now: number, ...requests: readonly Request[]): string {
    const { state, response } = advance(this.state, { requests }, now);
    expect(checkInvariants(state)).toEqual([]);
    expect(checkStep(this.state, response, state)).toEqual([]);
    expect(nextWake(state)).toBe(response.wakeAt);
    this.state = state;
    this.releases = response.releasedAllocations.filter(
      ({ terminationType }) => terminationType === "PREEMPTED_BY_SCHEDULER",
    );
    const placed = response.newAllocations.map((one) => `${one.allocationKey}@${one.nodeID}`);
    return [...this.releases.map(({ allocationKey }) => allocationKey), ...placed].join(" ");
  }
}

test("C-65, C-76, C-191 it preempts at once, even if preemption is disabled", () => {
  const world = new World();
  expect(world.at(second, daemon("k", "m=3"))).toBe("low mid");
  expect(world.at(2 * second, aRelease("x", "low", "PREEMPTED_BY_SCHEDULER"))).toBe("");
  expect(world.at(3 * second, aRelease("x", "mid", "PREEMPTED_BY_SCHEDULER"))).toBe("k@n1");
});

test("C-196 the releases name it and are sent once", () => {
  const world = new World();
  world.at(second, daemon("k", "m=2"));
  expect(world.releases).toMatchObject([
    {
      allocationKey: "low",
      message: "preempting allocations to free up resources to run daemon set ask: k",
      preemption: {
        rule: "required-node",
        queue: "root.a",
        ask: { applicationID: "d", allocationKey: "k" },
      },
    },
  ]);
  expect(world.at(60 * second)).toBe("");
});

test("C-71 it preempts even when the cluster is full", () => {
  const world = new World();
  world.at(0, anAllocation("x", "elsewhere", "m=10", "n2"));
  expect(world.at(second, daemon("k", "m=2"))).toBe("low");
  expect(world.at(2 * second, aRelease("x", "low", "PREEMPTED_BY_SCHEDULER"))).toBe("k@n1");
});

test("C-197 two of them do not share freed capacity", () => {
  const world = new World();
  expect(world.at(second, daemon("k", "m=2"), daemon("l", "m=2"))).toBe("low mid");
  expect(world.at(2 * second, aRelease("x", "low", "PREEMPTED_BY_SCHEDULER"))).toBe("k@n1");
  expect(world.at(3 * second, aRelease("x", "mid", "PREEMPTED_BY_SCHEDULER"))).toBe("l@n1");
});

test("C-195 it preempts only once the candidates suffice", () => {
  const world = new World();
  expect(world.at(second, daemon("k", "m=8"))).toBe("");
  expect(nextWake(world.state)).not.toBe(16 * second);
  expect(world.at(60 * second)).toBe("");
  expect(world.at(61 * second, aRelease("x", "high"))).toBe("low");
});

test("C-150 eviction limits apply", () => {
  const evictions = { perCall: 0, perQueueAndMinute: 0, minimumRunMs: 20 * second };
  const world = new World({ evictions });
  expect(world.at(second, daemon("k", "m=2"))).toBe("");
  expect(nextWake(world.state)).toBe(16 * second);
  expect(world.at(16 * second)).toBe("");
  expect(world.at(31 * second)).toBe("low");
});
