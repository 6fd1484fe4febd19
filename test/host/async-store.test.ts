import { expect, test, vi } from "vitest";
import { createScheduler, jobRequests, machineRequest } from "../../src/host/index.js";
import { ManualClock, MemoryStore } from "../../src/testing/index.js";
import { delayed, each, killable, open, quiet, two } from "../pool/machines.js";

/** A store whose writes wait while it is held. */
function gated(disk = new MemoryStore()) {
  let gate: Promise<unknown> = Promise.resolve();
  const hold = () => {
    let release: () => void;
    gate = new Promise<void>((resolve) => {
      release = resolve;
    });
    return () => release();
  };
  return { disk, hold, store: delayed(disk, () => gate) };
}

function start(store, snapshotEvery = 10_000) {
  const scheduler = createScheduler({ store, snapshotEvery, clock: new ManualClock() });
  const started: string[] = [];
  scheduler.on("newAllocation", ({ applicationID }) => started.push(applicationID));
  scheduler.submit([machineRequest({ name: "m", capacity: { vcore: 100 } })]);
  const submit = (id: string) => scheduler.submit(jobRequests({ id, each: { vcore: 1 } }));
  return { scheduler, started, submit };
}

test("effects follow their write, and submissions during a write share the next", async () => {
  const { store, disk, hold } = gated();
  const { scheduler, started, submit } = start(store);
  await scheduler.pendingWrite;
  const { state } = scheduler;
  const release = hold();
  for (const id of ["a", "b", "c"]) submit(id);
  await quiet();
  expect([started, scheduler.state === state]).toEqual([[], true]);
  release();
  await scheduler.pendingWrite;
  expect(started).toEqual(["a", "b", "c"]);
  expect(disk.load().calls.map(({ requests }) => requests.length)).toEqual([1, 2, 4]);
  expect([disk.load().untold, scheduler.pendingWrite]).toEqual([0, undefined]);
});

test("stop persists what was submitted, and then closes the store", async () => {
  const { store, disk } = gated();
  const close = vi.spyOn(disk, "close");
  const { scheduler, started, submit } = start(store);
  submit("a");
  scheduler.stop();
  expect(() => submit("b")).toThrow("stopped");
  await scheduler.pendingWrite;
  expect([started, close.mock.calls.length, disk.load().calls]).toEqual([["a"], 1, []]);
  expect(createScheduler({ store: disk }).state.partitions[0]?.allocationCount).toBe(1);
});

test("a failed write delivers nothing, and rejects for all who waited", async () => {
  const disk = killable(new MemoryStore());
  const { scheduler, started, submit } = start(delayed(disk));
  await scheduler.pendingWrite;
  disk.kill();
  const outcomes = await Promise.allSettled([submit("a"), submit("b"), scheduler.pendingWrite]);
  expect(outcomes.map(({ reason }) => reason.message)).toEqual(["killed", "killed", "killed"]);
  expect(started).toEqual([]);
  expect(() => submit("c")).toThrow("stopped");
});

test("snapshots are taken although a submission arrives during every write", async () => {
  const disk = new MemoryStore();
  let count = 0;
  const store = delayed(disk, async () => {
    await null;
    if (count < 50) submit(`job-${count++}`);
  });
  const { scheduler, submit } = start(store, 5);
  const saveSnapshot = vi.spyOn(disk, "saveSnapshot");
  while (scheduler.pendingWrite) await scheduler.pendingWrite;
  expect(saveSnapshot.mock.calls.length).toBeGreaterThan(3);
});

test("a store gets one write at a time", async () => {
  let [active, most] = [0, 0];
  const store = delayed(new MemoryStore(), async () => {
    most = Math.max(most, ++active);
    await quiet();
    active--;
  });
  await start(store, 1).scheduler.pendingWrite;
  expect(most).toBe(1);
});

test.each(["markTold", "saveSnapshot"] as const)(
  "after %s fails, the store is only closed",
  async (method) => {
    const { store, disk } = gated();
    const { scheduler, submit } = start(store);
    await scheduler.pendingWrite;
    const close = vi.spyOn(disk, "close");
    vi.spyOn(disk, method).mockRejectedValue(new Error("no space left"));
    submit("a");
    scheduler.stop();
    await expect(scheduler.pendingWrite).rejects.toThrow("no space left");
    expect([close.mock.calls.length, disk.load().calls.length]).toEqual([1, 2]);
  },
);

test("an asynchronous load is refused", () => {
  const store = { ...gated().store, load: async () => new MemoryStore().load() };
  expect(() => createScheduler({ store })).toThrow("`load` must be synchronous");
});

test("a pool acknowledges, starts and aborts nothing before it is written", async () => {
  const { store, disk, hold } = gated();
  const { pool, machines } = await open({ store });
  const running = await pool.submit({ id: "running", each });
  await quiet();
  const calls = disk.load().calls.length;
  const release = hold();
  const done: unknown[] = [];
  const note = (promise) => promise.then(() => done.push(promise));
  const all = [note(pool.submit({ id: "first", each }))];
  await quiet();
  all.push(note(running.cancel()), note(pool.submit({ id: "first", each })));
  for (let i = 0; i < 50; i++) all.push(note(pool.submit({ each })));
  await quiet();
  expect([done, machines.started, machines.runningKeys.length]).toEqual([
    [],
    ["running/0.1@m1"],
    1,
  ]);
  release();
  await Promise.all(all);
  await running.ended;
  expect(disk.load().calls.length - calls).toBeLessThanOrEqual(4);
  expect(pool.jobs).toHaveLength(52);
});

test("a pool reports rejected jobs and changes, and awaits the closing of its store", async () => {
  const disk = new MemoryStore();
  const { pool } = await open({ store: delayed(disk, quiet) });
  await expect(pool.submit({ each, queue: "root.typo" })).rejects.toThrow();
  await expect(pool.drainMachine("typo")).rejects.toThrow('there is no machine "typo"');
  await pool.close();
  expect(() => disk.markTold()).toThrow("closed");
});

test("start is not called before openPool has returned", async () => {
  const disk = new MemoryStore();
  await (await open({ store: disk })).pool.submit({ each });
  const order: string[] = [];
  const connect = async () => {
    await quiet();
    order.push("connected");
    return () => order.push("disconnected");
  };
  const start = async () => order.push("started");
  const { pool } = await open({ store: delayed(disk, quiet), start, connect, machines: two });
  await pool.idle();
  await pool.close();
  expect(order).toEqual(["connected", "started", "disconnected"]);
});

test.each(["write", "signal"])("a pool fails once with its store: %s", async (how) => {
  const [disk, lost, fail] = [killable(new MemoryStore()), new AbortController(), vi.fn()];
  const { pool } = await open({ store: { ...delayed(disk), signal: lost.signal }, fail });
  disk.kill();
  const submitted = [pool.submit({ each }), pool.submit({ each })];
  if (how === "signal") lost.abort(new Error("killed"));
  for (const one of await Promise.allSettled(submitted)) expect(one.reason.message).toBe("killed");
  await quiet();
  expect(fail.mock.calls).toEqual([[new Error("killed")]]);
  await pool.close();
});
