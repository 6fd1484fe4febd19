// An edit of the queues fails no accepted job, and a restart forgets no edit.
import { expect, test } from "vitest";
import { openPool } from "../../src/host/index.js";
import { ManualClock, MemoryStore } from "../../src/testing/index.js";
import { each, killable, Machines, machinesOf, minute, open, queuesOf, quiet } from "./machines.js";

const withFlavor = (name: string, ...queues: object[]) => ({
  partitions: [
    {
      ...queuesOf(...queues).partitions[0],
      flavorresources: ["vcore"],
      flavors: [{ name, nodelabels: { model: "x" } }],
    },
  ],
});
const other = { name: "other" };
const good = withFlavor("fast", { name: "lab" }, other);
const edits = {
  "a misspelled queue": [withFlavor("fast", { name: "lba" }, other), "root.lab"],
  "a misspelled flavor": [withFlavor("fsat", { name: "lab" }, other), 'flavor "fast"'],
  "a lowered maximum": [
    withFlavor("fast", { name: "lab", resources: { max: { vcore: 2 } } }, other),
    "root.lab",
  ],
};
const machines = machinesOf(3).map((machine) => ({ ...machine, labels: { model: "x" } }));
const job = { id: "job", queue: "root.lab", members: 2, each, flavors: ["fast"], retries: 3 };
const kinds = { "a gang": {}, "independent members": { gang: false } };

test.each([
  ["a gang", "a misspelled queue"],
  ["a gang", "a misspelled flavor"],
  ["a gang", "a lowered maximum"],
  ["independent members", "a misspelled queue"],
  ["independent members", "a misspelled flavor"],
])("%s with `after` waits out %s, also through a restart", async (kind, edit) => {
  const [[bad, cause], store] = [edits[edit], new MemoryStore()];
  const first = await open({ store, machines, queues: good });
  await first.pool.submit({ id: "first", queue: "root.other", each });
  await first.pool.submit({ ...job, ...kinds[kind], after: ["first"] });
  await first.pool.setQueues(bad);
  await first.machines.end("first");
  expect(first.pool.job("job").why).toMatch(new RegExp(`no longer take it: .*${cause}`));
  await first.clock.runTo(first.clock.now() + 10 * minute);
  await first.pool.close();

  const { pool, machines: members } = await open({ store, machines, clock: first.clock });
  await first.clock.runTo(first.clock.now() + 10 * minute);
  expect([pool.job("job").state, members.started]).toEqual(["waiting", []]);
  await pool.setQueues(good);
  await first.clock.runTo(first.clock.now() + minute);
  for (let i = 0; i < 2; i++) await members.end("job");
  expect(pool.job("job").toJSON()).toMatchObject({
    state: "succeeded",
    members: [{ attempt: 1 }, { attempt: 1 }],
  });
});

test.each(["a misspelled queue", "a misspelled flavor"])(
  "a retry waits out %s, and repeats no success, wherever the pool is killed",
  async (edit) => {
    for (let writes = 0; writes < 10; writes++) {
      const [store, clock, members] = [new MemoryStore(), new ManualClock(), new Machines()];
      const options = { clock, machines, start: members.start, attach: members.attach };
      const reopen = (kept) => openPool({ ...options, store: kept, fail: () => undefined });
      let pool = await openPool({ ...options, store, queues: good });
      await pool.submit({ ...job, gang: false, retryDelay: "2m" });
      await quiet();
      for (const fault of [undefined, "crash", "crash"]) await members.end("job", fault);
      await pool.setQueues(edits[edit][0]);
      await clock.runTo(clock.now() + minute);
      await pool.close();
      await reopen(killable(store, writes)).catch(() => undefined);
      await clock.runTo(clock.now() + 90_000);
      pool = await reopen(store);
      await pool.setQueues(good);
      await clock.runTo(clock.now() + 2 * minute);
      await members.end("job");
      expect([pool.job("job").state, members.started.length], `${writes}`).toEqual([
        "succeeded",
        4,
      ]);
    }
  },
);

test("a preempted gang waits for its queue to return", async () => {
  const owner = { name: "owner", resources: { guaranteed: { vcore: 4 } } };
  const { pool, machines, clock } = await open({ queues: queuesOf({ name: "lab" }, owner) });
  const gang = await pool.submit({ id: "gang", queue: "root.lab", members: 2, each });
  await pool.setQueues(queuesOf({ name: "lba" }, owner));
  await pool.submit({ id: "urgent", queue: "root.owner", each });
  await clock.runTo(clock.now() + 20 * minute);
  await machines.end("urgent");
  expect(gang.state).toBe("waiting");
  await pool.setQueues(queuesOf({ name: "lab" }, owner));
  await clock.runTo(clock.now() + minute);
  expect(gang.state).toBe("running");
});

test("a job whose queue is gone goes to the only leaf, but a new job does not", async () => {
  const { pool, machines } = await open();
  await pool.submit({ id: "train", each });
  const report = await pool.submit({ id: "report", each, after: ["train"] });
  await pool.setQueues(queuesOf({ name: "lab" }));
  await expect(pool.submit({ each, queue: "root.jobs" })).rejects.toThrow("root.jobs");
  for (const id of ["train", "report"]) await machines.end(id);
  expect(report.toJSON()).toMatchObject({ state: "succeeded", queue: "root.lab" });
});

test.each([{}, { topologyLevels: ["rack"] }])(
  "a pool that opens with %j keeps the queues of setQueues",
  async (options) => {
    const store = new MemoryStore();
    const first = await open({ store, ...options });
    await first.pool.setQueues(queuesOf({ name: "jobs", resources: { max: { vcore: 2 } } }));
    await first.pool.close();
    const { pool } = await open({ store, ...options });
    for (const id of ["a", "b"]) await pool.submit({ id, each });
    expect(pool.jobs.map(({ state }) => state)).toEqual(["running", "waiting"]);
  },
);

test("the default queues take new topology levels", async () => {
  const store = new MemoryStore();
  await (await open({ store })).pool.close();
  const { pool } = await open({ store, topologyLevels: ["block", "rack"] });
  expect(pool.scheduler.state.partitions[0].topologyLevels).toEqual(["block", "rack"]);
});

test("a job that has moved to the only leaf stays there when a second one appears", async () => {
  const { pool, machines, clock } = await open();
  await pool.submit({ id: "first", each });
  const moved = await pool.submit({
    id: "job",
    each,
    members: 2,
    after: ["first"],
    retries: 5,
    retryDelay: "2m",
  });
  await pool.setQueues(queuesOf({ name: "main" }));
  await machines.end("first");
  await pool.setQueues(queuesOf({ name: "main" }, other));
  for (let i = 0; i < 2; i++) await machines.end("job", "crash");
  await clock.runTo(clock.now() + 10 * minute);
  expect(moved.toJSON()).toMatchObject({ state: "running", queue: "root.main" });
});

test.each([{}, { gang: false }, { gang: false, restart: "all" }])(
  "a job with %j ends although only one of its task groups was refused",
  async (options) => {
    const store = new MemoryStore();
    const first = await open({ store, machines, queues: good });
    const taskGroups = [
      { name: "leader", each },
      { name: "worker", each, flavors: ["fast"] },
    ];
    await first.pool.submit({ id: "first", queue: "root.lab", each });
    await first.pool.submit({
      id: "job",
      queue: "root.lab",
      after: ["first"],
      taskGroups,
      ...options,
    });
    await first.pool.setQueues(edits["a misspelled flavor"][0]);
    await first.machines.end("first");
    await first.pool.close();
    const { clock, machines: members } = first;
    const { start, attach } = members;
    const { pool } = await open({ store, machines, queues: good, clock, start, attach });
    await clock.runTo(clock.now() + 5 * minute);
    for (let i = 0; i < 2; i++) await members.end("job");
    expect([pool.job("job").state, members.started.length]).toEqual(["succeeded", 3]);
  },
);

test("a job with `after` and an unknown flavor is rejected at its submission", async () => {
  const { pool } = await open();
  await pool.submit({ id: "first", each });
  const taskGroups = [
    { name: "leader", each },
    { name: "worker", each, flavors: ["nosuch"] },
  ];
  for (const size of [{ each, flavors: ["nosuch"] }, { taskGroups }])
    await expect(pool.submit({ ...size, after: ["first"] })).rejects.toThrow('flavor "nosuch"');
  expect(pool.jobs).toHaveLength(1);
});

test("a rerun whose queue is gone goes to the only leaf, or says what to do", async () => {
  const { pool, machines } = await open();
  await pool.submit({ id: "job", each });
  await quiet();
  await machines.end("job", "crash");
  await pool.setQueues(queuesOf({ name: "main" }, other));
  await expect(pool.rerun("job", "again")).rejects.toThrow("use submit with a queue");
  await pool.setQueues(queuesOf({ name: "main" }));
  expect((await pool.rerun("job", "again")).toJSON().queue).toBe("root.main");
});
