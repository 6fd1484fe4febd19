import { describe, expect, test } from "vitest";
import type { SchedulerEvent } from "../../src/core/contract/event.js";
import { EventRing, largestBatch } from "../../src/host/event-ring.js";

const eventsOf = (from: number, to: number): readonly SchedulerEvent[] =>
  Array.from({ length: to - from }, (_, i) => ({
    kind: "application",
    partitionName: "default",
    objectID: `x${from + i}`,
    referenceID: "",
    message: "",
    at: from + i,
    change: "add",
    detail: "APP_NEW",
    resources: {},
  }));

describe("C-233 the latest events", () => {
  test("are numbered from 0, and read from a number on", () => {
    const ring = new EventRing();
    expect(ring.read()).toEqual({ first: 0, events: [], available: null });
    for (const event of eventsOf(0, 5)) ring.add(event);
    const available = { lowest: 0, highest: 4 };
    expect(ring.read()).toEqual({ first: 0, events: eventsOf(0, 5), available });
    expect(ring.read(2, 2)).toEqual({ first: 2, events: eventsOf(2, 4), available });
    expect(ring.read(5)).toEqual({ first: 5, events: [], available });
    expect(ring.read(99)).toEqual({ first: 5, events: [], available });
  });

  test("overwrite the oldest, and a batch gives the retained range", () => {
    const ring = new EventRing(4);
    for (const event of eventsOf(0, 10)) ring.add(event);
    const available = { lowest: 6, highest: 9 };
    expect(ring.read(0, 2)).toEqual({ first: 6, events: eventsOf(6, 8), available });
    expect(ring.read(7)).toEqual({ first: 7, events: eventsOf(7, 10), available });
  });

  test("default to 100,000, and to 10,000 per batch", () => {
    const ring = new EventRing();
    for (const event of eventsOf(0, 100_001)) ring.add(event);
    const { first, events, available } = ring.read(0, 50_000);
    expect(available).toEqual({ lowest: 1, highest: 100_000 });
    expect([first, events.length, largestBatch]).toEqual([1, 10_000, 10_000]);
  });
});
