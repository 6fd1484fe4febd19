import { describe, expect, test } from "vitest";
import type { Member } from "../../src/host/index.js";
import { MemoryStore } from "../../src/testing/index.js";
import { slow } from "../support/tiers.js";
import { each, hang, machinesOf, minute, open, queuesOf, quiet } from "./machines.js";

describe("selector", () => {
  const labelled = ["x86", "arm", "x86"].map((arch, i) => ({
    name: `m${i + 1}`,
    capacity: each,
    labels: { arch },
  }));

  test("confines a job and its retries, which do not wait for other machines", async () => {
    const { pool, machines } = await open({ machines: labelled });
    await pool.submit({ id: "a", each, selector: { arch: "arm" }, retries: 1 });
    await quiet();
    await machines.end("a", "exit 1");
    expect(machines.started).toEqual(["a/0.1@m2", "a/0.2@m2"]);
  });

  test("names the missing label, blocks no other job, and follows new labels", async () => {
    const { pool } = await open({ machines: labelled });
    const job = await pool.submit({ each, selector: { arch: "riscv" } });
    expect(job.why).toContain("lacks the label arch=riscv");
    expect((await pool.submit({ each })).state).toBe("running");
    await pool.setMachine({ ...labelled[2], labels: { arch: "riscv" } });
    expect(job.members[0]?.machine).toBe("m3");
    await expect(pool.submit({ each, selector: { a: 1 } })).rejects.toThrow("selector must be");
  });
});

describe("devices", () => {
  const gpus = [{ name: "m1", capacity: { gpu: 4, tpu: 2, vcore: 8 } }];

  test("are distinct, reused when free, and the same after a crash", async () => {
    const store = new MemoryStore();
    const { pool, machines } = await open({ store, machines: gpus });
    await pool.submit({ id: "a", each: { gpu: 1, vcore: 1 } });
    await pool.submit({ id: "b", members: 2, each: { gpu: 1 } });
    await pool.submit({ id: "c", each: { gpu: 2 } });
    await quiet();
    await machines.end("a");
    const seen: unknown[] = [];
    const attach = (member: Member<unknown>) => {
      seen.push([member.key, member.devices]);
      return hang();
    };
    await open({ store, machines: gpus, attach });
    const before = pool.jobs.slice(1).flatMap(({ members }) => members);
    expect(seen.sort()).toEqual(before.map(({ key, devices }) => [key, devices]));
    expect(before.map(({ devices }) => devices?.["gpu"])).toEqual([[1], [2], [0, 3]]);
  });

  test("stay taken until a preempted member has stopped", async () => {
    const queues = queuesOf({ name: "a" }, { name: "b", resources: { guaranteed: { gpu: 2 } } });
    const { pool, clock } = await open({ machines: gpus, queues });
    const low = await pool.submit({ queue: "root.a", members: 2, gang: false, each: { gpu: 2 } });
    const owner = await pool.submit({ queue: "root.b", each: { gpu: 2 } });
    await clock.runTo(clock.now() + 20 * minute);
    const running = [...low.members, ...owner.members].filter(({ state }) => state === "running");
    expect(owner.state).toBe("running");
    expect(running.flatMap(({ devices }) => devices?.["gpu"]).sort()).toEqual([0, 1, 2, 3]);
  });

  test("can be any resource", async () => {
    const { pool } = await open({ machines: gpus, devices: ["tpu"] });
    const job = await pool.submit({ each: { tpu: 2, gpu: 1 } });
    expect(job.members[0]?.devices).toEqual({ tpu: [0, 1] });
  });
});

test.each([
  ["cancelled", {}, ({ job }) => job.cancel()],
  ["timeout", { deadline: "1m" }, () => undefined],
  ["timeout", { runTimeLimit: "1m" }, () => undefined],
  ["sibling", {}, ({ machines }) => machines.end("a.1", "exit 1")],
  ["machine", {}, ({ pool }) => pool.removeMachine("m2")],
  ["preempted", {}, ({ pool }) => pool.submit({ queue: "root.b", each })],
])("the abort reason is %s", async (kind, options, act) => {
  const signals: AbortSignal[] = [];
  const { pool, machines, clock } = await open({
    queues: queuesOf({ name: "a" }, { name: "b", resources: { guaranteed: each } }),
    start: (member) => machines.start(member, signals.push(member.signal)),
  });
  const job = await pool.submit({ id: "a", queue: "root.a", members: 2, each, ...options });
  await quiet();
  await act({ pool, machines, job });
  await clock.runTo(clock.now() + 20 * minute);
  expect(signals[0]?.reason).toBeInstanceOf(Error);
  expect(signals[0]?.reason.kind).toBe(kind);
});

describe("data, members and results", () => {
  test("survive a crash in mid-job and after the end", async () => {
    const store = new MemoryStore();
    const start = async ({ index }) => (index === 0 ? { loss: 0.5 } : hang());
    const first = await open({ store, start });
    await first.pool.submit({ id: "a", members: 2, each, data: { epochs: 3 } });
    await quiet();
    await (await open({ store, attach: async () => "late" })).pool.idle();
    const job = (await open({ store })).pool.job("a");
    const member = { state: "succeeded", attempt: 1, devices: {}, startedAt: 1000, endedAt: 1000 };
    const members = [
      { ...member, index: 0, machine: "m1", key: "a.0.1.1.1" },
      { ...member, index: 1, machine: "m2", key: "a.1.1.1.1" },
    ];
    expect(JSON.parse(JSON.stringify(job))).toEqual({
      id: "a",
      user: "somebody",
      queue: "root.jobs",
      priority: 0,
      resources: { memory: 2 ** 31, vcore: 4 },
      startedAt: 1000,
      endedAt: 1000,
      state: "succeeded",
      why: "all members succeeded",
      at: 1000,
      submittedAt: 1000,
      data: { epochs: 3 },
      members,
      attempts: members,
      results: [{ loss: 0.5 }, "late"],
    });
    expect([...store.load().notes.keys()].sort()).toEqual(["life/a", "plan/a"]);
  });

  test("a whole restart discards earlier results, and failures are named", async () => {
    const start = async ({ index, attempt, signal }) => {
      if (attempt === 1 && index === 0) return "stale";
      if (index === 0) return new Promise((_, no) => signal.addEventListener("abort", no));
      await quiet();
      throw new Error("exit 1");
    };
    const { pool } = await open({ start });
    const job = await pool.submit({ members: 2, each, retries: 1 });
    await job.ended;
    expect(job.results).toEqual([undefined, undefined]);
    expect(job.members).toMatchObject([
      { state: "stopped", attempt: 2 },
      { state: "failed", error: "exit 1" },
    ]);
  });

  test.each([
    ["long", "x".repeat(16_384), /longer than 16384/],
    ["a buffer", { stdout: Buffer.alloc(1e8) }, /longer than 16384/],
    ["not JSON", 1n, /is not JSON/],
  ])("a result that is %s is dropped with a warning", async (_, value, message) => {
    const { pool, warnings } = await open({ start: async () => value });
    const job = await pool.submit({ each });
    expect([(await job.ended).state, job.results]).toEqual(["succeeded", [undefined]]);
    expect([job.members[0]?.error, ...warnings]).toEqual(
      [0, 1].map(() => expect.stringMatching(message)),
    );
  });

  test("a long error keeps its start and its end", async () => {
    const message = `make failed\n${"warning\n".repeat(100_000)}disk is full`;
    const store = new MemoryStore();
    const { pool } = await open({ store, start: () => Promise.reject(new Error(message)) });
    const { why } = await (await pool.submit({ each })).ended;
    expect(why).toMatch(/make failed.*characters omitted.*disk is full$/s);
    expect([...store.load().notes.values()].join().length).toBeLessThan(12_000);
  });
});

describe("after", () => {
  test("holds no capacity, and starts once all have succeeded, across a crash", async () => {
    const options = { store: new MemoryStore(), machines: machinesOf(4), keepEnded: 0 };
    const first = await open(options);
    for (const id of ["a", "b"]) await first.pool.submit({ id, each });
    const job = await first.pool.submit({ id: "c", members: 2, each, after: ["a", "b"] });
    await first.machines.end("a");
    expect([job.why, first.pool.capacity().free["vcore"]]).toEqual([
      'waiting for "b" to succeed',
      6,
    ]);
    const { pool, machines } = await open(options);
    expect(machines.started).toEqual(["b/0.1@m2"]);
    const recovered = pool.job("c");
    for (const member of ["b", "c.0"]) await machines.end(member);
    expect(recovered?.state).toBe("running");
    await machines.end("c.1");
    expect(recovered?.state).toBe("succeeded");
  });

  test("fails a long chain if its first job is cancelled", slow, async () => {
    const { pool } = await open();
    const first = await pool.submit({ id: "0", each });
    const chain = Array.from({ length: 3000 }, (_, i) => ({ id: `${i + 1}`, after: [`${i}`] }));
    const jobs = await Promise.all(chain.map((job) => pool.submit({ ...job, each })));
    await first.cancel();
    await pool.idle();
    expect(jobs[0]?.why).toBe('it waited for job "0", which was cancelled');
    expect(jobs.at(-1)?.why).toBe('it waited for job "2999", which failed');
    expect((await pool.submit({ each, after: ["1"] })).state).toBe("failed");
  });

  test("is checked at once, and can be cancelled or time out", async () => {
    const { pool, machines, clock } = await open();
    await pool.submit({ id: "a", each });
    await expect(pool.submit({ each, after: ["typo"] })).rejects.toThrow('earlier job, got "typo"');
    await expect(pool.submit({ each, after: "a" })).rejects.toThrow("after must be an array");
    await expect(pool.submit({ each, after: ["a"], queue: "root.typo" })).rejects.toThrow();
    await (await pool.submit({ each, after: ["a"] })).cancel();
    await pool.submit({ each, after: ["a"], deadline: "1m" });
    await clock.runTo(clock.now() + minute);
    await machines.end("a");
    expect(pool.jobs.map(({ state }) => state)).toEqual(["succeeded", "cancelled", "failed"]);
    expect((await pool.submit({ each, after: ["a"] })).state).toBe("running");
  });
});

test("a cancellation after close is refused with a warning", async () => {
  const { pool, warnings } = await open({ store: new MemoryStore() });
  const job = await pool.submit({ id: "a", each });
  await pool.close();
  expect(await job.cancel()).toBe(false);
  expect(warnings).toEqual(['job "a" was not cancelled, because its pool is closed']);
});
