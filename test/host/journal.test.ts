import { describe, expect, test } from "vitest";
import type { Request } from "../../src/core/contract/input.js";
import type { Effect } from "../../src/core/contract/response.js";
import { Scheduler } from "../../src/host/scheduler.js";
import type { Store } from "../../src/host/store.js";
import { hash } from "../../src/query/hash.js";
import {
  aConfig,
  aNode,
  anApplication,
  anAsk,
  aRelease,
  ManualClock,
} from "../../src/testing/index.js";
import { storePlaces } from "../support/store-places.js";

const start = { config: aConfig("root.a") };
const calls: readonly (readonly Request[])[] = [
  [aNode("n1", "m=4"), anApplication("app")],
  [anAsk("app", "k-1", "m=2"), anAsk("app", "k-2", "m=2"), anAsk("app", "k-3", "m=2")],
  [aRelease("app", "k-1")],
  [anAsk("app", "k-4", "m=1")],
];

function open(store: Store, snapshotEvery?: number): Scheduler {
  const clock = new ManualClock(1000);
  return new Scheduler(start, { clock, store, ...(snapshotEvery && { snapshotEvery }) });
}

function effectsOf(scheduler: Scheduler): Effect[] {
  const received: Effect[] = [];
  scheduler.on("effect", (effect) => received.push(effect));
  return received;
}

describe.each(storePlaces())("a scheduler with a store %s", (_, makePlace) => {
  test.each([1, 2, 3, 100])("recovers from a crash, with a snapshot every %i calls", (every) => {
    const whole = open(makePlace()());
    for (const requests of calls) whole.submit(requests);

    const place = makePlace();
    for (const requests of calls) {
      const scheduler = open(place(), every);
      const received = effectsOf(scheduler);
      scheduler.tick();
      expect(received).toEqual([]);
      scheduler.submit(requests);
    }
    const last = open(place(), every);
    expect(last.state.partitions[0]?.allocationCount).toBe(2);
    expect(hash(last.state)).toBe(hash(whole.state));
  });

  test("redelivers the effects that may be undelivered", () => {
    const place = makePlace();
    const store = place();
    const first = open(store);
    const received = effectsOf(first);
    first.submit(calls[0] ?? []);
    const before = received.length;
    // The process dies here: the call is kept, and nobody is told.
    Object.assign(store, { markTold: () => undefined });
    first.submit(calls[1] ?? []);

    const second = open(place());
    const again = effectsOf(second);
    expect(again).toEqual([]);
    second.tick();
    expect(again).toEqual(received.slice(before));
  });

  test("restores the latest value of each note", () => {
    const place = makePlace();
    const first = open(place());
    first.submit(
      [],
      new Map([
        ["a", "1"],
        ["b", "1"],
      ]),
    );
    first.submit(
      [],
      new Map([
        ["a", "2"],
        ["b", null],
      ]),
    );
    expect([...open(place()).notes]).toEqual([["a", "2"]]);
  });

  test("redelivers the response during which a listener stopped it", () => {
    const place = makePlace();
    const first = open(place());
    first.on("acceptedNode", () => first.submit([anAsk("app", "k-1", "m=1")]));
    first.on("acceptedApplication", () => first.stop());
    first.submit(calls[0] ?? []);

    const second = open(place());
    second.on("acceptedNode", () => second.submit([anAsk("app", "k-1", "m=1")]));
    second.tick();
    expect(second.state.partitions[0]?.allocationCount).toBe(1);
    second.stop();
  });

  test("a call that cannot be persisted has no effect and stops the scheduler", () => {
    const store = makePlace()();
    const scheduler = open(store);
    scheduler.submit(calls[0] ?? []);
    const { state } = scheduler;
    const received = effectsOf(scheduler);
    const append = () => {
      throw new Error("no space left");
    };
    Object.assign(store, { append });
    expect(() => scheduler.submit(calls[1] ?? [])).toThrow("no space left");
    expect(received).toEqual([]);
    expect(scheduler.state).toBe(state);
    expect(() => scheduler.tick()).toThrow("stopped");
  });

  test("a failed snapshot stops the scheduler and loses no call", () => {
    const place = makePlace();
    const store = place();
    const scheduler = open(store, 1);
    const saveSnapshot = () => {
      throw new Error("no space left");
    };
    Object.assign(store, { saveSnapshot });
    expect(() => scheduler.submit(calls[0] ?? [])).toThrow("no space left");
    expect(() => scheduler.tick()).toThrow("stopped");
    expect(hash(open(place()).state)).toBe(hash(scheduler.state));
  });

  test.each([
    ["rejects every node", () => "not here"],
    ["throws", () => JSON.parse("")],
  ])("recovers the recorded allocations under a predicate that %s", (_, predicate) => {
    const place = makePlace();
    const first = open(place());
    for (const requests of calls) first.submit(requests);
    const { state } = new Scheduler(start, { store: place(), callbacks: { predicate } });
    const app = state.partitions[0]?.applications.get("app");
    expect([...(app?.allocations.keys() ?? [])].sort()).toEqual(["k-2", "k-3"]);
    expect([...(app?.asks.keys() ?? [])]).toEqual(["k-4"]);
  });

  test("a clean stop leaves a snapshot and nothing to replay", () => {
    const place = makePlace();
    const scheduler = open(place());
    for (const requests of calls) scheduler.submit(requests);
    scheduler.stop();
    expect(place().load()).toMatchObject({ calls: [], untold: 0 });
    expect(hash(open(place()).state)).toBe(hash(scheduler.state));
  });
});
