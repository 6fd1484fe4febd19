import { expect, test } from "vitest";
import { ExitError } from "../../src/pool/job/member-errors.js";
import { ManualClock, MemoryStore } from "../../src/testing/index.js";
import { slow } from "../support/tiers.js";
import { each, machinesOf, minute, open, two } from "./machines.js";

test.each([1, 2])(
  "an interrupted job of %i members keeps its attempts across restarts",
  async (members) => {
    const store = new MemoryStore();
    const { pool, clock } = await open({ store, machines: two.slice(0, members) });
    await pool.submit({ id: "a", each, members });
    await clock.runTo(clock.now() + minute);
    await pool.removeMachine("m1");
    await clock.runTo(clock.now() + 10 * minute);
    await pool.close();
    const second = await open({ store, clock });
    await clock.runTo(clock.now() + minute);
    for (let n = 0; n < members; n++) await second.machines.end("a");
    await second.pool.close();
    const times = (from: number) => ({
      startedAt: 1000 + from * minute,
      endedAt: 1000 + (from + 1) * minute,
    });
    const all = (attempt: object) => Array(members).fill(attempt);
    expect((await open({ store, clock })).pool.job("a")?.toJSON()).toMatchObject({
      startedAt: 1000,
      attempts: [
        ...all({ attempt: 1, state: "stopped", stoppedBy: "machine", ...times(0) }),
        ...all({ attempt: 2, state: "succeeded", ...times(11) }),
      ],
    });
    expect([...store.load().notes.keys()].sort()).toEqual(["life/a", "plan/a"]);
  },
);

test("a success before a restart of the whole job stays an attempt, and no longer counts", async () => {
  const store = new MemoryStore();
  const { pool, machines } = await open({ store });
  await pool.submit({ id: "a", each, members: 2, retries: 1 });
  await pool.drainMachine("m1");
  await machines.end("a.0");
  await machines.end("a.1", "broken");
  await pool.close();
  expect((await open({ store })).pool.job("a")?.toJSON()).toMatchObject({
    members: [{ state: "waiting" }, { state: "failed" }],
    attempts: [{ state: "succeeded" }, { state: "failed", error: "broken" }],
  });
});

test(
  "a job that restarts very often keeps its last attempts, with their exit codes",
  slow,
  async () => {
    const { pool } = await open({
      start: () => Promise.reject(new ExitError("no", { exitCode: 3 })),
    });
    const job = await pool.submit({ each, retries: 1010, retryDelay: 0 });
    await job.ended;
    const { attempts = [] } = job.toJSON();
    expect([attempts.length, attempts[0]]).toMatchObject([1001, { attempt: 11, exitCode: 3 }]);
  },
);

test.each([120, 400 * 24 * 60])(
  "all times are on one clock after it was set back by %i minutes",
  async (back) => {
    const [time, store] = [new ManualClock(Date.UTC(2030, 0, 1)), new MemoryStore()];
    let shift = back * minute;
    const clock = { now: () => time.now() + shift, after: time.after.bind(time) };
    const options = { clock, store, machines: machinesOf(1) };
    const { pool } = await open(options);
    shift = 0;
    const startedAt = clock.now();
    await pool.submit({ id: "a", each, runTimeLimit: "2h" });
    const next = await pool.submit({ each, gang: true });
    await time.runTo(time.now() + 60 * minute);
    await expect.poll(() => next.toJSON().forecast?.likelyAt).toBe(startedAt + 120 * minute);
    expect(next.why).toContain("2030-01-01 02:00");
    await pool.close();
    const second = await open(options);
    await second.machines.end("a");
    const times = { startedAt, endedAt: startedAt + 60 * minute };
    expect(second.pool.job("a")?.toJSON()).toMatchObject({ ...times, attempts: [times] });
  },
);
