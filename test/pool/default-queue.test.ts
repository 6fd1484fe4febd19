import { expect, test } from "vitest";
import { each, open } from "./machines.js";

const queuesWith = (placementrules: object[], queues: object[] = []) => ({
  partitions: [
    { name: "default", placementrules, queues: [{ name: "root", submitacl: "*", queues }] },
  ],
});

test("the second user's job does not land in the first user's dynamic queue", async () => {
  const queues = queuesWith([{ name: "provided" }, { name: "user", create: true }]);
  const { pool } = await open({ queues });
  for (const user of ["u1", "u2"])
    expect((await pool.submit({ user, each })).toJSON().queue).toBe(`root.${user}`);
});

test("the only configured leaf stays the default beside a dynamic queue", async () => {
  const queues = queuesWith([{ name: "provided", create: true }], [{ name: "jobs" }]);
  const { pool } = await open({ queues });
  await pool.submit({ queue: "root.trial", each });
  expect((await pool.submit({ each })).toJSON().queue).toBe("root.jobs");
});

test("a job that is cancelled while it waits keeps the queue of its placement rule", async () => {
  const queues = queuesWith([{ name: "user", create: true }], [{ name: "jobs" }]);
  const { pool } = await open({ queues, machines: [] });
  const job = await pool.submit({ user: "u1", each });
  await job.cancel();
  expect(job.toJSON()).toMatchObject({ state: "cancelled", queue: "root.u1" });
});

test("a job shows its own queue while it waits for another, and after that has not succeeded", async () => {
  const queues = queuesWith([{ name: "user", create: true }], [{ name: "jobs" }]);
  const { pool } = await open({ queues, machines: [] });
  const first = await pool.submit({ user: "u1", each });
  const options = { user: "u2", each, after: [first.id] };
  const early = await pool.submit(options);
  expect(early.toJSON()).toMatchObject({ state: "waiting", queue: "root.u2" });
  await first.cancel();
  for (const job of [early, await pool.submit(options)])
    expect(job.toJSON()).toMatchObject({ state: "failed", queue: "root.u2" });
});
