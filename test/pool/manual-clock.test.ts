import { expect, onTestFinished, test, vi } from "vitest";
import { openPool } from "../../src/host/index.js";
import { ManualClock } from "../../src/testing/index.js";
import { each, machinesOf, minute } from "./machines.js";

/** Submits three jobs to one machine. Each sleeps twice for half a minute, and `b` fails once. */
async function threeJobs(sleep, more = {}) {
  const start = async ({ job, attempt }) => {
    await sleep(minute / 2);
    await sleep(minute / 2);
    if (job === "b" && attempt === 1) throw new Error("once");
  };
  const pool = await openPool({ machines: machinesOf(1), start, ...more });
  for (const id of "abc") await pool.submit({ id, each, runTimeLimit: "10m", retries: 1 });
  return () => pool.jobs.map((job) => `${job.state} ${Math.round(job.toJSON().endedAt / minute)}`);
}
const expected = ["succeeded 1", "succeeded 3", "succeeded 4"];

test.each([false, true])("runTo gives each event its time (fake timers: %s)", async (isFaked) => {
  if (isFaked) vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const clock = new ManualClock();
  const ends = await threeJobs((ms) => new Promise((end) => clock.after(ms, end)), { clock });
  await clock.runTo(60 * minute);
  expect([ends(), clock.now()]).toEqual([expected, 60 * minute]);
});

test("so do Vitest's fake timers, without a clock", async () => {
  vi.useFakeTimers({ now: 0 });
  onTestFinished(() => void vi.useRealTimers());
  const ends = await threeJobs((ms) => new Promise((end) => setTimeout(end, ms)));
  await vi.advanceTimersByTimeAsync(60 * minute);
  expect(ends()).toEqual(expected);
});
