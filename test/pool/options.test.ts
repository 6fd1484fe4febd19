import { expect, test, vi } from "vitest";
import { ManualClock, MemoryStore } from "../../src/testing/index.js";
import { each, machinesOf, minute, open, two } from "./machines.js";

test("each misspelled option gives one warning", async () => {
  const machine = { name: "m1", capacity: each, lables: {} };
  const poolOptions = { machines: [machine], keepended: 1 };
  const { pool, warnings } = await open(poolOptions);
  const job = { each, retry: 3, topology: { preferred: "rack", require: "block" } };
  await pool.submit(job);
  await pool.submit(job);
  const closeOptions = { wait: false, drain: true };
  await pool.close(closeOptions);
  expect(warnings).toEqual([
    expect.stringMatching(/^openPool: unknown option "keepended".* keepEnded/),
    expect.stringMatching(/^machine: unknown option "lables".* labels/),
    expect.stringMatching(/^submit: unknown option "retry".* retries/),
    expect.stringMatching(/^topology: unknown option "require".* required/),
    expect.stringMatching(/^close: unknown option "drain".* wait/),
  ]);
});

test.each<[object, string | RegExp]>([
  [{ queues: "missing.yaml" }, "missing.yaml"],
  [{ queues: { partitions: [{}] } }, "CFG_NO_QUEUES"],
  [{ machines: null }, "machines must be an array, got null"],
  [{ machines: [...two, ...two] }, 'must be unique, got "m1"'],
  [{ machines: [{ name: "m3", capacity: { vcore: "two" } }] }, /"m3": capacity.vcore .* "two"/],
  [{ machines: [{ name: "m3", capacity: each, labels: { rack: 1 } }] }, '"m3": labels must be'],
  [{ start: undefined }, "start must be a function"],
  [{ gracePeriod: "soon" }, "gracePeriod must be"],
  [{ profile: "new" }, "profile must be"],
  [{ topologyLevels: ["rack", "rack"] }, "topologyLevels must be"],
])("opening with %j fails, and closes the store unchanged", async (options, message) => {
  const store = new MemoryStore();
  await (await open({ store })).pool.submit({ each });
  const before = store.load();
  const close = vi.spyOn(store, "close");
  await expect(open({ store, ...options })).rejects.toThrow(message);
  expect(close).toHaveBeenCalledOnce();
  expect(store.load()).toEqual(before);
});

test("a clock may be a class with methods", async () => {
  class MethodClock {
    readonly inner = new ManualClock();
    now() {
      return this.inner.now();
    }
    after(ms: number, run: () => void) {
      return this.inner.after(ms, run);
    }
  }
  const clock = new MethodClock();
  const job = await (await open({ clock })).pool.submit({ each, deadline: "1m" });
  await clock.inner.runTo(clock.inner.now() + minute);
  expect(job.state).toBe("failed");
});

test("ids do not affect the order within a millisecond, even across a restart", async () => {
  const clock = () => new ManualClock(Date.UTC(2027, 0, 1));
  const store = new MemoryStore();
  const ids = ["t9", "t10", "t1", "z", "a", "m"];
  for (const part of [ids.slice(0, 3), ids.slice(3)]) {
    const { pool } = await open({ store, clock: clock(), machines: [] });
    await Promise.all(part.map((id) => pool.submit({ id, each })));
  }
  const order: string[] = [];
  const { pool } = await open({
    store,
    clock: clock(),
    machines: machinesOf(1),
    start: async ({ job }) => order.push(job),
  });
  await pool.idle();
  expect(order).toEqual(ids);
});
