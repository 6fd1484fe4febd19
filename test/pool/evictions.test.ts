import { expect, test } from "vitest";
import { openPool } from "../../src/host/index.js";
import { ManualClock, MemoryStore } from "../../src/testing/index.js";
import { each, killable, Machines, machinesOf, minute, open, queuesOf, quiet } from "./machines.js";

const gangStarts = (started: string[]) => started.filter((name) => name.startsWith("gang/"));

test.each([
  ["all", 20_000, 1],
  ["all", 150_000, 1],
  ["all", 20_000, 5],
  ["member", 20_000, 1],
])(
  "K-14 with restart: %s and %i ms to stop, a gang takes a machine that joins %i minutes after a spot machine has gone",
  async (restart, stopMs, minutes) => {
    const [clock, started] = [new ManualClock(1000), []];
    const start = ({ job, machine, signal }) =>
      new Promise((resolve) => {
        started.push(`${job}/${machine}`);
        signal.addEventListener("abort", () => clock.after(stopMs, resolve));
      });
    const pool = await openPool({ machines: machinesOf(4), clock, start });
    await pool.submit({ id: "gang", members: 4, each, restart });
    for (let i = 0; i < 4; i++) await pool.submit({ id: `other${i}`, each });
    await clock.runTo(clock.now() + 30 * minute);
    const windows = [{ startAt: clock.now(), evict: true }];
    await pool.setMachine({ name: "m1", capacity: each, windows });
    await clock.runTo(clock.now() + 2 * minute);
    await pool.removeMachine("m1");
    await clock.runTo(clock.now() + minutes * minute);
    await pool.setMachine({ name: "m5", capacity: each });
    await quiet();
    expect(started).toContain("gang/m5");
    expect(gangStarts(started)).toEqual(started);
  },
);

test("K-14 a gang that a window has evicted keeps its machines across a restart of the pool", async () => {
  const [store, machines] = [new MemoryStore(), new Machines()];
  const options = { machines: machinesOf(4), start: machines.start, attach: machines.attach };
  const dying = killable(store);
  const { pool, clock } = await open({ ...options, store: dying });
  await pool.submit({ id: "gang", members: 4, each });
  await pool.submit({ id: "other", each });
  await pool.setMachine({ name: "m1", capacity: each, windows: [{ startAt: 0, evict: true }] });
  await clock.runTo(clock.now() + minute);
  dying.kill();
  const next = await open({ ...options, machines: undefined, store, clock });
  await next.pool.setMachine({ name: "m5", capacity: each });
  await quiet();
  expect([gangStarts(machines.started).length, machines.started.length]).toEqual([8, 8]);
});

test("B-59 gangs that return as new applications stop reclaiming from each other", async () => {
  const { pool, clock, machines } = await open({
    machines: ["m1", "m2"].map((name) => ({ name, capacity: { gpu: 8, vcore: 16 } })),
    queues: queuesOf(
      ...["a", "b"].map((name) => ({ name, resources: { guaranteed: { gpu: 8 } } })),
    ),
  });
  for (const [queue, gpu, vcore] of [
    ["a", 2, 10],
    ["a", 6, 1],
    ["b", 3, 9],
    ["b", 5, 7],
  ])
    await pool.submit({ id: `j${gpu}`, queue: `root.${queue}`, members: 2, each: { gpu, vcore } });
  await clock.runTo(clock.now() + 20 * minute);
  // The first start and four reclaims, each of two gangs of two.
  expect(machines.started).toHaveLength(20);
});
