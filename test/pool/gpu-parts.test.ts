import { describe, expect, test } from "vitest";
import { jobRequests, type Member } from "../../src/host/index.js";
import { checkInvariants } from "../../src/index.js";
import { Random } from "../../src/sim/random.js";
import { ManualClock, MemoryStore } from "../../src/testing/index.js";
import { SchedulerMetrics } from "../../src/watch/index.js";
import { fewerInCI, slow, testMany } from "../support/tiers.js";
import { minute, open, queuesOf } from "./machines.js";

const hour = 60 * minute;

/**
 * A pool whose members run for the minutes in their `data`, or until they are stopped. They fail
 * after a second if `fails` then. `faults` lists each start that overfills a GPU or lacks one.
 */
async function lab(gpus: number[], { fails = (_member, _beside) => false, ...options } = {}) {
  const clock = options.clock ?? new ManualClock();
  const running = new Set<Member<number>>();
  const faults: string[] = [];
  const beside = (member) =>
    [...running].filter(
      ({ machine, devices }) =>
        machine === member.machine && devices.gpu?.some((gpu) => member.devices.gpu?.includes(gpu)),
    );
  const start = (member: Member<number>) =>
    new Promise((resolve, reject) => {
      const { room, devices, data, signal, key } = member;
      running.add(member);
      const used = beside(member).reduce((sum, it) => sum + Math.min(1, it.room.gpu), 0);
      // `room` is rounded to four decimals.
      if (used > 1.001) faults.push(`${key} fills its GPU to ${used}`);
      if (new Set(devices.gpu).size !== Math.ceil(room.gpu ?? 0)) faults.push(`${key} lacks a GPU`);
      const isBad = () => fails(member, beside(member).length - 1);
      clock.after(1000, () => isBad() && clock.after(0, () => reject(new Error("CUDA error"))));
      if (data !== undefined) clock.after(data * minute, resolve);
      signal.addEventListener("abort", reject);
    }).finally(() => running.delete(member));
  const machines = gpus.map((gpu, i) => ({ name: `m${i}`, capacity: { gpu, vcore: 64 } }));
  const { pool, warnings } = await open({ clock, machines, start, ...options });
  const pass = (ms = 0) => clock.runTo(clock.now() + ms);
  const submit = async (count: number, gpu: number, job = {}) => {
    const one = () => pool.submit({ each: { gpu, vcore: 1 }, ...job });
    const jobs = await Promise.all(Array.from({ length: count }, one));
    await pass();
    return jobs;
  };
  const places = () => [...running].map((it) => `${it.machine}:${it.devices.gpu}`).sort();
  const count = (state: string) => pool.jobs.filter((job) => job.state === state).length;
  return { pool, warnings, faults, pass, submit, places, count };
}

describe("placement", () => {
  test("four quarters share one GPU, and leave the other to a whole job", async () => {
    const { submit, places } = await lab([2]);
    await submit(4, 0.25);
    await submit(1, 1);
    await submit(1, 0.25);
    expect(places()).toEqual(["m0:0", "m0:0", "m0:0", "m0:0", "m0:1"]);
  });

  test.each([
    [0.1, 10],
    [0.2, 5],
    [0.3, 3],
    [1 / 3, 3],
    [1 / 6, 6],
    [0.6, 1],
  ])("a GPU takes parts of %f %i times", async (part, times) => {
    const { submit, count, faults } = await lab([2]);
    await submit(25, part);
    expect([count("running"), faults]).toEqual([2 * times, []]);
  });

  test("a whole job waits while each GPU has a part, and says why", async () => {
    const { submit } = await lab([3]);
    await submit(3, 0.6);
    const [whole] = await submit(1, 1);
    const [half] = await submit(1, 0.5);
    expect([whole.state, whole.why]).toEqual([
      "waiting",
      expect.stringMatching(/too few whole gpu/),
    ]);
    expect(half.state).toBe("waiting");
  });

  test("parts are packed across machines, also those of a gang", async () => {
    const { submit, places } = await lab([2, 2, 2]);
    await submit(2, 0.25);
    await submit(1, 0.25, { members: 4 });
    expect(new Set(places()).size).toBe(2);
  });

  test("a part stays off an occupied GPU", async () => {
    const { pool, submit, places } = await lab([2]);
    pool.setOccupied("m0", [{ resource: "gpu", index: 0, cause: "occupied", why: "a notebook" }]);
    await submit(3, 0.5);
    expect(places()).toEqual(["m0:1", "m0:1"]);
  });

  test("the whole members of a gang share no GPU with its parts", async () => {
    const { pool, pass, faults, count } = await lab([3]);
    const parts = { name: "judges", members: 3, each: { gpu: 0.6 } };
    await pool.submit({ taskGroups: [{ name: "trainer", each: { gpu: 1 } }, parts] });
    const job = await pool.submit({
      taskGroups: [
        { name: "trainer", each: { gpu: 1 } },
        { ...parts, members: 2 },
      ],
    });
    await pass();
    expect([count("running"), job.state, faults]).toEqual([1, "running", []]);
  });

  testMany([{}, { runTimeLimit: "30m" }])(
    "a whole job gets its turn beside a stream of parts: %j",
    async (limit) => {
      const { submit, pass, faults } = await lab([2]);
      for (let i = 0; i < 8; i++) await submit(1, 0.25, { data: 5 + 2 * i, ...limit });
      const [whole] = await submit(1, 1, { data: 10, ...limit });
      for (let i = 0; i < 100; i++) await submit(1, 0.25, { data: 7 + (i % 11), ...limit });
      await pass(45 * minute);
      expect([whole.state, faults]).toEqual(["succeeded", []]);
    },
  );

  test("a machine whose agent cannot share GPUs gets only whole jobs", async () => {
    const { pool, submit } = await lab([]);
    const capacity = { gpu: 2, vcore: 4 };
    await pool.addAgent({ name: "old", capacity, labels: { "ganger/agent": "address" } });
    const [[part], [whole]] = [await submit(1, 0.5), await submit(1, 1)];
    expect([part.why, whole.state]).toEqual([expect.stringMatching(/agent is too old/), "running"]);
  });
});

describe("accounting", () => {
  test("parts count against a maximum, and are shown as they were written", async () => {
    const queues = queuesOf({ name: "jobs", resources: { max: { gpu: 1 } } });
    const { pool, submit, count } = await lab([2], { queues });
    const metrics = new SchedulerMetrics(pool.scheduler);
    const jobs = await submit(4, 0.3);
    expect(count("running")).toBe(3);
    expect(jobs[3].explain()).toMatch(/0\.9 of 1 gpu in use, 0\.3 requested.* by 1 gpu to 2/s);
    expect(jobs[0].toJSON()).toMatchObject({
      resources: { gpu: 0.3 },
      attempts: [{ devices: { gpu: [0] }, parts: { gpu: 0.3 } }],
    });
    expect(pool.capacity().free.gpu).toBe(1.1);
    expect(metrics.render()).toMatch(/queue="root.jobs".*resource="gpu".* 0\.9\n/);
  });

  test("a gang of parts above its queue's maximum is rejected", async () => {
    const queues = queuesOf({ name: "jobs", resources: { max: { gpu: 1 } } });
    const { submit } = await lab([2], { queues });
    await expect(submit(1, 0.3, { members: 4 })).rejects.toThrow(/1\.2\b/);
    expect(await submit(1, 0.3, { members: 3 })).toMatchObject([{ state: "running" }]);
  });

  test.each([
    [1, 1, 4],
    [0.25, 2, 2],
  ])("a guarantee takes %f GPU %i times from borrowed parts", async (gpu, times, evicted) => {
    const team = (name: string) => ({ name, resources: { guaranteed: { gpu: 1 } } });
    const { submit, pass, faults } = await lab([2], { queues: queuesOf(team("a"), team("b")) });
    const borrowers = await submit(8, 0.25, { queue: "root.a" });
    const owners = await submit(times, gpu, { queue: "root.b" });
    await pass(5 * minute);
    expect(owners.map(({ state }) => state)).toEqual(Array(times).fill("running"));
    expect(borrowers.filter(({ state }) => state === "waiting")).toHaveLength(evicted);
    expect(faults).toEqual([]);
  });

  test.each(["batch", "modern"])(
    "under %s, it takes a GPU from five parts of 0.2",
    async (profile) => {
      const team = (name: string) => ({ name, resources: { guaranteed: { gpu: 1 } } });
      const { submit, pass, count } = await lab([2], {
        profile,
        queues: queuesOf(team("a"), team("b")),
      });
      await submit(10, 0.2, { queue: "root.a" });
      const owners = await submit(5, 0.2, { queue: "root.b" });
      await pass(30 * minute);
      expect([owners.map(({ state }) => state), count("running")]).toEqual([
        Array(5).fill("running"),
        10,
      ]);
    },
  );

  test("a reported fair share can be less than one GPU", async () => {
    const team = (name: string) => ({ name, properties: { "fairshare.weight": "1" } });
    const { pool, submit } = await lab([2], { queues: queuesOf(...[..."abcde"].map(team)) });
    for (const name of "abcde") await submit(3, 0.2, { queue: `root.${name}` });
    const text = new SchedulerMetrics(pool.scheduler).render();
    expect(text.match(/^ganger_queue_fair_share.*"gpu"} 0\.4$/gm)).toHaveLength(5);
  });

  test("a fair share divides GPUs between a team with parts and one with whole jobs", async () => {
    const { pool, submit, pass } = await lab([4], {
      queues: queuesOf({ name: "a" }, { name: "b" }),
    });
    await submit(1, 4, { queue: "root.a", data: 1 });
    await submit(40, 0.25, { queue: "root.a", each: { gpu: 0.25 } });
    await submit(10, 1, { queue: "root.b", each: { gpu: 1 } });
    await pass(2 * minute);
    const { queues } = pool.scheduler.state.partitions[0];
    expect(["root.a", "root.b"].map((path) => queues.get(path).allocated.gpu)).toEqual([2, 2]);
  });
});

describe("bad amounts", () => {
  test.each([1.5, "2.5", 0.0001])("gpu: %j is neither whole nor a part", async (gpu) => {
    const { pool } = await lab([2]);
    await expect(pool.submit({ each: { gpu } })).rejects.toThrow(
      "each.gpu must be a whole number, or a part of one device",
    );
  });

  test("only a pool's numbered devices have parts", async () => {
    const { pool } = await lab([2]);
    await expect(pool.submit({ each: { licence: 0.5 } })).rejects.toThrow("each.licence must be");
    await expect(pool.setMachine({ name: "m", capacity: { gpu: 0.5 } })).rejects.toThrow("must be");
    expect(() => jobRequests({ id: "a", each: { gpu: 0.5 } })).toThrow("each.gpu must be");
  });
});

describe("the quarantine", () => {
  test("a broken GPU costs three runs of a sweep of parts", slow, async () => {
    const { submit, pass, count } = await lab([2], { fails: (it) => it.devices.gpu[0] === 0 });
    await submit(60, 0.25, { data: 1 });
    await pass(hour);
    expect([count("failed"), count("succeeded")]).toEqual([3, 57]);
  });

  test("a broken GPU is quarantined, and with retries no run fails", slow, async () => {
    const fails = (it) => it.devices.gpu[0] === 0;
    const { submit, pass, count, warnings } = await lab([2], { fails });
    await submit(60, 0.25, { data: 1, retries: 2 });
    await pass(hour);
    expect(count("succeeded")).toBe(60);
    expect(warnings.join()).toMatch(/gpu 0 of "m0" is quarantined/);
  });

  test("a gang of parts that tries a suspect GPU gets it for each member", slow, async () => {
    const { submit, pass, count, faults } = await lab([2], {
      fails: (it) => it.devices.gpu[0] === 0,
    });
    await submit(30, 0.5, { members: 2, data: 1, retries: 2 });
    await pass(hour);
    expect([count("waiting"), faults]).toEqual([0, []]);
  });

  test.each([
    ["any two", (_, beside) => beside > 0],
    [
      "the neighbours of a greedy one",
      (it, beside) => it.data && beside > 0 && it.devices.gpu[0] === 0,
    ],
  ])("a healthy GPU is not, if %s run out of memory", slow, async (_, fails) => {
    const { submit, pass, warnings, count } = await lab([2], { fails });
    await submit(1, 0.5, { name: "notebook", runTimeLimit: "50m" });
    await submit(21, 0.5, { data: 1, retries: 5 });
    await pass(3 * hour);
    expect([count("waiting"), count("succeeded") > 0]).toEqual([0, true]);
    expect(warnings.join()).not.toMatch(/quarantined/);
  });
});

const seeds = Array.from({ length: Number(process.env["SEEDS"] ?? 8) }, (_, seed) => seed);
testMany(fewerInCI(seeds))(
  "a random mix ends without overfilling a GPU, across a restart: %i",
  slow,
  async (seed) => {
    const random = new Random(seed);
    const pick = (...items) => items[Math.floor(random.part() * items.length)];
    const properties = { "preemption.withinqueue": pick("enabled", "disabled") };
    const team = (name: string, gpu: number) => ({
      name,
      properties,
      resources: { guaranteed: { gpu }, max: { gpu: 4 } },
    });
    const options = {
      store: new MemoryStore(),
      snapshotEvery: 7,
      queues: queuesOf(team("a", 2), team("b", 1)),
      profile: pick("batch", "batch", "modern"),
      fails: () => random.part() < 0.05,
    };
    const gpus = pick([4], [2, 2], [4, 1, 2]);
    let now = 0;
    for (const life of [1, 2]) {
      const clock = new ManualClock(now);
      const { pool, submit, pass, faults, count } = await lab(gpus, { ...options, clock });
      for (let i = 0; i < 20; i++) {
        const gpu = pick(0.1, 0.25, 0.25, 0.3, 0.5, 0.6, 0.7, 1, 1, 2);
        const job = { members: pick(1, 1, 1, 2), data: pick(3, 10, 25), priority: pick(0, 0, 1) };
        const queue = pick("root.a", "root.b");
        await submit(1, gpu, { ...job, queue, retries: 9, runTimeLimit: pick("30m", undefined) });
        await pass(pick(0, minute, 4 * minute));
        const texts = pool.jobs.slice(-1).map((it) => (i % 4 === 0 ? it.explain() : it.why));
        expect(texts.join()).not.toMatch(/\.\d{5}|NaN/);
        expect(checkInvariants(pool.scheduler.state)).toEqual([]);
      }
      if (life === 2) {
        await pass(24 * hour);
        expect([count("succeeded"), pool.capacity().free]).toEqual([40, pool.capacity().total]);
      }
      expect(faults).toEqual([]);
      now = clock.now();
      await pool.close();
    }
  },
);
