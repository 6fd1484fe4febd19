import { describe, expect, test } from "vitest";
import type { Job, Member } from "../../src/host/index.js";
import { ManualClock, MemoryStore } from "../../src/testing/index.js";
import { slow } from "../support/tiers.js";
import { each, hang, machinesOf, minute, open, quiet } from "./machines.js";

const [m1] = machinesOf(1);

describe("at a restart", () => {
  async function joined() {
    const store = new MemoryStore();
    const { pool, machines } = await open({ store, machines: undefined });
    await pool.setMachine(m1);
    await pool.submit({ id: "a", each, deadline: "1h" });
    await quiet();
    return { store, pool, attach: machines.attach, machines };
  }

  test("machines that have joined stay, with their members", async () => {
    const { store, attach, machines } = await joined();
    const next = await open({ store, attach, machines: undefined });
    expect([machines.attached.length, next.machines.started, next.warnings]).toEqual([1, [], []]);
  });

  test("a list removes the others, and warns if members ran there", async () => {
    const { store } = await joined();
    const { pool, warnings } = await open({ store, machines: [] });
    expect(pool.capacity().machines).toEqual([]);
    expect(warnings).toEqual([expect.stringContaining('"m1" is not in `machines`')]);
  });

  test("an abort listener that attach adds hears an earlier cancellation", async () => {
    const store = new MemoryStore();
    const first = await open({ store, start: hang });
    await (await first.pool.submit({ id: "a", each })).cancel();
    const attach = ({ signal }) => new Promise((_, no) => signal.addEventListener("abort", no));
    const { pool } = await open({ store, attach });
    expect(pool.job("a")?.state).toBe("cancelled");
  });

  test.each([
    ["has ended", async () => "done", "succeeded"],
    ["still runs", ({ signal }) => new Promise((_, no) => (signal.onabort = no)), "failed"],
    ["cannot be attached", undefined, "failed"],
  ])("a job past its deadline that %s", async (_, attach, state) => {
    const { store } = await joined();
    const clock = new ManualClock(120 * minute);
    const { pool, machines } = await open({ store, clock, attach });
    await clock.runTo(clock.now() + minute);
    expect([pool.job("a")?.state, machines.started]).toEqual([state, []]);
  });
});

test("no job starts after its deadline, although the clock has jumped", async () => {
  const { pool, clock, machines } = await open({ machines: [m1] });
  await pool.submit({ id: "first", each });
  const late = await pool.submit({ each, deadline: "1h", retries: 3 });
  clock.setTo(480 * minute);
  await machines.end("first");
  expect([machines.started.length, late.why]).toEqual([1, "its deadline has passed"]);
});

test("a machine that dies while close waits is removed, and the next start works", async () => {
  const store = new MemoryStore();
  const { pool } = await open({ store, machines: [m1], start: hang, gracePeriod: Infinity });
  await pool.submit({ id: "a", each });
  const closed = pool.close({ wait: true });
  await quiet();
  await pool.removeMachine("m1");
  await closed;
  expect((await open({ store })).machines.started).toEqual(["a/0.2@m1"]);
});

test.each([
  { afterMinutes: 1, state: "failed", losses: 5 },
  { afterMinutes: 1, state: "failed", losses: 5, restart: "all" },
  { afterMinutes: 1, state: "running", losses: 8, isDrained: true },
  { afterMinutes: 360, state: "running", losses: 8 },
])("a job that loses every machine, across restarts: %j", async (given) => {
  const [store, clock] = [new MemoryStore(), new ManualClock()];
  let job: Job;
  let losses = 0;
  for (; losses < 8 && !job?.isOver; losses++) {
    const { pool } = await open({ store, clock, machines: [m1] });
    job = await pool.submit({ id: "a", each, restart: given.restart });
    await clock.runTo(clock.now() + given.afterMinutes * minute);
    if (given.isDrained) await pool.drainMachine("m1");
    await pool.removeMachine("m1");
    await pool.setMachine(m1);
    await pool.close();
  }
  expect([job.state, losses]).toEqual([given.state, given.losses]);
});

test.each(["150s", "280s"])("a retry after %s gets the place held for it", async (retryDelay) => {
  const { pool, clock, machines } = await open({ machines: machinesOf(3) });
  await pool.submit({ id: "gang", members: 2, each, restart: "member", retries: 5, retryDelay });
  for (const id of ["service", "later"]) await pool.submit({ id, each });
  await quiet();
  for (const _ of [0, 1]) {
    await machines.end("gang.1", "exit 1");
    await clock.runTo(clock.now() + 10 * minute);
  }
  expect(machines.started.at(-1)).toMatch(/^gang\/1\.3/);
});

test("held capacity is not free", async () => {
  const { pool, machines } = await open();
  await pool.submit({ id: "gang", members: 2, each, retries: 5, retryDelay: "50s" });
  await quiet();
  for (const _ of [0, 1]) await machines.end("gang.0", "exit 1");
  const { free, machines: all } = pool.capacity();
  expect([free, ...all.map((it) => it.free)].map((it) => it["vcore"])).toEqual([0, 0, 0]);
});

describe("quarantine", () => {
  /** Members run for ten minutes, unless `fails`. */
  async function cluster(fails: (member: Member<unknown>) => boolean, options = {}) {
    const clock = new ManualClock();
    const ranOn = new Set<string>();
    const start = async (member: Member<unknown>) => {
      if (fails(member)) throw new Error("no such device");
      ranOn.add(member.machine);
      await new Promise<void>((resolve, reject) => {
        clock.after(10 * minute, resolve);
        member.signal.addEventListener("abort", reject);
      });
    };
    const { pool, warnings } = await open({ clock, machines: machinesOf(4), start, ...options });
    const submit = async (count: number, job = {}) => {
      for (let i = 0; i < count; i++) await pool.submit({ each, ...job });
      await quiet();
    };
    const failed = () => pool.jobs.filter(({ state }) => state !== "succeeded").length;
    const closed = () => pool.capacity().machines.flatMap((it) => (it.isOpen ? [] : it.name));
    return { pool, clock, warnings, ranOn, submit, failed, closed };
  }

  test.each([
    [["m3"], { retries: 3 }, 0],
    // The first gang returns to m1 every three minutes, until other machines are free after ten.
    [["m1"], { retries: 4, members: 2 }, 0],
    [["m1", "m3"], { retries: 3 }, 0],
    [["m3"], {}, 3],
  ])("with %j broken, a backlog of %j loses %i jobs", slow, async (broken, job, lost) => {
    const { clock, warnings, submit, failed } = await cluster((it) => broken.includes(it.machine));
    await submit(30, job);
    await clock.runTo(clock.now() + 400 * minute);
    expect(failed()).toBe(lost);
    expect(warnings.at(-1)).toMatch(/^machine "m." is quarantined, .*no such device$/);
  });

  test("an idle pool steers jobs away from a broken first machine", async () => {
    const { clock, submit, failed } = await cluster(({ machine }) => machine === "m1");
    for (let i = 0; i < 10; i++) await submit(1).then(() => clock.runTo(clock.now() + 10 * minute));
    expect(failed()).toBe(2);
  });

  test.each([0, 3])(
    "jobs that fail everywhere take out no machine (retries: %i)",
    slow,
    async (n) => {
      const { pool, clock, warnings, submit, failed } = await cluster(({ job }) => job !== "good");
      await pool.submit({ id: "good", each });
      for (let i = 0; i < 20; i++) await submit(1, { retries: n });
      await clock.runTo(clock.now() + 30 * minute);
      expect([failed(), warnings]).toEqual([20, []]);
    },
  );

  test.each([2, 4])("nor do gangs of %i that fail everywhere", slow, async (members) => {
    const { clock, warnings, submit, failed } = await cluster(() => true);
    await submit(20, { members, retries: 1 });
    await clock.runTo(clock.now() + 30 * minute);
    expect([failed(), warnings]).toEqual([20, []]);
  });

  test("a repaired machine returns, unless the user has drained it", slow, async () => {
    for (const isDrained of [false, true]) {
      let isBroken = true;
      const opened = await cluster(({ machine }) => isBroken && machine === "m4");
      await opened.submit(40).then(() => opened.clock.runTo(opened.clock.now() + 21 * minute));
      expect(opened.closed()).toEqual(["m4"]);
      expect(opened.pool.jobs.at(-1)?.why).toContain('in quarantine: "m4"');
      isBroken = false;
      if (isDrained) await opened.pool.drainMachine("m4");
      await opened.clock.runTo(opened.clock.now() + 3 * minute);
      expect(opened.ranOn.has("m4")).toBe(!isDrained);
    }
  });

  test("a restart ends it", slow, async () => {
    const store = new MemoryStore();
    const first = await cluster(({ machine }) => machine === "m4", { store });
    await first.submit(40).then(() => first.clock.runTo(first.clock.now() + 21 * minute));
    expect(first.closed()).toEqual(["m4"]);
    expect((await cluster(() => false, { store })).closed()).toEqual([]);
  });
});
