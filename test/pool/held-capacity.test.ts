import { describe, expect, test } from "vitest";
import { jobRequests } from "../../src/host/index.js";
import { ManualClock, MemoryStore } from "../../src/testing/index.js";
import { each, killable, machinesOf, minute, open, queuesOf, quiet } from "./machines.js";

describe.each(["all", "member"] as const)("a failed gang with restart: %s", (restart) => {
  async function contested(retryDelay: string, options = {}) {
    const opened = await open(options);
    const { pool } = opened;
    const job = await pool.submit({ id: "a", members: 2, each, retries: 9, retryDelay, restart });
    const rival = await pool.submit({ id: "rival", members: 2, gang: false, each, priority: 5 });
    await quiet();
    return { ...opened, job, rival };
  }
  const jobsOn = ({ runningKeys }) => runningKeys.map((key) => key.split(".")[0]).sort();

  test("keeps its machines through short backoffs", async () => {
    const { machines, clock, job, warnings } = await contested("20s");
    for (let failure = 0; failure < 3; failure++) {
      await machines.end("a.0", "exit 1");
      await clock.runTo(clock.now() + minute);
      expect(jobsOn(machines)).toEqual(["a", "a"]);
    }
    for (const _ of [0, 1]) await machines.end("a");
    expect([job.state, jobsOn(machines), warnings]).toEqual(["succeeded", ["rival", "rival"], []]);
  });

  test("frees capacity during a long backoff", async () => {
    const { machines, rival } = await contested("10m");
    for (const _ of [0, 1]) await machines.end("a.0", "exit 1");
    expect(rival.state).toBe("running");
  });

  test("frees its machines when it is cancelled", async () => {
    const { machines, job } = await contested("20s");
    for (const _ of [0, 1]) await machines.end("a.0", "exit 1");
    await job.cancel();
    await quiet();
    expect(jobsOn(machines)).toEqual(["rival", "rival"]);
  });

  test("returns to its machine if the others stay busy", async () => {
    const { machines, clock } = await contested("1s", { machines: machinesOf(3) });
    await machines.end("a.0", "exit 1");
    await clock.runTo(clock.now() + 3 * minute);
    expect(jobsOn(machines)).toEqual(["a", "a", "rival"]);
  });

  test("does not wait for a machine that another failed gang holds", async () => {
    const { pool, machines, clock } = await open({ machines: machinesOf(4) });
    for (const id of ["a", "b"]) await pool.submit({ id, members: 2, each, retries: 9, restart });
    await quiet();
    for (const member of ["a.0", "b.0"]) await machines.end(member, "exit 1");
    await clock.runTo(clock.now() + 1000);
    expect(jobsOn(machines)).toEqual(["a", "a", "b", "b"]);
  });

  test.each([0, 60])(
    "finishes after the host was down for %i minutes of a backoff",
    async (down) => {
      const store = new MemoryStore();
      const dying = killable(store);
      const { machines } = await contested("20s", { store: dying });
      for (const _ of [0, 1]) await machines.end("a.0", "exit 1");
      dying.kill();
      const clock = new ManualClock(1000 + down * minute);
      const next = await open({ store, clock });
      await clock.runTo(clock.now() + minute);
      if (down === 0) expect(jobsOn(next.machines)).toEqual(["a", "a"]);
      for (const id of ["rival", "rival", "a", "a"]) await next.machines.end(id);
      expect(next.pool.job("a")?.state).toBe("succeeded");
    },
  );
});

describe("consolidation", () => {
  /** Each machine is half full, and only the job `small` could make way for `large`. */
  async function fragmented(small: object, hasRival: boolean) {
    const properties = { "preemption.consolidation": "guaranteed" };
    const queues = queuesOf(
      ...["a", "b"].map((name) => ({ name, properties, resources: { guaranteed: { gpu: 8 } } })),
    );
    const machine = (name: string) => ({ name, capacity: { gpu: 8 } });
    const { pool, clock, machines } = await open({ queues, machines: [machine("m1")] });
    await pool.submit({ id: "small", queue: "root.b", members: 2, each: { gpu: 2 }, ...small });
    await pool.drainMachine("m1");
    await pool.setMachine(machine("m2"));
    await pool.submit({ id: "fixed", queue: "root.b", each: { gpu: 4 }, movable: false });
    await pool.reopenMachine("m1");
    await pool.submit({ id: "large", queue: "root.a", each: { gpu: 8 } });
    await quiet();
    const before = machines.started.length;
    clock.moveTo(clock.now() + minute);
    if (hasRival)
      await pool.submit({ id: "rival", queue: "root.b", each: { gpu: 4 }, priority: 5 });
    await clock.runTo(clock.now() + 10 * minute);
    return machines.started.slice(before).sort();
  }

  test.each([{}, { restart: "member" }, { gang: false }])(
    "restarts %j in its new place, without a retry",
    async (small) => {
      expect(await fragmented(small, true)).toEqual([
        "large/0.1@m1",
        "small/0.2@m2",
        "small/1.2@m2",
      ]);
    },
  );

  test.each([{ movable: false }, { gang: false, restart: "all" }])(
    "does not move %j",
    async (small) => {
      expect(await fragmented(small, false)).toEqual([]);
    },
  );

  test("jobRequests takes and checks movable", () => {
    expect(jobRequests({ id: "a", each, movable: false })[1].preemptionPolicy.movable).toBe(false);
    expect(() => jobRequests({ id: "a", each, movable: "no" })).toThrow(/movable.*true or false/);
  });
});
