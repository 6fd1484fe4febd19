import { describe, expect, test } from "vitest";
import { jobRequests, type Member, machineRequest } from "../../src/host/index.js";
import { MemoryStore } from "../../src/testing/index.js";
import { encodeRequests } from "../../src/wire/index.js";
import { delayed, each, hang, machinesOf, minute, open, queuesOf, quiet } from "./machines.js";

const hour = 60 * minute;
const one = machinesOf(1);

/** An executor whose members never end. */
function collector() {
  const members: Member<unknown>[] = [];
  const start = (member: Member<unknown>) => {
    members.push(member);
    return hang();
  };
  return { members, start };
}

describe("setPriority", () => {
  test("promotes a waiting job, and holds for a retry after a restart", async () => {
    const store = new MemoryStore();
    const first = await open({ store: delayed(store), machines: one });
    for (const id of ["a", "b", "c"]) await first.pool.submit({ id, each, retries: 1 });
    await first.pool.job("c")?.setPriority(5);
    await quiet();
    await first.machines.end("a");
    expect(first.machines.started).toEqual(["a/0.1@m1", "c/0.1@m1"]);
    const { pool, machines } = await open({ store, machines: one });
    await machines.end("c", "exit 1");
    expect(machines.started).toEqual(["c/0.1@m1", "c/0.2@m1"]);
    const app = pool.scheduler.state.partitions[0]?.applications.get("c");
    expect(app?.allocations.get("0.1.2")?.shape.priority).toBe(5);
  });

  test("holds for a job that still waits for another", async () => {
    const { pool, machines } = await open({ machines: one });
    for (const id of ["a", "b"]) await pool.submit({ id, each });
    await (await pool.submit({ id: "c", each, after: ["a"] })).setPriority(1);
    await quiet();
    await machines.end("a");
    expect(machines.started.at(-1)).toBe("c/0.1@m1");
  });

  test("rejects a bad value, a closed pool and another profile", async () => {
    const { pool } = await open();
    const job = await pool.submit({ each });
    await expect(job.setPriority(2 ** 31)).rejects.toThrow("32-bit integer");
    await pool.close();
    await expect(job.setPriority(1)).rejects.toThrow("closed");
    const modern = await (await open({ profile: "modern" })).pool.submit({ each });
    await expect(modern.setPriority(1)).rejects.toThrow("batch profile");
  });
});

describe("checkpointed", () => {
  test.each([
    [true, "old"],
    [false, "young"],
  ])("%s: the %s job is preempted", async (saves, victim) => {
    const { members, start } = collector();
    const queues = queuesOf({ name: "a", properties: { "preemption.withinqueue": "enabled" } });
    const { pool, clock } = await open({ start, queues });
    for (const id of ["old", "young"]) {
      await pool.submit({ id, each });
      await clock.runTo(clock.now() + 2 * hour);
    }
    if (saves) members[0]?.checkpointed();
    await pool.submit({ each, priority: 1 });
    await clock.runTo(clock.now() + minute);
    expect(members.filter(({ signal }) => signal.aborted).map(({ job }) => job)).toEqual([victim]);
  });

  test("of independent members counts once all have called it", async () => {
    const { members, start } = collector();
    const { pool, clock } = await open({ start });
    await pool.submit({ id: "a", members: 2, gang: false, each });
    await quiet();
    const saved = [];
    for (const { checkpointed } of members) {
      await clock.runTo(clock.now() + hour);
      checkpointed();
      await quiet();
      saved.push(
        pool.scheduler.state.partitions[0]?.applications.get("a")?.submission.checkpointAt,
      );
    }
    expect(saved).toEqual([1000, 1000 + hour]);
    expect(structuredClone({ ...members[0], signal: null })).toMatchObject({ job: "a" });
  });
});

describe("windows", () => {
  const machine = {
    name: "m1",
    capacity: each,
    windows: [{ startAt: hour, endAt: 2 * hour, evict: true }],
  };

  test("hold back a long job, across a restart, until they are removed", async () => {
    const store = new MemoryStore();
    await (await open({ store, machines: [machine] })).pool.submit({
      id: "a",
      each,
      runTimeLimit: "2h",
    });
    const { pool } = await open({ store, machines: one });
    expect(pool.job("a")?.why).toContain("window");
    await pool.setMachine({ ...machine, windows: [] });
    expect(pool.job("a")?.state).toBe("running");
  });

  test("with evict stop a job, which returns without using a retry", async () => {
    const { pool, clock, machines } = await open({ machines: one });
    const job = await pool.submit({ id: "a", each });
    await pool.setMachine(machine);
    await clock.runTo(clock.now() + hour);
    expect(job.state).toBe("waiting");
    await clock.runTo(clock.now() + hour);
    expect(machines.started).toEqual(["a/0.1@m1", "a/0.2@m1"]);
  });

  test("are rejected if empty, or under another profile", async () => {
    const windows = [{ startAt: 5, endAt: 5 }];
    expect(() => machineRequest({ ...machine, windows })).toThrow('"m1": windows[0].endAt');
    const { pool } = await open({ profile: "modern" });
    await expect(pool.setMachine(machine)).rejects.toThrow("INVALID_WINDOW");
  });
});

test("members learn their flavor, also after a restart, and a retry keeps to it", async () => {
  const flavors = ["fast", "slow"].map((name) => ({ name, nodelabels: { model: name } }));
  const [partition] = queuesOf({ name: "a" }).partitions;
  const options = {
    store: new MemoryStore(),
    queues: { partitions: [{ ...partition, flavorresources: ["gpu"], flavors }] },
    machines: flavors.map(({ name, nodelabels: labels }) => ({
      name,
      labels,
      capacity: { gpu: 8, vcore: 1 },
    })),
  };
  const { pool, machines } = await open(options);
  await pool.submit({ id: "a", each: { gpu: 1 }, flavors: ["slow"], retries: 1 });
  await quiet();
  await machines.end("a", "exit 1");
  expect(machines.started).toEqual(["a/0.1@slow", "a/0.2@slow"]);
  await pool.submit({ id: "b", each: { vcore: 1 } });
  const taskGroups = flavors.map(({ name }) => ({ name, each: { gpu: 1 }, flavors: [name] }));
  await pool.submit({ id: "c", taskGroups });
  await expect(pool.submit({ each: { gpu: 1 }, flavors: ["fats"] })).rejects.toThrow("fats");
  const { members, start } = collector();
  await open({ ...options, attach: start });
  expect(members.map(({ job, flavor }) => `${job} ${flavor}`).sort()).toEqual([
    "a slow",
    "b undefined",
    "c fast",
    "c slow",
  ]);
});

test("the wire refuses flavors, windows and updates instead of dropping them", () => {
  const requests = [
    machineRequest({ name: "m1", capacity: each, windows: [{ startAt: 1 }] }),
    ...jobRequests({ id: "a", each, flavors: ["fast"] }),
    { kind: "updateApplication", applicationID: "a", priority: 1 } as const,
  ];
  const issues = ["0.windows", "2.flavors", "3.kind"].map((path) => ({ path }));
  expect(encodeRequests(requests, "rm")).toMatchObject({ issues });
});
