import { describe, expect, test } from "vitest";
import { type JobOptions, openPool, type PoolOptions } from "../../src/host/index.js";
import type { Store } from "../../src/host/store.js";
import { ManualClock, MemoryStore } from "../../src/testing/index.js";
import { costly } from "../support/tiers.js";
import { each, killable, Machines, quiet, two } from "./machines.js";

const jobs: readonly JobOptions<unknown>[] = [
  { id: "single", each },
  { id: "gang", members: 2, each, retries: 1 },
  { id: "sweep", members: 3, gang: false, each, retries: 1 },
  { id: "doomed", each },
  { id: "refused", queue: "root.none", each },
];

/** The attempts that fail. */
const failing = new Set(["gang.1.1.1", "sweep.2.1.1", "doomed.0.1.1"]);

/** Goes on with all jobs until they are over or the store has crashed. */
async function live(store: Store, machines: Machines): Promise<Record<string, string> | undefined> {
  const { start, attach } = machines;
  let hasCrashed = false;
  const fail = () => {
    hasCrashed = true;
  };
  const clock = new ManualClock(1000);
  try {
    const pool = await openPool({ machines: two, clock, start, attach, store, fail });
    for (const job of jobs) {
      await pool.submit(job).catch((fault: Error) => {
        if (job.id !== "refused" || hasCrashed) throw fault;
      });
    }
    for (let turn = 0; turn < 40 && !hasCrashed; turn++) {
      if (pool.jobs.every(({ isOver }) => isOver)) break;
      const start = machines.runningKeys[0]?.replace(/\.\d+$/, "") ?? "";
      await machines.end(start, failing.has(start) ? "exit 1" : undefined);
      await quiet();
    }
    if (hasCrashed) return undefined;
    const outcomes = Object.fromEntries(
      pool.jobs.map(({ id, state, why }) => [id, `${state}: ${why.replace(/ on m\d/, "")}`]),
    );
    await pool.close();
    return outcomes;
  } catch {
    return undefined;
  }
}

test("a start may use the pool, also when that is opened again", async () => {
  const store = new MemoryStore();
  const open = async () => {
    const seen: unknown[] = [];
    const start = async () => {
      seen.push(pool.capacity().free);
      await new Promise(() => undefined);
    };
    const pool = await openPool({ machines: two, clock: new ManualClock(), start, store });
    await pool.submit({ id: "a", each });
    await quiet();
    return seen;
  };
  expect(await open()).toEqual([{ memory: 7 * 2 ** 30, vcore: 2 }]);
  expect(await open()).toEqual([{ memory: 7 * 2 ** 30, vcore: 2 }]);
});

describe("a pool that is opened again", () => {
  const machines = new Machines();
  const { start } = machines;
  const open = (store: MemoryStore, more: Partial<PoolOptions<unknown>> = {}) =>
    openPool({ machines: two, clock: new ManualClock(1000), start, store, ...more });

  test("moves members off a missing machine without using a retry", async () => {
    const store = new MemoryStore();
    await open(store).then((pool) => pool.submit({ id: "a", each }));
    await quiet();
    const known = machines.started.length;
    const pool = await open(store, { machines: two.slice(1) });
    await quiet();
    expect(machines.started.slice(known)).toEqual(["a/0.2@m2"]);
    expect(pool.job("a")?.state).toBe("running");
  });

  test("starts no member of a cancelled job", async () => {
    const store = new MemoryStore();
    const deaf = { start: () => new Promise(() => undefined) };
    const first = await open(store, deaf);
    const job = await first.submit({ id: "b", each });
    job.cancel();
    await quiet();
    const known = machines.started.length;
    const pool = await open(store);
    await quiet();
    expect(pool.job("b")?.state).toBe("cancelled");
    expect(machines.started).toHaveLength(known);
  });

  test("generates no id twice", async () => {
    const store = new MemoryStore();
    const first = await open(store);
    for (let i = 0; i < 20; i++) await first.submit({ each: {} }).catch(() => undefined);
    const { id } = await first.submit({ each });
    const second = await open(store);
    const others = await Promise.all(Array.from({ length: 30 }, () => second.submit({ each })));
    expect(new Set([id, ...others.map((job) => job.id)]).size).toBe(31);
  });

  test("closes the store if a machine is invalid", async () => {
    const store = new MemoryStore();
    const machines = [{ name: "m1", capacity: { vcore: "two" } }];
    await expect(open(store, { machines })).rejects.toThrow('machine "m1": capacity.vcore');
    expect(() => store.markTold()).toThrow("closed");
  });
});

describe("a pool that is killed", () => {
  test("reaches the same outcomes, whichever write was the last", costly, async () => {
    const expected = await live(new MemoryStore(), new Machines());
    expect(expected).toEqual({
      single: "succeeded: all members succeeded",
      gang: "succeeded: all members succeeded",
      sweep: "succeeded: all members succeeded",
      doomed: "failed: member 0 failed: exit 1",
    });
    let crashes = 0;
    for (let steps = 0; ; steps++) {
      const store = new MemoryStore();
      const machines = new Machines();
      const first = await live(killable(store, steps), machines);
      if (first !== undefined) break;
      crashes += 1;
      const second = await live(store, machines);
      const twice = machines.started.filter((start, i) => machines.started.indexOf(start) !== i);
      expect([steps, twice, second]).toEqual([steps, [], expected]);
    }
    expect(crashes).toBeGreaterThan(30);
  });
});
