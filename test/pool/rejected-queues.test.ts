// A pool opens with a valid queue file that its stored jobs rule out.
import { expect, test } from "vitest";
import { MemoryStore } from "../../src/testing/index.js";
import { delayed, each, open, queuesOf, quiet } from "./machines.js";

const leaf = queuesOf({ name: "lab" });
const split = (name: string) => queuesOf({ name, queues: [{ name: "x" }] });

/** A store with a waiting job. */
async function storeWith(queues: object, queue: string): Promise<MemoryStore> {
  const store = new MemoryStore();
  const { pool } = await open({ store, queues, machines: [] });
  await pool.submit({ id: "old", queue, each });
  await pool.close();
  return store;
}

test.each([
  ["a leaf becomes a parent", leaf, split("lab"), "root.lab", (store) => store],
  ["a parent becomes a leaf", split("lab"), leaf, "root.lab.x", (store) => store],
  ["its store is asynchronous", leaf, split("lab"), "root.lab", delayed],
])(
  "it warns, and runs its jobs in the stored queues, if %s",
  async (_, before, queues, queue, wrap) => {
    const store = wrap(await storeWith(before, queue));
    const { pool, machines, warnings } = await open({ store, queues });
    expect(warnings).toEqual([
      expect.stringMatching(/stored ones stay: .*root\.lab .*another name/),
    ]);
    await expect(pool.setQueues(queues)).rejects.toThrow("CFG_QUEUE_TYPE");
    await pool.submit({ id: "new", queue, each });
    await quiet();
    for (const id of ["old", "new"]) await machines.end(id);
    expect(pool.jobs.map(({ state }) => state)).toEqual(["succeeded", "succeeded"]);
    await pool.setQueues(queues);
  },
);

test("the refusal's advice runs the jobs of both queues, also one that waits for another", async () => {
  const { pool, machines } = await open({ queues: leaf });
  await pool.submit({ id: "old", each });
  await pool.submit({ id: "later", after: ["old"], each });
  await expect(pool.setQueues(split("lab"))).rejects.toThrow(
    "keep root.lab until its jobs have ended, and give the parent another name",
  );
  await pool.setQueues(queuesOf({ name: "lab" }, { name: "labs", queues: [{ name: "x" }] }));
  await pool.submit({ id: "new", queue: "root.labs.x", each });
  await quiet();
  for (const id of ["old", "later", "new"]) await machines.end(id);
  expect(pool.jobs.map(({ state }) => state)).toEqual(Array(3).fill("succeeded"));
});

test("an invalid file still fails, and loses no job", async () => {
  const store = await storeWith(leaf, "root.lab");
  await expect(open({ store, queues: queuesOf({ name: "a b" }) })).rejects.toThrow("invalid queue");
  expect((await open({ store, queues: leaf })).pool.job("old")?.state).toBe("running");
});

test("it warns and runs its job also if the clock has not advanced, so that no state changes", async () => {
  const store = new MemoryStore();
  const { pool: first } = await open({ store, queues: leaf });
  await first.submit({ id: "old", each });
  await first.close();
  const { machines, warnings } = await open({ store, queues: split("lab") });
  expect([machines.started.length, warnings.length]).toEqual([1, 1]);
});
