import { expect, test } from "vitest";
import { utilisationOf } from "../../src/report/utilisation.js";
import { aJob, aRun } from "./a-run.js";

test("running and idle time are fractions of the capacity", () => {
  const run = aRun([aJob("j1")], {
    usage: { capacity: 20_000, worked: 10_000, reserved: 3000 },
    usageWhileSubmitting: { capacity: 4000, worked: 1000, reserved: 0 },
  });
  expect(utilisationOf(run)).toEqual({
    makespan: 10_000,
    busy: 0.5,
    reserved: 0.15,
    busyWhileSubmitting: 0.25,
  });
});

test("a run of zero length has zero utilisation", () => {
  const usage = { capacity: 0, worked: 0, reserved: 0 };
  expect(utilisationOf(aRun([], { makespan: 0, usage }))).toEqual({
    makespan: 0,
    busy: 0,
    reserved: 0,
    busyWhileSubmitting: null,
  });
});

test("fractions have four decimals", () => {
  const usage = { capacity: 10_000, worked: 1.4, reserved: 0 };
  expect(utilisationOf(aRun([], { usage })).busy).toBe(0.0001);
});
