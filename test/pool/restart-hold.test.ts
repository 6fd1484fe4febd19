import { expect, test } from "vitest";
import { MemoryStore } from "../../src/testing/index.js";
import { each, hang, Machines, machinesOf, minute, open, queuesOf, quiet } from "./machines.js";

/** Gangs of four in root.a, and a backlog in root.b that fills two more machines. */
async function contested(gangs = ["a"], isDead = (_member) => false, shape = { members: 4, each }) {
  const machines = new Machines();
  const { pool, clock } = await open({
    machines: machinesOf(4 * gangs.length + 2),
    queues: queuesOf({ name: "a" }, { name: "b" }),
    start: (member) => (isDead(member) ? hang() : machines.start(member)),
  });
  for (const id of gangs) await pool.submit({ id, queue: "root.a", ...shape });
  for (let i = 0; i < 12; i++) await pool.submit({ id: `other${i}`, queue: "root.b", each });
  await clock.runTo(clock.now() + 30 * minute);
  const machinesOfJob = (id) =>
    [...pool.scheduler.state.partitions[0].applications.get(id).allocations.rows()].map(
      ({ nodeID }) => nodeID,
    );
  return { pool, clock, machines, machinesOfJob };
}

const leader = { name: "leader", members: 1, each: { vcore: 1 } };

test.each([
  ["equal members", undefined],
  ["a small leader", { taskGroups: [leader, { name: "worker", members: 3, each }] }],
])(
  "a gang with %s gets the next free machine after a loss, even after its hold",
  async (_, shape) => {
    const { pool, clock, machines, machinesOfJob } = await contested(["a"], undefined, shape);
    await pool.removeMachine(machinesOfJob("a")[0]);
    await clock.runTo(clock.now() + 30 * minute);
    await machines.end("other0");
    expect(machinesOfJob("a")).toHaveLength(4);
  },
);

test.each([6.5, 60])(
  "a gang without retries keeps its places through a heartbeat timeout of %d minutes",
  async (minutes) => {
    let dead: string;
    const isDead = ({ key, machine }) => {
      if (key.startsWith("a.0.1.")) dead = machine;
      return machine === dead;
    };
    const { pool, clock, machines, machinesOfJob } = await contested(["a"], isDead);
    pool.machines.heartbeatTimeoutOf = () => minutes * minute;
    await machines.end("a.1", "connection reset");
    await pool.updateAgents({ unreachable: [dead] });
    await clock.runTo(clock.now() + minutes * minute);
    await pool.removeMachine(dead);
    await machines.end("other0");
    expect(machinesOfJob("a")).toHaveLength(4);
  },
);

test("a gang without retries keeps its places if the pool restarts before the heartbeat timeout", async () => {
  const store = new MemoryStore();
  const options = {
    store,
    machines: machinesOf(2),
    queues: queuesOf({ name: "a" }, { name: "b" }),
  };
  const failing = new Machines();
  const start = (member) => (member.machine === "m2" ? hang() : failing.start(member));
  const first = await open({ ...options, start });
  await first.pool.submit({ id: "a", queue: "root.a", members: 2, each });
  await first.pool.submit({ id: "other", queue: "root.b", each });
  await first.clock.runTo(first.clock.now() + 30 * minute);
  await failing.end("a", "connection reset");
  await first.pool.close();

  const { pool } = await open({ ...options, clock: first.clock, attach: hang });
  await pool.removeMachine("m2");
  await pool.addAgent({ name: "m3", capacity: each });
  await quiet();
  expect(["a", "other"].map((id) => pool.job(id).state)).toEqual(["running", "waiting"]);
});

test("of two gangs that lose two machines each, one runs again at once", async () => {
  const { pool, machinesOfJob } = await contested(["a", "b"]);
  const lost = ["a", "b"].flatMap((id) => machinesOfJob(id).slice(0, 2));
  await Promise.all(lost.map((name) => pool.removeMachine(name)));
  await quiet();
  expect(["a", "b"].map((id) => machinesOfJob(id).length)).toEqual([4, 0]);
});

test("a gang that fails without a retry frees its machines once its members have stopped", async () => {
  const { pool, machines } = await contested();
  await machines.end("a.1", "exit 1");
  expect([pool.job("a").state, machines.runningKeys.length]).toEqual(["failed", 6]);
});

test("a gang that keeps crashing gives way", async () => {
  const { pool, clock, machines } = await open();
  await pool.submit({ id: "a", members: 2, each, retries: 99, retryDelay: 0 });
  const rival = await pool.submit({ id: "rival", each, priority: 5 });
  for (let i = 0; i < 6; i++) {
    await clock.runTo(clock.now() + minute);
    expect(rival.state).toBe("waiting");
    await machines.end("a.0", "exit 1");
  }
  expect(rival.state).toBe("running");
});

/** A gang has lost a machine, and one of its other members has not stopped yet. */
async function stopping(members = 2) {
  const machines = new Machines();
  const { pool, clock } = await open({
    machines: machinesOf(members + 1),
    queues: queuesOf({ name: "a" }, { name: "b" }),
    gracePeriod: Infinity,
    start: (member) => {
      const { key, job, index, attempt, machine } = member;
      const deaf = { key, job, index, attempt, machine, signal: new AbortController().signal };
      return machines.start(key.startsWith("a.1.1.") ? deaf : member);
    },
  });
  await pool.submit({ id: "a", queue: "root.a", members, each });
  for (let i = 0; i < 4; i++) await pool.submit({ id: `other${i}`, queue: "root.b", each });
  await clock.runTo(clock.now() + 30 * minute);
  await pool.removeMachine(machines.started[0].split("@")[1]);
  await quiet();
  return { pool, clock, machines };
}

test("a gang whose member takes long to stop still restarts ahead of the backlog", async () => {
  const { clock, machines } = await stopping();
  await clock.runTo(clock.now() + 20 * minute);
  await machines.end("a.1", "stopped");
  await machines.end("other0");
  expect(machines.runningKeys).toEqual(["a.0.2.1.1", "a.1.2.1.1"]);
});

test("a cancellation frees the held places before the last member has stopped", async () => {
  const { pool } = await stopping(3);
  expect(pool.job("other1").state).toBe("waiting");
  void pool.job("a").cancel();
  await quiet();
  expect(pool.job("other1").state).toBe("running");
});

test("a gang keeps its machines if the pool restarts while two members stop", async () => {
  const runs = [];
  const start = ({ job }) => new Promise((_, fail) => runs.push({ job, fail }));
  const options = {
    start,
    attach: start,
    store: new MemoryStore(),
    machines: machinesOf(3),
    queues: queuesOf({ name: "a" }, { name: "b" }),
  };
  const { pool, clock } = await open(options);
  await pool.submit({ id: "gang", queue: "root.a", members: 3, each, retries: 1 });
  await pool.submit({ id: "other", queue: "root.b", each });
  await clock.runTo(clock.now() + 30 * minute);
  runs[0].fail(new Error("exit code 1"));
  await quiet();
  await pool.close();

  await open({ ...options, clock });
  for (const { fail } of runs.splice(0).slice(-2)) {
    fail(new Error("stopped"));
    await clock.runTo(clock.now() + 5000);
  }
  await clock.runTo(clock.now() + minute);
  expect(runs.map(({ job }) => job)).toEqual(["gang", "gang", "gang"]);
});
