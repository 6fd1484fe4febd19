import { expect, test } from "vitest";
import type { Member } from "../../src/host/index.js";
import { ManualClock, MemoryStore } from "../../src/testing/index.js";
import { slow } from "../support/tiers.js";
import { each, killable, machinesOf, minute, open, queuesOf } from "./machines.js";

/** Members take a minute, and fail in the attempts that their `data` lists. */
async function lab({ clock = new ManualClock(), ...more } = {}) {
  const seen = { running: 0, most: 0, order: [] as string[] };
  const start = ({ job, attempt, data, signal }: Member<number[]>) =>
    new Promise((resolve, reject) => {
      seen.order.push(job);
      seen.most = Math.max(seen.most, ++seen.running);
      clock.after(minute, data?.includes(attempt) ? reject : resolve);
      signal.addEventListener("abort", reject);
    }).finally(() => seen.running--);
  const { pool } = await open({ clock, start, machines: machinesOf(8), ...more });
  const submit = (count: number, limit: number, job = {}, prefix = "run") =>
    Promise.all(
      Array.from({ length: count }, (_, i) =>
        pool.submit({ id: `${prefix}${i}`, each, concurrency: { key: "sweep", limit }, ...job }),
      ),
    );
  const states = () => [...new Set(pool.jobs.map(({ state }) => state))];
  return { pool, clock, seen, submit, states };
}

test("at most the limit runs at a time, in the order of submission", async () => {
  const { clock, seen, submit, states } = await lab();
  const runs = await submit(9, 3);
  await clock.runTo(1000);
  expect(runs[3].why).toBe("waiting for its turn, with a concurrency limit of 3");
  await clock.runTo(3 * minute + 1000);
  expect([seen.most, states()]).toEqual([3, ["succeeded"]]);
  expect(seen.order).toEqual(runs.map(({ id }) => id));
});

test("a run that waits for its turn reserves nothing, and other users have their own limit", async () => {
  const { pool, clock, submit } = await lab({ machines: machinesOf(3) });
  await submit(60, 1, { members: 2 });
  await clock.runTo(30 * minute);
  const [other] = await submit(1, 1, { user: "bob" }, "other");
  await clock.runTo(30 * minute + 1000);
  expect(other.state).toBe("running");
  expect(pool.scheduler.state.partitions[0].applications.get("run59")).toBeUndefined();
});

test("the limit holds for retries, reruns and jobs that have waited for another", async () => {
  const { pool, clock, seen, submit } = await lab();
  await pool.submit({ id: "first", each });
  await submit(6, 2, { data: [1, 2, 3], retries: 2, after: ["first"] });
  await clock.runTo(5 * minute);
  const copies = [await pool.rerun("run0", "copy0"), await pool.rerun("run1", "copy1")];
  await clock.runTo(60 * minute);
  expect([seen.most, seen.order.length]).toEqual([2, 1 + 8 * 3]);
  expect(copies.map(({ state }) => state)).toEqual(["failed", "failed"]);
});

test("a cancelled run passes its turn on, and one that is cancelled while it waits never starts", async () => {
  const { clock, seen, submit } = await lab();
  const runs = await submit(4, 1);
  await clock.runTo(1000);
  await Promise.all([runs[0].cancel(), runs[1].cancel()]);
  await clock.runTo(5 * minute);
  expect(seen.order).toEqual(["run0", "run2", "run3"]);
  expect(runs[1].why).toBe("it was cancelled");
});

test("runs for a queue that refuses them are all rejected, and keep no turn", async () => {
  const { pool, clock, submit, states } = await lab({ queues: queuesOf({ name: "a" }) });
  const refused = { each, queue: "root.b", concurrency: { key: "sweep", limit: 1 } };
  const results = await Promise.allSettled([1, 2, 3].map(() => pool.submit(refused)));
  expect(results.map(({ status }) => status)).toEqual(Array(3).fill("rejected"));
  await submit(2, 1);
  await clock.runTo(5 * minute);
  expect(states()).toEqual(["succeeded"]);
});

test("a run whose deadline passed while the pool was down passes its turn on", async () => {
  const store = new MemoryStore();
  const first = await lab({ store: killable(store), machines: [] });
  await first.submit(1, 1, { deadline: "1m" }, "late");
  await first.submit(1, 1, { members: 2 });
  const { pool, clock } = await lab({ store, clock: new ManualClock(5 * minute) });
  await clock.runTo(10 * minute);
  expect(pool.jobs.map(({ state }) => state)).toEqual(["failed", "succeeded"]);
});

test("the limit holds whichever write was the last before a crash", slow, async () => {
  for (let writes = 1, hasCrashed = true; hasCrashed; writes++) {
    hasCrashed = false;
    const store = new MemoryStore();
    const fail = () => (hasCrashed = true);
    const first = await lab({ store: killable(store, writes), fail }).catch(() => void fail());
    await first?.submit(5, 2).catch(fail);
    await first?.clock.runTo(5 * minute);
    const { clock, seen, submit, states } = await lab({
      store,
      clock: new ManualClock(5 * minute),
    });
    await submit(5, 2);
    await clock.runTo(15 * minute);
    expect([states(), seen.most <= 2], `${writes} writes`).toEqual([["succeeded"], true]);
  }
});

test.each([40, null, { limit: 2 }, { key: "a" }, { key: "a", limit: 0 }, { key: "a", limit: 1.5 }])(
  "concurrency: %j is refused",
  async (concurrency) => {
    const { pool } = await lab();
    await expect(pool.submit({ each, concurrency })).rejects.toThrow(/^concurrency/);
  },
);
