import { describe, expect, test } from "vitest";
import { each, follow, open, quiet, two } from "./machines.js";

describe("a pool", () => {
  test("starts a gang when all its members have room", async () => {
    const { pool, machines } = await open();
    const first = await pool.submit({ id: "a", each });
    const gang = await pool.submit({ id: "b", members: 2, each });
    const heard = follow(gang);
    expect(machines.started).toEqual(["a/0.1@m1"]);
    expect(gang.why).toMatch(
      /^the cluster has insufficient headroom for the whole gang: 2 of 4 vcore/,
    );
    expect(gang.explain()).toMatch(/To unblock it/);

    await machines.end("a.0.1.1");
    expect(first.state).toBe("succeeded");
    expect(machines.started.slice(1)).toEqual(["b/0.1@m1", "b/1.1@m2"]);
    expect(pool.capacity().free).toEqual({ memory: 6 * 2 ** 30, vcore: 0 });
    await machines.end("b.0.1.1");
    await machines.end("b.1.1.1");
    expect(heard).toEqual([
      expect.stringMatching(/^waiting: the cluster has insufficient/),
      "running: there is room",
      "succeeded: all members did their work",
    ]);
    expect(pool.capacity().free).toEqual({ memory: 8 * 2 ** 30, vcore: 4 });
  });

  test("members that are no gang start one by one", async () => {
    const { pool, machines } = await open();
    const job = await pool.submit({ id: "sweep", members: 5, gang: false, each });
    expect(machines.started).toEqual(["sweep/0.1@m1", "sweep/1.1@m2"]);
    for (const index of [0, 1, 2, 3, 4]) await machines.end(`sweep.${index}.1.1`);
    expect(job.state).toBe("succeeded");
  });

  test("jobs of one instant start in the order in which they came", async () => {
    const { pool, machines } = await open({ machines: two.slice(0, 1) });
    const jobs = await Promise.all(Array.from({ length: 12 }, () => pool.submit({ each })));
    for (const { id } of jobs) await machines.end(`${id}.0.1.1`);
    expect(machines.started).toEqual(jobs.map(({ id }) => `${id}/0.1@m1`));
  });

  test("an id that is known gives back that very job", async () => {
    const { pool, machines } = await open();
    const [once, twice] = await Promise.all([
      pool.submit({ id: "a", each }),
      pool.submit({ id: "a", each }),
    ]);
    expect(twice).toBe(once);
    expect(pool.job("a")).toBe(once);
    expect(machines.started).toHaveLength(1);
  });

  test("members get what their job was submitted with, each a copy of its own", async () => {
    const seen: unknown[] = [];
    const data = { files: ["a"] };
    const { pool } = await open({
      start: async ({ data, room, members }) => {
        seen.push([data, room, members]);
      },
    });
    await pool.submit({ members: 2, each: { vcore: 0.5, gpu: 0 }, data });
    await pool.idle();
    expect(seen).toEqual([
      [data, { vcore: 0.5 }, 2],
      [data, { vcore: 0.5 }, 2],
    ]);
  });

  test.each([
    [{ each: {} }, "each member needs something"],
    [{ each: { vcore: 0.0001 } }, "0.0001 vcore of each member is no amount"],
    [{ each: { memory: "8Gb" } }, '"8Gb" memory of each member is no amount'],
    [{ each, members: 0 }, "there cannot be 0 members"],
    [{ each, retries: Number.NaN }, "there cannot be NaN retries"],
    [{ each, deadline: "soon" }, 'the deadline "soon" is no time like 90s or 2h'],
    [{ each, id: "a/b" }, 'the id "a/b" has other characters'],
    [JSON.parse("{}"), "each member has no amounts"],
    [JSON.parse('{"each":{"vcore":2},"groups":"staff"}'), "the groups are a list of texts"],
    [JSON.parse('{"each":{"vcore":2},"queue":5}'), "queue and user are texts"],
    [JSON.parse('{"each":{"vcore":2},"id":42}'), "the id 42 has other characters"],
    [JSON.parse('{"each":{"vcore":2},"evictable":"no"}'), "evictable are true or false"],
    [{ each, queue: "root.none" }, /PLACEMENT_FAILED.*root\.none/],
    [{ each, user: "no body" }, /USER_UNRESOLVED/],
  ])("refuses %j", async (options, message) => {
    const { pool } = await open();
    await expect(pool.submit(options)).rejects.toThrow(message);
    expect(pool.jobs).toEqual([]);
  });
});

test("one ask that is refused leaves nothing of its job", async () => {
  const { pool } = await open();
  const types = Array.from({ length: 300 }, (_, i) => [`type-${i}`, 1]);
  const odd = { id: "a", each: Object.fromEntries(types) };
  const both = await Promise.allSettled([pool.submit(odd), pool.submit(odd)]);
  expect(both.map(({ status }) => status)).toEqual(["rejected", "rejected"]);
  expect((await pool.submit({ id: "a", each })).state).toBe("running");
});

test("a listener that throws stops neither the pool nor the submission", async () => {
  const faults: unknown[] = [];
  const hear = (fault: unknown) => faults.push(fault);
  const heard = process.listeners("uncaughtException");
  process.removeAllListeners("uncaughtException").on("uncaughtException", hear);
  const { pool } = await open();
  pool.scheduler.on("newAllocation", () => {
    throw new Error("the listener's own");
  });
  expect((await pool.submit({ each })).state).toBe("running");
  await quiet();
  expect((await pool.submit({ each })).state).toBe("running");
  await quiet();
  process.off("uncaughtException", hear);
  for (const listener of heard) process.on("uncaughtException", listener);
  expect(faults).toHaveLength(2);
});

test("who came first starts first, whatever his name is", async () => {
  const { pool, machines, clock } = await open({ machines: two.slice(0, 1) });
  for (let i = 1; i <= 12; i++) {
    clock.setTo(1000 + i);
    await pool.submit({ id: `job-${i}`, each });
  }
  for (let i = 1; i <= 12; i++) await machines.end(`job-${i}.0.1.1`);
  expect(machines.started).toEqual(Array.from({ length: 12 }, (_, i) => `job-${i + 1}/0.1@m1`));
});

describe("what fails", () => {
  test("starts anew where it stood, as often as it may", async () => {
    const { pool, machines } = await open({ machines: two.slice(0, 1) });
    const job = await pool.submit({ id: "a", each, retries: 1 });
    const other = await pool.submit({ id: "b", each });
    const heard = follow(job);
    await machines.end("a.0.1.1", "exit 1");
    expect(machines.started).toEqual(["a/0.1@m1", "a/0.2@m1"]);
    await machines.end("a.0.1.2", "exit 2");
    expect(heard).toEqual([
      "running: there is room",
      "running: member 0 failed on m1: exit 1 (1 of 1 retries)",
      "failed: member 0 failed on m1: exit 2",
    ]);
    expect(other.state).toBe("running");
  });

  test("takes its gang with it, and all start anew together", async () => {
    const { pool, machines } = await open();
    const job = await pool.submit({ id: "a", members: 2, each, retries: 3 });
    await machines.end("a.1.1.1", "lost its peer");
    expect(job.why).toBe("there is room");
    expect(machines.started.slice(2)).toEqual(["a/0.2@m1", "a/1.2@m2"]);
    await machines.end("a.0.2.1");
    await machines.end("a.1.2.1");
    expect(job.state).toBe("succeeded");
  });

  test("leaves the others alone where members restart alone", async () => {
    const { pool, machines } = await open();
    const job = await pool.submit({ id: "a", members: 2, each, retries: 1, restart: "member" });
    await machines.end("a.1.1.1", "out of memory");
    await machines.end("a.0.1.1");
    expect(job.state).toBe("running");
    await machines.end("a.1.1.2");
    expect(machines.started).toEqual(["a/0.1@m1", "a/1.1@m2", "a/1.2@m2"]);
    expect(job.state).toBe("succeeded");
  });

  test("a start that throws at once has failed", async () => {
    const start = () => {
      throw new Error("no such machine");
    };
    const { pool } = await open({ start });
    const job = await pool.submit({ each });
    expect(await job.ended).toMatchObject({
      state: "failed",
      why: "member 0 failed on m1: no such machine",
    });
  });
});

describe("machines", () => {
  test("changes come into force in the order in which they were asked for", async () => {
    const { pool } = await open();
    const capacity = { vcore: 1 };
    await Promise.all([
      pool.removeMachine("m1"),
      Promise.resolve().then(() => pool.setMachine({ name: "m1", capacity })),
    ]);
    expect(pool.capacity().total).toMatchObject({ vcore: 3 });
  });

  test("one that is gone costs no retry, and its member starts elsewhere", async () => {
    const { pool, machines } = await open();
    const job = await pool.submit({ id: "a", members: 2, each, restart: "member" });
    await pool.removeMachine("m2");
    expect(job.state).toBe("running");
    expect(job.why).toBe("machine m2 is gone");
    await machines.end("a.0.1.1");
    expect(machines.started).toEqual(["a/0.1@m1", "a/1.1@m2", "a/1.2@m1"]);
    await machines.end("a.1.1.2");
    expect(job.state).toBe("succeeded");
  });

  test("a gang that loses one waits until all of it has room again", async () => {
    const { pool, machines } = await open();
    const job = await pool.submit({ id: "a", members: 2, each });
    await pool.removeMachine("m2");
    await quiet();
    expect(job.state).toBe("waiting");
    expect(pool.capacity().free).toEqual({ memory: 4 * 2 ** 30, vcore: 2 });
    await pool.setMachine({ name: "m3", capacity: { vcore: 4, memory: "8Gi" } });
    await quiet();
    expect(machines.started.slice(2).map((start) => start.slice(0, 5))).toEqual(["a/0.2", "a/1.2"]);
  });

  test("one that has shrunk is left after a failure", async () => {
    const { pool, machines } = await open();
    await pool.submit({ id: "a", each, retries: 1 });
    await pool.setMachine({ name: "m1", capacity: { vcore: 1, memory: "4Gi" } });
    await machines.end("a.0.1.1", "exit 1");
    expect(machines.started).toEqual(["a/0.1@m1", "a/0.2@m2"]);
  });

  test("one that drains keeps who runs there and takes nobody new", async () => {
    const { pool, machines } = await open({ machines: two.slice(0, 1) });
    await pool.submit({ id: "a", each, retries: 1 });
    await pool.drainMachine("m1");
    await machines.end("a.0.1.1", "exit 1");
    expect(machines.started).toHaveLength(1);
    await pool.reopenMachine("m1");
    await quiet();
    expect(machines.started).toEqual(["a/0.1@m1", "a/0.2@m1"]);
  });

  test("one that cannot be is refused, and the pool goes on", async () => {
    const { pool } = await open();
    const capacity = { vcore: -1 };
    await expect(pool.setMachine({ name: "m3", capacity })).rejects.toThrow("machine m3");
    await expect(pool.drainMachine("typo")).rejects.toThrow("there is no machine typo");
    expect(pool.capacity().machines.map(({ name }) => name)).toEqual(["m1", "m2"]);
  });
});

describe("queues", () => {
  const queuesWith = (promised: object) => ({
    partitions: [
      {
        name: "default",
        queues: [
          {
            name: "root",
            submitacl: "*",
            queues: [{ name: "science", resources: { guaranteed: promised } }, { name: "rest" }],
          },
        ],
      },
    ],
  });

  test("whoever holds room that others are promised makes way, and starts anew later", async () => {
    const queues = queuesWith({ vcore: 2 });
    const { pool, machines, clock } = await open({ queues, machines: two.slice(0, 1) });
    const rest = await pool.submit({ id: "rest", queue: "root.rest", each });
    const heard = follow(rest);
    const science = await pool.submit({ id: "science", queue: "root.science", each });
    expect(science.state).toBe("waiting");
    clock.moveTo(120_000);
    await quiet();
    expect(science.state).toBe("running");
    await machines.end("science.0.1.1");
    expect(machines.started).toEqual(["rest/0.1@m1", "science/0.1@m1", "rest/0.2@m1"]);
    expect(heard.map((line) => line.split(":")[0])).toEqual(["running", "waiting", "running"]);
    expect(heard[1]).toMatch(
      /^waiting: others were promised its room; the cluster has insufficient/,
    );
  });

  test("other queues come into force while jobs run, and faulty ones do not", async () => {
    const { pool } = await open({ queues: queuesWith({}) });
    await expect(pool.submit({ queue: "root.new", each })).rejects.toThrow("PLACEMENT_FAILED");
    await expect(pool.setQueues("partitions: [{}]")).rejects.toThrow("CFG_NO_QUEUES");
    await pool.setQueues(
      "partitions: [{queues: [{name: root, submitacl: '*', queues: [{name: new}]}]}]",
    );
    const named = await pool.submit({ queue: "root.new", each });
    const unnamed = await pool.submit({ each });
    expect([named.state, unnamed.state]).toEqual(["running", "running"]);
  });

  test("whoever names no queue means the only one there is", async () => {
    const queues = { partitions: [{ queues: [{ name: "all", submitacl: "*" }] }] };
    const { pool } = await open({ queues });
    expect((await pool.submit({ each })).state).toBe("running");
  });

  test("a file of queues that is wrong says where", async () => {
    const queues = { partitions: [{ name: "default", queues: [{ nam: "a" }] }] };
    await expect(open({ queues })).rejects.toThrow("the queues are no good: partitions.0");
  });
});

describe("ends", () => {
  test("a job that is cancelled is over when its members are gone", async () => {
    const { pool, machines } = await open();
    const waits = await pool.submit({ id: "b", members: 9, gang: false, each });
    waits.cancel();
    await quiet();
    expect(await waits.ended).toMatchObject({ state: "cancelled" });
    expect(machines.started).toHaveLength(2);
    expect(pool.capacity().free).toEqual({ memory: 8 * 2 ** 30, vcore: 4 });
  });

  test("a deadline ends it, whether it runs or waits", async () => {
    const { pool, clock } = await open({ machines: two.slice(0, 1) });
    const runs = await pool.submit({ each, deadline: "1h" });
    const waits = await pool.submit({ each, deadline: 1800_000 });
    clock.moveTo(1000 + 1800_000);
    await quiet();
    expect([runs.state, waits.state]).toEqual(["running", "failed"]);
    clock.moveTo(1000 + 3600_000);
    await quiet();
    expect(runs).toMatchObject({ state: "failed", why: "its deadline has passed" });
  });

  test("only so many jobs that are over are remembered", async () => {
    const { pool } = await open({ keepEnded: 2, start: async () => undefined });
    for (const id of ["a", "b", "c"]) await pool.submit({ id, each });
    await pool.idle();
    await quiet();
    expect(pool.jobs.map(({ id }) => id)).toEqual(["b", "c"]);
  });

  test("a pool that is closed tells nobody anything, and leaves no timer", async () => {
    const { pool, clock } = await open();
    const job = await pool.submit({ each, deadline: "1h" });
    const heard = follow(job);
    await pool.close();
    await expect(job.ended).rejects.toThrow("the pool was closed");
    expect(clock.waiting).toBe(0);
    expect(heard).toEqual(["running: there is room"]);
    await expect(pool.submit({ each })).rejects.toThrow("closed");
  });
});
