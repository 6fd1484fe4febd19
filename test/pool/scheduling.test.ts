import { describe, expect, test } from "vitest";
import { MemoryStore } from "../../src/testing/index.js";
import { each, killable, machinesOf, minute, open, queuesOf, quiet } from "./machines.js";

const core = { vcore: 1 };

describe("a guarantee", () => {
  const queues = queuesOf({ name: "a", resources: { guaranteed: { vcore: 2 } } }, { name: "b" });

  test.each([
    [{ gang: false }, 2],
    [{ restart: "member" }, 2],
    [{ restart: "all" }, 0],
  ] as const)("B-12 is reclaimed by a gang from %j, leaving %i members", async (kind, left) => {
    const { pool, clock, machines } = await open({ queues });
    await pool.submit({ id: "borrower", queue: "root.b", members: 4, each: core, ...kind });
    const owner = await pool.submit({ queue: "root.a", members: 2, each: core });
    await clock.runTo(clock.now() + minute);
    expect(owner.state).toBe("running");
    await clock.runTo(clock.now() + 60 * minute);
    expect(machines.runningKeys.filter((key) => key.startsWith("borrower"))).toHaveLength(left);
  });

  test.each([true, false])("B-16 spares a job that is not evictable (gang: %s)", async (gang) => {
    const { pool, clock, machines } = await open({ queues });
    await pool.submit({ queue: "root.b", members: 2, gang, each, evictable: false });
    const owner = await pool.submit({ queue: "root.a", each: core });
    await clock.runTo(clock.now() + 60 * minute);
    expect([owner.state, machines.runningKeys.length]).toEqual(["waiting", 2]);
  });

  test("B-23 wins over the reservation of a borrower's gang", async () => {
    const { pool, clock } = await open({ queues });
    await pool.submit({ queue: "root.b", members: 4, gang: false, each: core });
    await pool.submit({ queue: "root.b", members: 2, each });
    await clock.runTo(clock.now() + 15 * minute);
    const owner = await pool.submit({ queue: "root.a", each: core });
    await clock.runTo(clock.now() + minute);
    expect(owner.state).toBe("running");
  });
});

describe("a crash between placement and start, with a machine gone afterwards", () => {
  async function crashed(job: object, machines: ReturnType<typeof machinesOf>) {
    const disk = new MemoryStore();
    const store = killable(disk);
    const { pool } = await open({ store, fail: () => undefined });
    pool.scheduler.on("newAllocation", store.kill);
    await expect(pool.submit({ id: "a", each: core, ...job })).rejects.toThrow("killed");
    return open({ store: killable(disk, 100), machines });
  }

  test.each(["all", "member"])("runs a job with restart: %s once", async (restart) => {
    const { pool, machines } = await crashed({ restart }, machinesOf(3).slice(2));
    await machines.end("a");
    expect([pool.job("a")?.state, machines.started]).toEqual(["succeeded", ["a/0.2@m3"]]);
  });

  test.each(["all", "member"])("B-02 starts no part of a gang (restart: %s)", async (restart) => {
    const { pool, machines, clock } = await crashed({ members: 4, restart }, machinesOf(1));
    await clock.runTo(clock.now() + 24 * 60 * minute);
    expect([pool.job("a")?.state, machines.started]).toEqual(["waiting", []]);
  });
});

test.each(["batch", "modern"] as const)(
  "B-05 %s: a gang outlives its first member",
  async (profile) => {
    const { pool, machines, clock } = await open({ profile });
    const job = await pool.submit({ id: "a", members: 2, each });
    await machines.end("a.0");
    await clock.runTo(clock.now() + 60 * minute);
    await machines.end("a.1");
    expect([job.state, machines.started.length]).toEqual(["succeeded", 2]);
  },
);

test("B-31 a short job backfills, a long one waits, and the gang knows its start", async () => {
  const { pool, machines, clock } = await open();
  await pool.submit({ id: "first", each, runTimeLimit: "1h" });
  const gang = await pool.submit({ members: 2, each, runTimeLimit: "1h" });
  const long = await pool.submit({ each, runTimeLimit: "2h" });
  expect(long.explain()).toMatch(/run-time limit/);
  const short = await pool.submit({ id: "short", each, runTimeLimit: "30m" });
  expect([gang.state, long.state, short.state]).toEqual(["waiting", "waiting", "running"]);
  await clock.runTo(clock.now() + 20 * minute);
  expect(gang.why).toMatch(/expected by .*(01:00:01|1h)/);
  await machines.end("short");
  await clock.runTo(clock.now() + 40 * minute);
  expect([gang.state, long.state]).toEqual(["running", "waiting"]);
});

test("G-04 a gang above its queue's maximum is rejected at submission", async () => {
  const { pool } = await open({ queues: queuesOf({ name: "a", resources: { max: core } }) });
  await expect(pool.submit({ members: 2, each: core })).rejects.toThrow("root.a");
  expect(pool.jobs).toEqual([]);
});

test("small jobs are packed onto few GPU machines, so that a gang fits", async () => {
  const machines = machinesOf(4).map(({ name }) => ({ name, capacity: { vcore: 64, gpu: 8 } }));
  const { pool } = await open({ machines });
  await pool.submit({ members: 4, gang: false, each: { vcore: 1, gpu: 1 } });
  expect((await pool.submit({ members: 3, each: { gpu: 8 } })).state).toBe("running");
});

describe("topology", () => {
  const inRacks = (...racks: string[]) =>
    racks.map((rack, i) => ({ name: `m${i + 1}`, capacity: each, labels: { rack } }));
  const gang = { id: "a", members: 2, each, topology: { required: "rack" }, retries: 1 };
  const machinesIn = (starts: readonly string[]) => starts.map((start) => start.slice(-2)).sort();

  test("B-41 a gang waits until a change of labels gives it a rack", async () => {
    const { pool, machines } = await open({ machines: inRacks("r1", "r2", "r3") });
    const job = await pool.submit(gang);
    expect(job.why).toMatch(/rack.* 1 of 2/);
    await pool.setMachine({ name: "m3", capacity: each, labels: { rack: "r1" } });
    expect(machinesIn(machines.started)).toEqual(["m1", "m3"]);
  });

  test("B-40 racks of one name in different blocks are different racks", async () => {
    const machines = machinesOf(2).map((one) => ({
      ...one,
      labels: { block: one.name, rack: "r" },
    }));
    const { pool } = await open({ machines, topologyLevels: ["block", "rack"] });
    const job = await pool.submit(gang);
    await pool.setQueues(queuesOf({ name: "jobs" }));
    expect(job.state).toBe("waiting");
  });

  test("B-41 segments follow the members' indices", async () => {
    const racks = inRacks(...Array.from({ length: 12 }, (_, i) => `r${i % 3}`));
    const rackOf: number[] = [];
    const { pool } = await open({
      machines: racks,
      start: async ({ index, machine }) => {
        rackOf[index] = Number(machine.slice(1)) % 3;
      },
    });
    await pool.submit({ members: 12, each, topology: { segment: { size: 4, required: "rack" } } });
    await quiet();
    expect(rackOf.join("")).toMatch(/^((\d)\2{3}){3}$/);
  });

  test.each([
    ["all", ["r1", "r1", "r2", "r2"], ["m3", "m4"]],
    ["all", ["r1", "r1", "r2", "r3"], ["m1", "m2"]],
    ["member", ["r1", "r1", "r2", "r2"], ["m1"]],
    ["member", ["r1", "r1", "r2", "r1"], ["m4"]],
  ] as const)("B-42 restart: %s on %j retries on %j", async (restart, racks, expected) => {
    const { pool, machines } = await open({ machines: inRacks(...racks) });
    await pool.submit({ ...gang, restart });
    expect(machines.started).toEqual(["a/0.1@m1", "a/1.1@m2"]);
    await machines.end("a.0", "exit 1");
    expect(machinesIn(machines.started.slice(2))).toEqual(expected);
  });
});

test.each([0, minute])(
  "a requeued gang is not newer than jobs that came %i ms later",
  async (gapMs) => {
    const properties = { "preemption.withinqueue": "newer" };
    const queues = queuesOf({ name: "a", resources: { guaranteed: { vcore: 4 } }, properties });
    const { pool, clock, machines } = await open({ queues });
    const submit = (id: string, priority = 0) => pool.submit({ id, members: 2, each, priority });
    const jobs = [await submit("train")];
    await clock.runTo(clock.now() + gapMs);
    jobs.push(await submit("later"), await submit("urgent", 10));
    for (const id of ["urgent", "train", "later"]) {
      await clock.runTo(clock.now() + 120 * minute);
      expect(pool.job(id).state).toBe("running");
      for (const _ of machines.runningKeys) await machines.end(id);
    }
    expect(jobs.map(({ state }) => state)).toEqual(Array(3).fill("succeeded"));
    expect(machines.started).toHaveLength(8);
  },
);
