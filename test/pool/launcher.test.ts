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

test.each(["tests", "db"])("an earlier failure of %s fails the job", async (failing) => {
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
