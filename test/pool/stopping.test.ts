import { describe, expect, test } from "vitest";
import { openPool } from "../../src/host/index.js";
import { ManualClock, MemoryStore } from "../../src/testing/index.js";
import {
  each,
  hang,
  Machines,
  machinesOf,
  minute,
  open,
  queuesOf,
  quiet,
  two,
} from "./machines.js";

describe("no member starts after a cancellation", () => {
  test("right after opening", async () => {
    const { start, started } = new Machines();
    const pool = await openPool({ machines: two, clock: new ManualClock(), start });
    const job = await pool.submit({ each });
    job.cancel();
    expect([(await job.ended).state, started]).toEqual(["cancelled", []]);
  });

  test("by the start of a sibling", async () => {
    const started: number[] = [];
    const { pool } = await open({
      start: async ({ job, index }) => {
        started.push(index);
        pool.job(job)?.cancel();
      },
    });
    const job = await pool.submit({ members: 2, each });
    expect([(await job.ended).state, started]).toEqual(["cancelled", [0]]);
  });
});

describe("a member that ignores its signal", () => {
  const abandoned = 'member 0 on "m1" did not stop within 5m and may still be running';

  test("is reported, and abandoned after the grace period", async () => {
    const { pool, clock, warnings } = await open({ machines: machinesOf(1), start: hang });
    const job = await pool.submit({ id: "a", each, deadline: "1m" });
    const next = await pool.submit({ each });
    await clock.runTo(clock.now() + 5 * minute);
    expect(job.why).toBe("its deadline has passed; waiting for member 0 to stop");
    expect(next.state).toBe("waiting");
    await clock.runTo(clock.now() + minute);
    expect(job).toMatchObject({ state: "failed", why: `its deadline has passed; ${abandoned}` });
    expect(warnings).toEqual([`job "a": ${abandoned}`]);
    expect(next.state).toBe("running");
  });

  test("does not block a preemptor", async () => {
    const queues = queuesOf({ name: "a", resources: { guaranteed: each } }, { name: "b" });
    const { pool, clock } = await open({ queues, machines: machinesOf(1), start: hang });
    const borrower = await pool.submit({ queue: "root.b", each });
    const owner = await pool.submit({ queue: "root.a", each });
    await clock.runTo(clock.now() + 8 * minute);
    expect([borrower.state, owner.state]).toEqual(["waiting", "running"]);
  });

  test("costs no second victim during a long grace period", async () => {
    const queues = queuesOf({ name: "a", resources: { guaranteed: each } }, { name: "b" });
    const { pool, clock } = await open({
      queues,
      machines: machinesOf(2),
      start: hang,
      gracePeriod: "1h",
    });
    const older = await pool.submit({ queue: "root.b", each });
    await pool.submit({ queue: "root.b", each });
    const owner = await pool.submit({ queue: "root.a", each });
    await clock.runTo(clock.now() + 30 * minute);
    expect([older.state, owner.state]).toEqual(["running", "waiting"]);
    await clock.runTo(clock.now() + 40 * minute);
    expect([older.state, owner.state]).toEqual(["running", "running"]);
  });

  test("keeps its resources with an infinite grace period", async () => {
    const { pool, clock } = await open({ start: hang, gracePeriod: Infinity });
    const job = await pool.submit({ each });
    job.cancel();
    await clock.runTo(clock.now() + 100 * 24 * 60 * minute);
    expect(job.why).toBe("it was cancelled; waiting for member 0 to stop");
  });
});

describe("a run-time limit", () => {
  test("counts from each member's start, and fails the job without a retry", async () => {
    const { pool, clock, machines } = await open({ machines: machinesOf(1) });
    const options = { id: "a", members: 2, gang: false, each, retries: 3, runTimeLimit: "10m" };
    const job = await pool.submit(options);
    await clock.runTo(clock.now() + 9 * minute);
    await machines.end("a.0");
    await clock.runTo(clock.now() + 9 * minute);
    expect(job.state).toBe("running");
    await clock.runTo(clock.now() + minute);
    expect([job.state, job.why]).toEqual(["failed", "member 1 exceeded the run-time limit of 10m"]);
    expect(machines.runningKeys).toEqual([]);
  });

  test.each([
    ["keeps counting for a member that survived a crash", true, 4],
    ["starts over for a member that a crash restarted", false, 10],
  ])("%s", async (_, hasSurvived, minutesLeft) => {
    const store = new MemoryStore();
    const first = await open({ store });
    await first.pool.submit({ id: "a", each, runTimeLimit: "10m" });
    const clock = new ManualClock(1000 + 6 * minute);
    const { attach } = hasSurvived ? first.machines : new Machines();
    const { pool } = await open({ store, clock, attach });
    await clock.runTo(clock.now() + minutesLeft * minute - 1);
    expect(pool.job("a")?.state).toBe("running");
    await clock.runTo(clock.now() + 1);
    expect(pool.job("a")?.state).toBe("failed");
  });

  test("spares a member that finished while the host was down", async () => {
    const store = new MemoryStore();
    await (await open({ store })).pool.submit({ id: "a", each, runTimeLimit: "10m" });
    const clock = new ManualClock(60 * minute);
    const { pool } = await open({ store, clock, attach: async () => undefined });
    expect(pool.job("a")?.state).toBe("succeeded");
  });
});

describe("close with wait", () => {
  test("finishes running members, and leaves waiting jobs to the next pool", async () => {
    const store = new MemoryStore();
    const { pool, machines } = await open({ store });
    await pool.drainMachine("m2");
    const running = await pool.submit({ id: "a", each });
    await pool.submit({ id: "b", each });
    const closed = pool.close({ wait: true });
    await expect(pool.reopenMachine("m1")).rejects.toThrow("closed");
    await machines.end("a");
    await closed;
    expect([running.state, machines.started]).toEqual(["succeeded", ["a/0.1@m1"]]);

    const next = await open({ store });
    expect(next.machines.started).toEqual(["b/0.1@m1"]);
    expect(next.pool.capacity().machines.map(({ isOpen }) => isOpen)).toEqual([true, false]);
  });

  test("gives up after its timeout without stopping the member", async () => {
    const { pool, machines, clock } = await open();
    await pool.submit({ each });
    const closed = pool.close({ wait: "1m" });
    expect(await Promise.race([closed, quiet().then(() => "open")])).toBe("open");
    await clock.runTo(clock.now() + minute);
    await closed;
    expect([machines.runningKeys.length, clock.waiting]).toEqual([1, 0]);
  });
});
