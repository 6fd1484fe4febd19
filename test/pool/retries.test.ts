import { describe, expect, onTestFinished, test, vi } from "vitest";
import { type Member, openPool } from "../../src/host/index.js";
import { ManualClock, MemoryStore } from "../../src/testing/index.js";
import { slow } from "../support/tiers.js";
import { each, hang, machinesOf, minute, open, quiet } from "./machines.js";

const failAtOnce = () => Promise.reject(new Error("exit 1"));
const kinds = [
  { members: 1 },
  { members: 1, restart: "all" },
  { members: 2, restart: "all" },
  { members: 2, restart: "member" },
  { members: 2, gang: false },
] as const;

describe.each(kinds)("retries of %j", (kind) => {
  test("leave broken machines", async () => {
    const start = async ({ machine }: Member<unknown>) => machine < "m3" && failAtOnce();
    const { pool, clock } = await open({ machines: machinesOf(4), start });
    const job = await pool.submit({ ...kind, each, retries: 4 });
    await clock.runTo(clock.now() + 4 * minute);
    expect(job.state).toBe("succeeded");
  });

  test("back off exponentially up to five minutes, holding no resources", async () => {
    const startedAt: number[] = [];
    const start = async ({ index }: Member<unknown>) => {
      if (index > 0) return;
      startedAt.push(Math.floor(clock.now() / minute));
      await failAtOnce();
    };
    const { pool, clock } = await open({ start });
    const job = await pool.submit({ ...kind, each, retries: 5, retryDelay: "1m" });
    await quiet();
    expect(job.why).toMatch(/\(retry 2 of 5\); next retry in 1m/);
    expect(pool.capacity().free).toEqual(pool.capacity().total);
    await clock.runTo(clock.now() + 13 * minute);
    expect(startedAt).toEqual([0, 0, 1, 3, 7, 12]);
    expect(job.state).toBe("failed");
  });

  test("keep their backoff and their failed machines across a crash", async () => {
    const options = { store: new MemoryStore(), machines: machinesOf(5) };
    const failedOn: string[] = [];
    const start = async ({ index, machine }: Member<unknown>) =>
      index === 0 && failedOn.push(machine) && failAtOnce();
    const first = await open({ ...options, start });
    await first.pool.submit({ ...kind, id: "a", each, retries: 5, retryDelay: "2m" });
    await first.clock.runTo(first.clock.now() + minute);

    const clock = new ManualClock(first.clock.now());
    const { pool, machines } = await open({ ...options, clock });
    expect(machines.started).toEqual([]);
    await clock.runTo(clock.now() + minute);
    expect(machines.started[0]).toMatch(/^a\/0\.3@/);
    expect(failedOn).not.toContain(machines.started[0]?.slice(-2));
    for (const _ of machines.runningKeys) await machines.end("a");
    expect(pool.job("a")?.state).toBe("succeeded");
    expect([...options.store.load().notes.keys()].sort()).toEqual(["life/a", "plan/a"]);
  });

  test.each([false, true])("soon return to the only idle machines (crash: %s)", async (crashes) => {
    const start = async ({ job, index, attempt }: Member<unknown>) =>
      job === "a" && index === 0 && attempt === 1 ? failAtOnce() : hang();
    const options = {
      store: new MemoryStore(),
      machines: machinesOf(kind.members + 1),
      start,
      gracePeriod: 1,
    };
    const first = await open(options);
    await first.pool.submit({ id: "service", each });
    await first.pool.submit({ ...kind, id: "a", each, retries: 1 });
    await first.clock.runTo(first.clock.now() + 2 * minute);
    const clock = crashes ? new ManualClock(first.clock.now()) : first.clock;
    const { pool } = crashes ? await open({ ...options, clock }) : first;
    const allocations = () => pool.scheduler.state.partitions[0]?.allocationCount;
    expect(allocations()).toBeLessThanOrEqual(kind.members);
    await clock.runTo(clock.now() + minute);
    expect(allocations()).toBe(kind.members + 1);
  });

  test("need only the given clock, under fake timers", async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const clock = new ManualClock();
    const start = async ({ index, attempt }: Member<unknown>) => {
      await new Promise<void>((resolve) => clock.after(10_000, resolve));
      if (index === 0 && attempt === 1) await failAtOnce();
    };
    const pool = await openPool({ machines: machinesOf(3), clock, start });
    const job = await pool.submit({ ...kind, each, retries: 1 });
    for (let at = 0; !job.isOver && at < minute; at += 1000) {
      clock.moveTo(at);
      for (let microtask = 0; microtask < 50; microtask++) await null;
    }
    expect([job.state, clock.now()]).toEqual(["succeeded", 20_000]);
  });

  test("end when the job is cancelled", async () => {
    let starts = 0;
    const { pool, clock } = await open({ start: async () => ++starts && failAtOnce() });
    const job = await pool.submit({ ...kind, each, retries: 9 });
    await quiet();
    const before = starts;
    job.cancel();
    await clock.runTo(clock.now() + 10 * minute);
    expect([job.state, starts]).toEqual(["cancelled", before]);
  });
});

describe("a retry that waits for a busy machine", () => {
  async function waiting() {
    const opened = await open();
    const job = await opened.pool.submit({ id: "a", each, retries: 1 });
    await opened.pool.submit({ id: "busy", each });
    await opened.machines.end("a", "unreachable");
    await opened.clock.runTo(opened.clock.now() + 2 * minute);
    expect(job).toMatchObject({ state: "waiting", why: expect.stringMatching(/already failed/) });
    return opened;
  }

  test("starts there once it is free", async () => {
    const { machines } = await waiting();
    await machines.end("busy");
    expect(machines.started.at(-1)).toBe("a/0.2@m2");
  });

  test("returns to its first machine when the other is drained", async () => {
    const { pool, machines } = await waiting();
    await pool.drainMachine("m2");
    await quiet();
    expect(machines.started.at(-1)).toBe("a/0.2@m1");
  });

  test("returns to its first machine when the other becomes too small", async () => {
    const { pool, machines } = await waiting();
    await pool.setMachine({ name: "m2", capacity: { ...each, vcore: 1 } });
    await machines.end("busy");
    expect(machines.started.at(-1)).toBe("a/0.2@m1");
  });
});

test("retries rotate over the machines after failing on all of them", async () => {
  const { pool, machines } = await open();
  await pool.submit({ id: "a", each, retries: 3, retryDelay: 0 });
  for (let i = 0; i < 3; i++) await machines.end("a", "exit 1");
  expect(machines.started).toEqual(["a/0.1@m1", "a/0.2@m2", "a/0.3@m1", "a/0.4@m2"]);
});

test.each([
  ["fail", failAtOnce, { retries: 2000, retryDelay: 0 }, 250],
  ["succeed", async () => undefined, { members: 2000, gang: false }, 250],
])("timers run between members that %s at once", slow, async (_, run, options, most) => {
  let starts = 0;
  const { pool } = await open({ machines: machinesOf(1), start: async () => ++starts && run() });
  const timer = new Promise((resolve) => setTimeout(() => resolve(starts)));
  await pool.submit({ each, ...options });
  expect(await timer).toBeLessThanOrEqual(most);
  await pool.close();
});
