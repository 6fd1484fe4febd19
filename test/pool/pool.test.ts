import { describe, expect, test } from "vitest";
import { each, follow, open, quiet, two } from "./machines.js";

describe("a pool", () => {
  test("starts a gang when all its members fit", async () => {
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
      "running: resources were allocated",
      "succeeded: all members succeeded",
    ]);
    expect(pool.capacity().free).toEqual({ memory: 8 * 2 ** 30, vcore: 4 });
  });

  test("members of a job without a gang start one by one", async () => {
    const { pool, machines } = await open();
    const job = await pool.submit({ id: "sweep", members: 5, gang: false, each });
    expect(machines.started).toEqual(["sweep/0.1@m1", "sweep/1.1@m2"]);
    for (const index of [0, 1, 2, 3, 4]) await machines.end(`sweep.${index}.1.1`);
    expect(job.state).toBe("succeeded");
  });

  test("jobs of one millisecond start in submission order", async () => {
    const { pool, machines } = await open({ machines: two.slice(0, 1) });
    const jobs = await Promise.all(Array.from({ length: 12 }, () => pool.submit({ each })));
    for (const { id } of jobs) await machines.end(`${id}.0.1.1`);
    expect(machines.started).toEqual(jobs.map(({ id }) => `${id}/0.1@m1`));
  });

  test("a known id returns the existing job", async () => {
    const { pool, machines } = await open();
    const [once, twice] = await Promise.all([
      pool.submit({ id: "a", each }),
      pool.submit({ id: "a", each }),
    ]);
    expect(twice).toBe(once);
    expect(pool.job("a")).toBe(once);
    expect(machines.started).toHaveLength(1);
  });

  test("members get their job's data and resources", async () => {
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
    [{ each: {} }, "each must be above 0 in at least one resource, got {}"],
    [{ each: { vcore: 0.0001 } }, /each.vcore must be a quantity .* got 0.0001/],
    [{ each: { memory: "8Gb" } }, /each.memory must be a quantity .* got "8Gb"/],
    [{ each, members: 0 }, "members must be an integer from 1 to 1000000, got 0"],
    [{ each, retries: Number.NaN }, /retries must be an integer .* got NaN/],
    [{ each, deadline: "soon" }, /deadline must be a positive duration .* got "soon"/],
    [{ each, runTimeLimit: -1 }, /runTimeLimit must be a positive duration .* got -1/],
    [{ each, runTimeLimit: 1.5 }, /runTimeLimit must be a positive duration .* got 1.5/],
    [{ each, retryDelay: "1 s" }, /retryDelay must be a duration .* got "1 s"/],
    [{ each, gang: false, topology: { required: "rack" } }, "gang must be true"],
    [{ each, topology: "rack" }, /topology must be an object .* got "rack"/],
    [{ each, topology: { required: 1 } }, "topology.required must be a label key, got 1"],
    [{ each, members: 3, topology: { segment: { size: 2, required: "r" } } }, /INVALID_TOPOLOGY/],
    [{ each, id: "a/b" }, /id must be .* got "a\/b"/],
    [JSON.parse("{}"), "each must be an object"],
    [JSON.parse('{"each":{"vcore":2},"groups":"staff"}'), "groups must be an array of strings"],
    [JSON.parse('{"each":{"vcore":2},"queue":5}'), "queue must be a string, got 5"],
    [JSON.parse('{"each":{"vcore":2},"id":42}'), /id must be .* got 42/],
    [JSON.parse('{"each":{"vcore":2},"evictable":"no"}'), "evictable must be true or false"],
    [{ each, queue: "root.none" }, /PLACEMENT_FAILED.*root\.none/],
    [{ each, user: "no body" }, /USER_UNRESOLVED/],
  ])("rejects %j", async (options, message) => {
    const { pool } = await open();
    await expect(pool.submit(options)).rejects.toThrow(message);
    expect(pool.jobs).toEqual([]);
  });
});

test("a job with a rejected ask is forgotten", async () => {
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

test("jobs start in submission order, whatever their ids", async () => {
  const { pool, machines, clock } = await open({ machines: two.slice(0, 1) });
  for (let i = 1; i <= 12; i++) {
    clock.setTo(1000 + i);
    await pool.submit({ id: `job-${i}`, each });
  }
  for (let i = 1; i <= 12; i++) await machines.end(`job-${i}.0.1.1`);
  expect(machines.started).toEqual(Array.from({ length: 12 }, (_, i) => `job-${i + 1}/0.1@m1`));
});

describe("a failed member", () => {
  test("is retried ahead of later jobs until no retry is left", async () => {
    const { pool, machines } = await open({ machines: two.slice(0, 1) });
    const job = await pool.submit({ id: "a", each, retries: 1 });
    const other = await pool.submit({ id: "b", each });
    const heard = follow(job);
    await machines.end("a.0.1.1", "exit 1");
    expect(machines.started).toEqual(["a/0.1@m1", "a/0.2@m1"]);
    await machines.end("a.0.1.2", "exit 2");
    expect(heard).toEqual([
      "running: resources were allocated",
      "waiting: member 0 failed on m1: exit 1 (retry 1 of 1)",
      "running: resources were allocated",
      "failed: member 0 failed on m1: exit 2",
    ]);
    expect(other.state).toBe("running");
  });

  test("restarts its whole gang", async () => {
    const { pool, machines } = await open();
    const job = await pool.submit({ id: "a", members: 2, each, retries: 3 });
    await machines.end("a.1.1.1", "lost its peer");
    expect(job.why).toBe("resources were allocated");
    expect(machines.started.slice(2)).toEqual(["a/0.2@m1", "a/1.2@m2"]);
    await machines.end("a.0.2.1");
    await machines.end("a.1.2.1");
    expect(job.state).toBe("succeeded");
  });

  test("restarts alone with restart: member", async () => {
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
  test("changes apply in order", async () => {
    const { pool } = await open();
    const capacity = { vcore: 1 };
    await Promise.all([
      pool.removeMachine("m1"),
      Promise.resolve().then(() => pool.setMachine({ name: "m1", capacity })),
    ]);
    expect(pool.capacity().total).toMatchObject({ vcore: 3 });
  });

  test("a member of a removed machine restarts elsewhere without using a retry", async () => {
    const { pool, machines } = await open();
    const job = await pool.submit({ id: "a", members: 2, each, restart: "member" });
    await pool.removeMachine("m2");
    expect(job.state).toBe("running");
    expect(job.why).toMatch(/^machine "m2" was removed; .* 2 of 2 vcore in use/);
    await machines.end("a.0.1.1");
    expect(machines.started).toEqual(["a/0.1@m1", "a/1.1@m2", "a/1.2@m1"]);
    await machines.end("a.1.1.2");
    expect(job.state).toBe("succeeded");
  });

  test("a gang that loses one waits until all of it fits again", async () => {
    const { pool, machines, clock } = await open();
    const job = await pool.submit({ id: "a", members: 2, each });
    await pool.removeMachine("m2");
    await quiet();
    expect(job.state).toBe("waiting");
    expect(pool.capacity().free.vcore).toBe(0);
    clock.moveTo(clock.now() + 570_000);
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

  test("a drained one gets no new members until it is reopened", async () => {
    const { pool, machines } = await open({ machines: two.slice(0, 1) });
    await pool.submit({ id: "a", each, retries: 1 });
    await pool.drainMachine("m1");
    await machines.end("a.0.1.1", "exit 1");
    expect(machines.started).toHaveLength(1);
    await pool.reopenMachine("m1");
    await quiet();
    expect(machines.started).toEqual(["a/0.1@m1", "a/0.2@m1"]);
  });

  test("an invalid one is rejected, and the pool continues", async () => {
    const { pool } = await open();
    const capacity = { vcore: -1 };
    await expect(pool.setMachine({ name: "m3", capacity })).rejects.toThrow('machine "m3"');
    await expect(pool.drainMachine("typo")).rejects.toThrow('there is no machine "typo"');
    expect(pool.capacity().machines.map(({ name }) => name)).toEqual(["m1", "m2"]);
  });
});

describe("queues", () => {
  const queuesWith = (guaranteed: object) => ({
    partitions: [
      {
        name: "default",
        queues: [
          {
            name: "root",
            submitacl: "*",
            queues: [{ name: "science", resources: { guaranteed } }, { name: "rest" }],
          },
        ],
      },
    ],
  });

  test("a borrower is preempted for a guarantee, and restarts later", async () => {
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
    expect(heard[1]).toMatch(/^waiting: preempted by the scheduler; the cluster has insufficient/);
  });

  test("a valid configuration is reloaded, an invalid one rejected", async () => {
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

  test("the only leaf is the default queue", async () => {
    const queues = { partitions: [{ queues: [{ name: "all", submitacl: "*" }] }] };
    const { pool } = await open({ queues });
    expect((await pool.submit({ each })).state).toBe("running");
  });

  test("an error in the configuration names its path", async () => {
    const queues = { partitions: [{ name: "default", queues: [{ nam: "a" }] }] };
    await expect(open({ queues })).rejects.toThrow("invalid queue configuration: partitions.0");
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

  test("keepEnded bounds the retained jobs", async () => {
    const { pool } = await open({ keepEnded: 2, start: async () => undefined });
    for (const id of ["a", "b", "c"]) await pool.submit({ id, each });
    await pool.idle();
    await quiet();
    expect(pool.jobs.map(({ id }) => id)).toEqual(["b", "c"]);
  });

  test("close ends the status streams and leaves no timer", async () => {
    const { pool, clock } = await open();
    const job = await pool.submit({ each, deadline: "1h" });
    const heard = follow(job);
    await pool.close();
    await expect(job.ended).rejects.toThrow("the pool was closed");
    expect(clock.waiting).toBe(0);
    expect(heard).toEqual(["running: resources were allocated"]);
    await expect(pool.submit({ each })).rejects.toThrow("closed");
  });
});
