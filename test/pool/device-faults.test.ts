import { describe, expect, test } from "vitest";
import type { Member, PoolOptions } from "../../src/host/index.js";
import { checkInvariants } from "../../src/index.js";
import { ManualClock, MemoryStore } from "../../src/testing/index.js";
import { slow, testMany } from "../support/tiers.js";
import { delayed, minute, open, quiet } from "./machines.js";

const occupied = (index: number) =>
  ({ resource: "gpu", index, cause: "occupied", why: "a notebook has it" }) as const;
const each = { gpu: 1 };

/** Members run for `runMs`. They fail after `failMs` on a `broken` GPU, or if their data says "typo". */
async function lab(
  {
    broken = [] as string[],
    gpus = 4,
    count = 1,
    runMs = 5000,
    failMs = 1000,
    extraMs = (): number => 0,
  },
  more: Partial<PoolOptions<unknown>> = {},
) {
  const clock = new ManualClock(1000);
  const start = ({ machine, devices, data, signal }: Member<unknown>) =>
    new Promise((resolve, reject) => {
      const fail = () => reject(new Error("CUDA error"));
      signal.addEventListener("abort", fail);
      const isBad =
        `${data}`.includes("typo") ||
        devices.gpu?.some((gpu) => broken.includes(`${machine}:${gpu}`));
      if (isBad && failMs === 0) fail();
      else if (isBad) clock.after(failMs + extraMs(), fail);
      else if (data !== "long") clock.after(runMs, () => resolve(null));
    });
  const machines = Array.from({ length: count }, (_, i) => ({
    name: `m${i + 1}`,
    capacity: { gpu: gpus },
  }));
  const { pool, warnings } = await open({ clock, start, machines, ...more });
  return {
    pool,
    warnings,
    seconds: (n: number) => clock.runTo(clock.now() + n * 1000),
    sweep: (length: number, options: object = {}, command = (n: number) => `train --seed ${n}`) =>
      Promise.all(
        Array.from({ length }, (_, n) => pool.submit({ each, data: command(n), ...options })),
      ),
    inState: (wanted: string) => pool.jobs.filter(({ state }) => state === wanted).length,
    withheld: () =>
      pool.machines.statuses.flatMap(({ name, withheld = [] }) =>
        withheld.map(({ index }) => `${name}:${index}`),
      ),
  };
}

describe("a GPU that fails every job", () => {
  testMany([
    { broken: ["m1:0"] },
    { broken: ["m1:3"], failMs: 0 },
    { broken: ["m1:1"], gpus: 2, runMs: 2000 },
    { broken: ["m1:0", "m1:2"], runMs: 2000 },
    { broken: ["m1:0", "m2:1"], count: 3 },
  ])("costs three runs of a sweep, and none with retries: %j", slow, async (setup) => {
    for (const retries of [0, 2]) {
      const { pool, sweep, seconds, inState, withheld, warnings } = await lab(setup, {
        store: delayed(new MemoryStore()),
      });
      await sweep(40, { retries });
      await seconds(90);
      const failed = retries === 0 ? 3 * setup.broken.length : 0;
      expect([inState("failed"), inState("succeeded")]).toEqual([failed, 40 - failed]);
      expect(withheld().sort()).toEqual(setup.broken);
      for (const line of warnings)
        expect(line).toMatch(/^gpu \d of "m\d" is (suspect|quarantined).*CUDA error/);
      expect(checkInvariants(pool.scheduler.state)).toEqual([]);
    }
  });

  test.each([
    ["hour-long runs", {}, undefined],
    ["unrelated jobs", {}, (n: number) => "x".repeat(n + 1)],
    ["jobs of two GPUs", { each: { gpu: 2 } }, undefined],
    ["gangs", { members: 2 }, undefined],
  ])("does not fail a backlog of %s", slow, async (_, options, command) => {
    const { sweep, seconds, inState } = await lab({
      broken: ["m1:1"],
      runMs: 60 * minute,
      failMs: 0,
    });
    await sweep(20, options, command);
    await seconds(1);
    await seconds(7200);
    expect(inState("failed")).toBe(3);
    expect(inState("succeeded")).toBeGreaterThan(0);
  });

  test.each([
    [{}, 3, 3],
    [{ retries: 2 }, 3, 0],
    [{ members: 2 }, 2, 3],
    [{ each: { gpu: 2 } }, 2, 3],
  ])(
    "spares a backlog of %j if long jobs hold the other GPUs",
    slow,
    async (options, held, failed) => {
      const { pool, sweep, seconds, inState, withheld, warnings } = await lab(
        { broken: ["m1:3"], runMs: 1000 },
        { store: delayed(new MemoryStore()) },
      );
      const long = await sweep(held, { data: "long" });
      const runs = await sweep(12, options);
      await seconds(20).then(() => seconds(600));
      expect([inState("failed"), withheld().at(-1)]).toEqual([failed, "m1:3"]);
      expect(warnings.at(-1)).toMatch(/gpu 3 of "m1" is suspect.*CUDA error/);
      expect(runs.at(-1)?.why).toContain('gpu 3 of "m1"');
      for (const job of long) await job.cancel();
      await seconds(20);
      expect(inState("succeeded")).toBe(12 - failed);
      expect(checkInvariants(pool.scheduler.state)).toEqual([]);
    },
  );

  test("costs three runs each if most GPUs of a lone machine are broken", async () => {
    const { pool, sweep, seconds, inState } = await lab({
      broken: ["m1:0", "m1:1", "m1:2"],
      runMs: 4000,
    });
    await sweep(25);
    await seconds(70);
    expect([inState("failed"), inState("succeeded")]).toEqual([9, 16]);
    // Each GPU has had one trial.
    expect(pool.jobs.flatMap(({ attempts }) => attempts)).toHaveLength(25 + 3);
  });

  test("fails only the first of the jobs that arrive at an idle machine", async () => {
    const { sweep, seconds, inState } = await lab({ broken: ["m1:0"] });
    for (let n = 0; n < 4; n++) await sweep(1).then(() => seconds(6));
    expect([inState("failed"), inState("succeeded")]).toEqual([1, 3]);
  });

  test.each(
    ["a trial", "reopenMachine", "a restart"].flatMap((way) => [
      [way, "suspect"],
      [way, "quarantined"],
    ]),
  )("returns after its repair by %s, if it was %s", slow, async (way, cause) => {
    const [broken, store] = [["m1:0"], new MemoryStore()];
    let it = await lab({ broken, runMs: 60 * minute }, { store });
    const [, beside] = await it.sweep(30);
    await it.seconds(15);
    // The run that failed its trial gets that GPU, and works there.
    if (cause === "quarantined") await beside.cancel().then(() => it.seconds(20 * 60));
    expect(it.pool.machines.statuses[0]?.withheld).toMatchObject([{ cause }]);
    await it.pool.setMachine({ name: "m1", capacity: { gpu: 4 }, labels: { rack: "r1" } });
    expect([it.withheld(), it.inState("running")]).toEqual([broken.splice(0), 3]);
    if (way === "reopenMachine") await it.pool.reopenMachine("m1");
    if (way === "a restart") it = await it.pool.close().then(() => lab({}, { store }));
    await it.seconds(way === "a trial" ? 20 * 60 : 1);
    expect([it.withheld(), it.inState("running")]).toEqual([[], 4]);
  });
});

test.each([0, 1, 2])(
  "a sweep that fails everywhere closes no GPU, beside %i long jobs",
  slow,
  async (long) => {
    for (const retries of [0, 2]) {
      const { sweep, seconds, inState, warnings, withheld } = await lab({
        failMs: retries ? 0 : 1000,
      });
      await sweep(4).then(() => seconds(5));
      await sweep(long, { data: "long" }).then(() => seconds(120));
      await sweep(20, { retries }, (n) => `typo --lr ${10 ** -n}`);
      await seconds(25);
      expect([inState("failed"), withheld()]).toEqual([20, []]);
      expect(warnings.join()).not.toContain("quarantined");
    }
  },
);

test.each([1, 2, 3])("nor does one whose runs fail after uneven times (seed %i)", async (seed) => {
  let state = seed;
  const extraMs = () => {
    state = (state * 48_271) % 65_537;
    return state % 4 === 0 ? 90_000 : 0;
  };
  const { sweep, seconds, inState, warnings, withheld } = await lab({ extraMs });
  await sweep(24, {}, (n) => `typo ${n}`);
  await seconds(500);
  expect([inState("failed"), withheld()]).toEqual([24, []]);
  expect(warnings.join()).not.toContain("quarantined");
});

describe("a sweep that fails on the only free GPU", () => {
  async function failingSweep(command = (n: number) => `typo ${n}`, broken: string[] = []) {
    const it = await lab({ broken });
    const long = await it.sweep(3, { data: "long" });
    const runs = await it.sweep(12, {}, command);
    await it.seconds(20);
    expect(it.inState("failed")).toBe(3);
    return { ...it, long, runs };
  }

  test("leaves it open to other jobs", async () => {
    const { pool, seconds } = await failingSweep();
    const other = await pool.submit({ each, data: "notebook" });
    await seconds(1);
    expect(other.members).toMatchObject([{ state: "running", devices: { gpu: [3] } }]);
  });

  test("fails to its end once it has failed on a second GPU", async () => {
    const { long, seconds, inState, warnings, withheld } = await failingSweep();
    await long[0]?.cancel();
    await seconds(15);
    expect([inState("failed"), withheld()]).toEqual([12, []]);
    expect(warnings.join()).not.toContain("quarantined");
  });

  test("starts at once if it is cancelled, corrected and submitted again", async () => {
    const broken = ["m1:3"];
    const { runs, sweep, seconds, inState } = await failingSweep(
      (n) => `train --seed ${n}`,
      broken,
    );
    for (const run of runs) await run.cancel();
    broken.pop();
    await sweep(2).then(() => seconds(11));
    expect(inState("succeeded")).toBe(2);
  });

  test("tries a new run each time, since the first ones may be the only bad ones", async () => {
    const { runs, seconds } = await failingSweep();
    await seconds(150);
    expect(runs.slice(3, 7).map(({ attempts }) => attempts.length)).toEqual([1, 1, 1, 0]);
  });
});

test(
  "a machine whose GPUs all fail costs three runs for each, and its later trials fail no job",
  slow,
  async () => {
    const broken = [0, 1, 2, 3].map((gpu) => `m2:${gpu}`);
    const { sweep, seconds, inState, warnings, withheld } = await lab({
      broken,
      count: 3,
      runMs: 60 * minute,
    });
    await sweep(40);
    await seconds(600);
    expect([inState("failed"), withheld().sort()]).toEqual([12, broken]);
    expect(warnings).toEqual(Array(4).fill(expect.stringContaining('of "m2" is suspect')));
  },
);

test("unrelated mistakes on the only free GPU all end, and leave it open", async () => {
  const { sweep, seconds, inState, withheld } = await lab({ failMs: 0 });
  await sweep(3, { data: "long" });
  await sweep(4, {}, (n) => "typo".repeat(n + 1));
  await seconds(300);
  expect([inState("failed"), withheld()]).toEqual([4, []]);
});

describe("a GPU that is in use outside the pool", () => {
  test.each(["batch", "modern"] as const)(
    "gets no work until it is free, across a restart (%s)",
    async (profile) => {
      const store = new MemoryStore();
      const first = await lab({}, { store, profile });
      first.pool.setOccupied("m1", [occupied(0)]);
      await first.pool.close();
      const { pool, sweep, seconds } = await lab({}, { store, profile });
      const wide = await pool.submit({ each: { gpu: 4 } });
      const runs = await sweep(3);
      await seconds(6);
      expect(runs.map(({ members }) => members[0]?.devices?.gpu)).toEqual([[1], [2], [3]]);
      expect(pool.capacity()).toMatchObject({ total: { gpu: 4 }, free: { gpu: 3 } });
      expect(wide.why).toBe('it needs capacity that is out of service; withheld: gpu 0 of "m1"');
      pool.setOccupied("m1", []);
      await quiet();
      expect(wide.state).toBe("running");
    },
  );

  test("does not disturb a member that has just got it", async () => {
    const { pool, sweep, seconds, inState } = await lab({});
    await sweep(4);
    pool.setOccupied("m1", [occupied(0)]);
    await seconds(6);
    expect(inState("succeeded")).toBe(4);
  });

  test("is not given to a gang whose place was held for a retry", async () => {
    const { pool, seconds } = await lab({ broken: ["m1:0"], gpus: 2 });
    const gang = await pool.submit({ each, members: 2, retries: 2, retryDelay: "10s" });
    await seconds(4);
    pool.setOccupied("m1", [occupied(0)]);
    await seconds(20);
    expect([gang.state, gang.members[0]?.attempt]).toEqual(["waiting", 2]);
  });

  test("is forgotten with its machine", async () => {
    const { pool } = await lab({});
    pool.setOccupied("m1", [occupied(0)]);
    await pool.removeMachine("m1");
    await pool.addAgent({ name: "m1", capacity: { gpu: 4 } }, [occupied(1)]);
    expect((await pool.submit({ each: { gpu: 3 } })).members[0]?.devices).toEqual({
      gpu: [0, 2, 3],
    });
  });
});

test("a job that needs a drained machine names it, and one that is too large still says so", async () => {
  const { pool } = await lab({});
  await pool.drainMachine("m1");
  const job = await pool.submit({ each });
  expect(job.why).toBe('it needs capacity that is out of service; drained: "m1"');
  expect(job.explain()).toMatch(/drained: "m1".*To unblock it, resume/);
  expect((await pool.submit({ each: { gpu: 5 } })).why).toContain("cannot start in the cluster");
});
