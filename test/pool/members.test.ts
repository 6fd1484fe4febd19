import { AsyncLocalStorage } from "node:async_hooks";
import { expect, test } from "vitest";
import { type Member, NonRetryableError, openPool } from "../../src/host/index.js";
import { ManualClock, MemoryStore } from "../../src/testing/index.js";
import { each, hang, Machines, machinesOf, minute, open, queuesOf, quiet } from "./machines.js";

const taskGroups = [
  { name: "launcher", each: { vcore: 0.5 } },
  { name: "worker", members: 2, each },
];

test("a launcher and its workers start together and know their peers", async () => {
  const members: Member<unknown>[] = [];
  const start = async (member: Member<unknown>) => members.push(member) && hang();
  const small = { name: "small", capacity: { vcore: 1 } };
  const store = new MemoryStore();
  const { pool } = await open({ store, start });
  expect((await pool.submit({ taskGroups })).state).toBe("waiting");
  await pool.setMachine(small);
  await open({ store, start, machines: [...machinesOf(2), small] });
  expect(members).toHaveLength(6);
  for (const { index, taskGroup, room, peers, machine } of members) {
    expect([taskGroup, room["vcore"]]).toEqual(index === 0 ? ["launcher", 0.5] : ["worker", 2]);
    expect([peers.length, peers[0], peers[index]]).toEqual([3, "small", machine]);
  }
});

test("the last member of a job with task groups is retried after a backoff", async () => {
  const { pool, machines, clock } = await open({ machines: machinesOf(3) });
  const job = await pool.submit({ id: "a", taskGroups, restart: "member", retries: 2 });
  for (const key of ["a.0", "a.1"]) await machines.end(key);
  for (const fault of ["first", "second"]) await machines.end("a.2", fault);
  await clock.runTo(clock.now() + minute);
  await machines.end("a.2");
  expect(job.state).toBe("succeeded");
});

test("a running gang that lacks a member gives the replacement's pending reason", async () => {
  const { pool } = await open();
  const job = await pool.submit({ each, members: 2, restart: "member" });
  await pool.removeMachine("m1");
  expect(job.state).toBe("running");
  for (const text of [job.why, job.explain()]) expect(text).toMatch(/"m1" was removed.*vcore/);
});

test("a NonRetryableError fails the job at once", async () => {
  const { pool } = await open({ start: () => Promise.reject(new NonRetryableError("bad input")) });
  const job = await pool.submit({ each, members: 2, retries: 5 });
  await quiet();
  expect([job.state, job.why]).toEqual(["failed", "member 0 failed on m1: bad input"]);
});

const circular = new Error("loop");
circular.cause = circular;

test.each<[string, unknown]>([
  ["a; b", new AggregateError([new Error("a"), "b"])],
  ["fetch failed: refused", new Error("fetch failed", { cause: new Error("refused") })],
  ['{"status":503}', { status: 503 }],
  ["busy", { message: "busy" }],
  ["TypeError", new TypeError()],
  ["loop", circular],
])("the failure %j is kept", async (text, error) => {
  const { pool } = await open({ start: () => Promise.reject(error) });
  expect((await (await pool.submit({ each })).ended).why).toBe(`member 0 failed on m1: ${text}`);
});

test("every attempt runs in the async context of its submitter", async () => {
  const context = new AsyncLocalStorage<string>();
  const seen: string[] = [];
  const start = async ({ job }: Member<unknown>) => {
    seen.push(`${job} in ${context.getStore()}`);
    await quiet();
    throw new Error("exit 1");
  };
  const { pool } = await open({ machines: machinesOf(1), start });
  await Promise.all(
    ["a", "b"].map((id) => context.run(id, () => pool.submit({ id, each, retries: 1 }))),
  );
  await pool.idle();
  context.disable();
  expect(seen.sort()).toEqual(["a in a", "a in a", "b in b", "b in b"]);
});

test("a job that a member submits during a graceful close runs after the next start", async () => {
  const store = new MemoryStore();
  const start = (): Promise<unknown> => quiet().then(() => pool.submit({ id: "next", each }));
  const { pool } = await open({ store, start });
  const job = await pool.submit({ each });
  await pool.close({ wait: true });
  expect(job.state).toBe("succeeded");
  expect((await open({ store })).machines.started).toEqual(["next/0.1@m1"]);
});

test("without a store, a job is refused during a graceful close", async () => {
  const { pool } = await open();
  const closed = pool.close({ wait: true });
  await expect(pool.submit({ each })).rejects.toThrow("closed");
  await closed;
});

test("queues may be text, and their warnings reach warn at the start and on a reload", async () => {
  const queues = queuesOf({ name: "a", properties: { "preemption.delay": "5" } });
  const { pool, warnings } = await open({ queues: JSON.stringify(queues) });
  await pool.setQueues(queues);
  expect(warnings.map((text) => text.includes("preemption.delay"))).toEqual([true, true]);
  await expect(pool.setQueues("queues.yaml")).rejects.toThrow("not its path");
});

test("the first members start before a timer that is set after opening", async () => {
  const { start, started } = new Machines();
  await new Promise(setImmediate);
  const pool = await openPool({ machines: machinesOf(1), clock: new ManualClock(), start });
  await pool.submit({ id: "a", each });
  const seen = new Promise((resolve) => setTimeout(() => resolve([...started])));
  // Block until the timer is due, so that it precedes any immediate.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
  expect(await seen).toEqual(["a/0.1@m1"]);
});

test.each([
  ["# truncated\n", "no partitions"],
  ["partitions: [{ name: gpu, queues: [{ name: jobs, submitacl: '*' }] }]", 'named "default"'],
])("the queues %j are refused, and the stored jobs still run", async (queues, message) => {
  const options = { store: new MemoryStore(), machines: [], start: async () => undefined };
  const first = await openPool(options);
  await first.submit({ id: "a", each });
  await expect(first.setQueues(queues)).rejects.toThrow(message);
  await first.close();
  await expect(openPool({ ...options, queues })).rejects.toThrow(message);
  const second = await openPool({ ...options, machines: machinesOf(1) });
  await second.idle();
  expect(second.job("a")?.state).toBe("succeeded");
  await second.close();
});
