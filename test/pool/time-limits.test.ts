import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { ManualClock, MemoryStore } from "../../src/testing/index.js";
import { blockIn, readPage, sectionNamed } from "../support/markdown.js";
import { each, killable, minute, open, queuesOf, quiet } from "./machines.js";

const hour = 60 * minute;
const plannedLimitOf = (pool, { id }) =>
  pool.scheduler.state.partitions[0].applications.get(id).submission.runTimeLimitMs;

const endOldest = (machines, fault?) => machines.end(machines.runningKeys[0].split(".")[0], fault);

/** Expects a job to run for this long from now, and then to fail. */
async function expectEnd(clock, job, ms, why) {
  await clock.runTo(clock.now() + ms - minute);
  expect(job.state).toBe("running");
  await clock.runTo(clock.now() + 2 * minute);
  expect([job.state, job.why]).toEqual(["failed", expect.stringContaining(why)]);
}

describe("setRunTimeLimit", () => {
  test.each(["never", "before", "after"])(
    "extends a running gang (restart of the pool: %s)",
    async (when) => {
      const stored = new MemoryStore();
      const store = killable(stored);
      let { pool, clock, machines } = await open({ store, fail: () => {} });
      const restart = async () => {
        store.kill();
        // The timers of a killed process are gone.
        clock = new clock.constructor(clock.now());
        ({ pool } = await open({
          store: stored,
          clock,
          start: machines.start,
          attach: machines.attach,
        }));
      };
      const { id } = await pool.submit({ each, members: 2, runTimeLimit: "2h" });
      await clock.runTo(clock.now() + hour);
      if (when === "before") await restart();
      await pool.job(id).setRunTimeLimit("5h");
      if (when === "after") await restart();
      expect(plannedLimitOf(pool, { id })).toBe(5 * hour);
      await expectEnd(clock, pool.job(id), 4 * hour, "run-time limit of 5h");
      expect(machines.started).toHaveLength(2);
    },
  );

  test.each([[[]], [["first"]]])(
    "applies to a waiting job (after: %j), and to its retry",
    async (after) => {
      const { pool, clock, machines } = await open();
      await pool.submit({ id: "first", each, members: 2 });
      const job = await pool.submit({
        id: "next",
        each,
        after,
        retries: 1,
        retryDelay: 0,
        runTimeLimit: "1h",
      });
      await job.setRunTimeLimit("3h");
      await quiet();
      for (const _ of [0, 1]) await endOldest(machines);
      await clock.runTo(clock.now() + 2 * hour);
      await endOldest(machines, "a bug");
      expect(plannedLimitOf(pool, job)).toBe(3 * hour);
      await expectEnd(clock, job, 3 * hour, "limit of 3h");
    },
  );

  test("refuses a limit that has passed, an invalid one, and an ended job", async () => {
    const { pool, clock } = await open();
    const job = await pool.submit({ each, runTimeLimit: "4h" });
    await clock.runTo(clock.now() + 3 * hour);
    await expect(job.setRunTimeLimit("2h")).rejects.toThrow("counts from each member's start");
    for (const limit of [0, -1, "soon", undefined])
      await expect(job.setRunTimeLimit(limit)).rejects.toThrow("positive duration");
    await expectEnd(clock, job, hour, "limit of 4h");
    await expect(job.setRunTimeLimit("9h")).rejects.toThrow("has ended");
  });
});

describe("a member that starts again after a reboot", () => {
  /** It had run for 90 minutes of its two hours, and the pool was down for three hours. */
  async function afterReboot() {
    const stored = new MemoryStore();
    const [first, store] = [killable(stored), killable(stored)];
    const before = await open({ store: first, fail: () => {} });
    await before.pool.submit({ id: "job", each, runTimeLimit: "2h" });
    await quiet();
    first.kill();
    const clock = new ManualClock(before.clock.now() + 270 * minute);
    const { pool, machines } = await open({ store, clock, fail: () => {} });
    return { job: pool.job("job"), clock, machines, store, stored, before: before.pool.job("job") };
  }

  test.each([3, 5])("has all of a limit that is extended to %i hours", async (hours) => {
    const { job, clock } = await afterReboot();
    await clock.runTo(clock.now() + 10 * minute);
    await job.setRunTimeLimit(hours * hour);
    await expectEnd(clock, job, hours * hour - 10 * minute, `limit of ${hours}h`);
  });

  test("keeps that start if the pool restarts and attaches, and reports its first", async () => {
    const { clock: old, machines, store, stored, before } = await afterReboot();
    store.kill();
    const clock = new ManualClock(old.now() + 45 * minute);
    const job = (await open({ store: stored, clock, attach: machines.attach })).pool.job("job");
    expect(job.toJSON().members).toEqual(before.toJSON().members);
    await expectEnd(clock, job, 75 * minute, "limit of 2h");
  });
});

describe("maxRunTime", () => {
  test("ends a job without a limit, of which the planner knows nothing", async () => {
    const { pool, clock } = await open({ maxRunTime: "3h" });
    const job = await pool.submit({ each, retries: 3 });
    expect([plannedLimitOf(pool, job), job.toJSON().runTimeLimitMs]).toEqual([undefined, 3 * hour]);
    await expectEnd(clock, job, 3 * hour, "pool's maximum run time of 3h");
  });

  test("refuses a longer limit, but no extension", async () => {
    const { pool, clock } = await open({ maxRunTime: "3h" });
    await expect(pool.submit({ each, runTimeLimit: "4h" })).rejects.toThrow("maximum of 3h");
    const job = await pool.submit({ each, runTimeLimit: "3h" });
    await job.setRunTimeLimit("4h");
    await expectEnd(clock, job, 4 * hour, "limit of 4h");
  });

  test("spares the jobs that were submitted before it was set", async () => {
    const store = new MemoryStore();
    const { pool: first, machines } = await open({ store });
    const { id } = await first.submit({ each });
    await quiet();
    const { pool, clock } = await open({ store, attach: machines.attach, maxRunTime: "1h" });
    await clock.runTo(clock.now() + 5 * hour);
    expect(pool.job(id).state).toBe("running");
  });
});

test("the guide's user limit pauses a queue, and fails no job", async () => {
  const section = sectionNamed(
    readPage("guides/from-kueue-or-slurm.md"),
    "Pause a queue of a pool",
  );
  const { pool, clock, machines, warnings } = await open({ queues: queuesOf({ name: "a" }) });
  await pool.submit({ id: "first", each });
  await pool.submit({ each: { vcore: 1 }, members: 2, after: ["first"] });
  await pool.setQueues(queuesOf({ name: "a", ...parse(blockIn(section, "yaml")) }));
  await pool.submit({ each: { vcore: 1 }, members: 2 });
  await clock.runTo(clock.now() + hour);
  await endOldest(machines);
  await clock.runTo(clock.now() + hour);
  expect(pool.jobs.map(({ state }) => state)).toEqual(["succeeded", "waiting", "waiting"]);
  await pool.setQueues(queuesOf({ name: "a" }));
  await quiet();
  expect([machines.runningKeys.length, warnings]).toEqual([4, []]);
});
