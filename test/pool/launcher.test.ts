import { expect, test } from "vitest";
import type { Member } from "../../src/host/index.js";
import { ManualClock, MemoryStore } from "../../src/testing/index.js";
import { slow } from "../support/tiers.js";
import { killable, machinesOf, minute, open } from "./machines.js";

const taskGroups = [
  { name: "tests", each: { vcore: 2 } },
  { name: "db", members: 2, each: { vcore: 2 } },
];
const options = { id: "ci", taskGroups, launcher: true };

/** The group `db` never ends, and takes 20 s to stop. Other members take a minute. */
async function lab({ clock = new ManualClock(), failing = "", ...more } = {}) {
  const reasons: string[] = [];
  const start = ({ taskGroup, signal }: Member<unknown>) =>
    new Promise((resolve, reject) => {
      if (taskGroup === failing) clock.after(1000, reject);
      if (taskGroup !== "db") clock.after(minute, () => resolve("passed"));
      signal.addEventListener("abort", () => {
        reasons.push(signal.reason.kind);
        clock.after(20_000, reject);
      });
    });
  return { ...(await open({ clock, start, machines: machinesOf(3), ...more })), clock, reasons };
}

test("a job succeeds with its launcher, once its other members have stopped", async () => {
  const { pool, clock, reasons } = await lab();
  const job = await pool.submit({ ...options, runTimeLimit: "10m" });
  const next = await pool.submit({ each: { vcore: 2 }, members: 3, after: [job.id] });
  await clock.runTo(15 * minute);
  expect(job.toJSON()).toMatchObject({
    state: "succeeded",
    why: "its launcher succeeded",
    endedAt: 80_000,
    results: ["passed", undefined, undefined],
  });
  expect(reasons).toEqual(["sibling", "sibling"]);
  expect(next.toJSON()).toMatchObject({ state: "succeeded", startedAt: 80_000 });
});

test("members that still wait never start", async () => {
  const { pool, clock } = await lab({ machines: machinesOf(1) });
  const job = await pool.submit({ ...options, gang: false });
  await clock.runTo(5 * minute);
  expect([job.state, job.toJSON().attempts.length]).toEqual(["succeeded", 1]);
});

test.each([
  ["a cancellation", (pool) => pool.job("ci").cancel()],
  ["a lost machine", (pool) => pool.removeMachine(pool.job("ci").members[1].machine)],
  ["its deadline and time limit", () => {}],
])("%s after the launcher's exit changes nothing", async (_, disturb) => {
  const { pool, clock } = await lab();
  const job = await pool.submit({ ...options, deadline: "75s", runTimeLimit: "75s" });
  await clock.runTo(70_000);
  await disturb(pool);
  await clock.runTo(5 * minute);
  expect([job.state, job.toJSON().attempts.length]).toEqual(["succeeded", 3]);
});

test.each(["tests", "db"])("a failure of %s a minute earlier fails the job", async (failing) => {
  const { pool, clock } = await lab({ failing });
  const job = await pool.submit(options);
  await clock.runTo(5 * minute);
  expect(job.state).toBe("failed");
});

test("the job succeeds whichever write was the last before a crash", slow, async () => {
  for (let writes = 1, hasCrashed = true; hasCrashed; writes++) {
    hasCrashed = false;
    const store = new MemoryStore();
    const fail = () => (hasCrashed = true);
    const first = await lab({ store: killable(store, writes), fail }).catch(() => void fail());
    await first?.pool.submit(options).catch(fail);
    await first?.clock.runTo(5 * minute);
    const { pool, clock } = await lab({ store, clock: new ManualClock(5 * minute) });
    const job = await pool.submit(options);
    await clock.runTo(10 * minute);
    expect(job.state, `${writes} writes`).toBe("succeeded");
  }
});

test("without the option, a job waits for all its members", async () => {
  const { pool, clock } = await lab();
  const job = await pool.submit({ taskGroups });
  await clock.runTo(5 * minute);
  expect(job.state).toBe("running");
});

/** Each rank ends as the job's `data` says: after so many seconds, with a failure if negative. */
async function run(seconds: (number | null)[], more = {}) {
  const start = ({ index, signal }: Member<unknown>) =>
    new Promise((resolve, reject) => {
      const after = seconds[index];
      const fail = () => reject(new Error(`error of rank ${index}`));
      if (after !== null) clock.after(Math.abs(after) * 1000, after < 0 ? fail : resolve);
      signal.addEventListener("abort", fail);
    });
  const clock = new ManualClock();
  const { pool } = await open({ clock, start, machines: machinesOf(3) });
  const job = await pool.submit({ each: { vcore: 2 }, members: 3, launcher: true, ...more });
  await clock.runTo(60 * minute);
  return job.toJSON();
}

test.each([{}, { retries: 3 }, { retries: 3, restart: "member" }, { runTimeLimit: "650s" }])(
  "with %j, a job runs once and succeeds if its workers fail as the launcher shuts down",
  async (options) => {
    const { state, attempts, endedAt } = await run([640, -600, -601], options);
    expect([state, attempts.length, endedAt]).toEqual(["succeeded", 3, 640_000]);
  },
);

test("a worker's crash fails the job after 45 seconds, if rank 0 runs on", async () => {
  expect(await run([null, null, -60])).toMatchObject({
    why: expect.stringContaining("error of rank 2"),
    endedAt: 105_000,
  });
});

test("if rank 0 fails too, the job fails at once, with the error of the first worker", async () => {
  expect(await run([-62, -61, -60])).toMatchObject({
    why: expect.stringContaining("error of rank 2"),
    endedAt: 62_000,
  });
});

test("a crash that also fails rank 0 uses one retry", async () => {
  expect((await run([-62, -61, -60], { retries: 2 })).attempts).toHaveLength(9);
});

test("a deadline ends a job at once while a worker's failure waits", async () => {
  expect(await run([null, -60, null], { deadline: "70s" })).toMatchObject({ endedAt: 70_000 });
});
