import { expect, test } from "vitest";
import { Meter } from "../../../src/sim/run/meter.js";

/** Two GPUs from the very beginning. */
function aMeter(): Meter {
  const meter = new Meter();
  meter.addCapacity(2, 0);
  return meter;
}

test("what is held and what works count from the first submission to the last end", () => {
  const meter = aMeter();
  meter.noteSubmission(2000);
  meter.hold(1, 2000);
  meter.work(1, 2000);
  meter.noteSubmission(4000);
  meter.hold(1, 5000);
  meter.work(-1, 7000);
  meter.noteEnd(7000);
  meter.work(1, 7000);
  meter.hold(-1, 8000);
  meter.noteEnd(12_000);
  expect(meter.summary()).toEqual({
    makespan: 10_000,
    usage: { capacity: 20_000, worked: 10_000, reserved: 3000 },
    usageWhileSubmitting: { capacity: 4000, worked: 2000, reserved: 0 },
  });
});

test("what is held after the last end does not count", () => {
  const meter = aMeter();
  meter.noteSubmission(0);
  meter.noteEnd(1000);
  meter.hold(2, 1000);
  meter.hold(-2, 9000);
  expect(meter.summary().usage).toEqual({ capacity: 2000, worked: 0, reserved: 0 });
});

test("nodes that come and go change what there is", () => {
  const meter = aMeter();
  meter.noteSubmission(0);
  meter.addCapacity(2, 1000);
  meter.addCapacity(-4, 3000);
  meter.noteEnd(9000);
  expect(meter.summary().usage.capacity).toBe(2000 + 8000);
});

test("jobs of one instant leave no time in which jobs came in, and none leave nothing", () => {
  const meter = aMeter();
  const usage = { capacity: 0, worked: 0, reserved: 0 };
  expect(meter.summary()).toEqual({ makespan: 0, usage, usageWhileSubmitting: null });
  meter.noteSubmission(5);
  meter.noteSubmission(5);
  expect(meter.summary()).toEqual({ makespan: 0, usage, usageWhileSubmitting: null });
});
