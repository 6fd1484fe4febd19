// The jobs that wait in a removed queue follow the new tree.
import { expect, test, vi } from "vitest";
import { JobController } from "../../src/pool/job/job-controller.js";
import { MemoryStore } from "../../src/testing/index.js";
import { each, machinesOf, open, queuesOf, quiet } from "./machines.js";

const max = (jobs: number) => ({ resources: { max: { vcore: 2 * jobs } } });
const before = queuesOf({ name: "prod" }, { name: "vision" });
const below = (jobs: number, ...more: object[]) =>
  queuesOf({ name: "prod" }, { name: "rest", ...max(jobs), queues: [{ name: "vision" }] }, ...more);
const withRule = (rule: object, ...queues: object[]) => ({
  partitions: [{ ...queuesOf(...queues).partitions[0], placementrules: [rule] }],
});
const perUser = (parent: string, jobs: number) =>
  withRule(
    { name: "user", create: true, parent: { name: "fixed", value: `root.${parent}` } },
    { name: parent, parent: true, childtemplate: max(jobs) },
  );

/** Two of five jobs run. */
async function sweep(queues: object, more = {}) {
  const opened = await open({ machines: machinesOf(2), queues, ...more });
  for (const id of "abedc")
    await opened.pool.submit({ id, queue: "root.vision", user: "ada", each });
  await quiet();
  return opened;
}

const queuesOfJobs = (pool) => pool.jobs.map((job) => job.toJSON().queue);

test.each([
  ["their queue moves", before, below(1), "root.rest.vision"],
  ["there is a fallback too", before, below(1, { name: "default" }), "root.rest.vision"],
  ["one leaf remains", before, queuesOf({ name: "all", ...max(1) }), "root.all"],
  ["a rule gives each user a queue", before, perUser("people", 1), "root.people.ada"],
  [
    "the parent of their leaf is renamed",
    perUser("users", 2),
    perUser("people", 1),
    "root.people.ada",
  ],
])("waiting jobs keep to the new maximum, in their order, if %s", async (_, from, to, leaf) => {
  const { pool, machines } = await sweep(from);
  const [old] = queuesOfJobs(pool);
  await pool.setQueues(to);
  await quiet();
  expect(queuesOfJobs(pool)).toEqual([old, old, leaf, leaf, leaf]);
  await machines.end("a");
  await machines.end("b");
  for (const id of "edc") {
    expect(machines.runningKeys).toEqual([expect.stringMatching(`^${id}\\.`)]);
    await machines.end(id);
  }
  expect(pool.jobs.every(({ state }) => state === "succeeded")).toBe(true);
});

test("they also move when the pool opens with the new queues", async () => {
  const store = new MemoryStore();
  const first = await sweep(before, { store });
  await first.pool.close();
  const { clock, machines } = first;
  const options = { store, clock, machines: machinesOf(2), attach: machines.attach };
  const { pool } = await open({ ...options, queues: below(1) });
  expect(queuesOfJobs(pool).slice(2)).toEqual(Array(3).fill("root.rest.vision"));
});

test("a job that loses its machine later restarts in the new queue", async () => {
  const { pool, machines } = await sweep(before);
  await pool.setQueues(below(1));
  await pool.removeMachine(pool.job("a").toJSON().members[0].machine);
  await machines.end("b");
  expect(pool.job("a").toJSON()).toMatchObject({ state: "running", queue: "root.rest.vision" });
});

test("so does a job whose other member was waiting", async () => {
  const { pool } = await open({ machines: machinesOf(1), queues: before });
  const job = await pool.submit({ queue: "root.vision", members: 2, gang: false, each });
  await pool.setQueues(below(1));
  expect(job.toJSON().queue).toBe("root.vision");
  await pool.removeMachine("m1");
  await quiet();
  expect(job.toJSON().queue).toBe("root.rest.vision");
});

test("a job that ran during the reload, and now waits, moves with the next change", async () => {
  const { pool, machines } = await open({ machines: machinesOf(1), queues: before });
  const job = await pool.submit({
    id: "array",
    queue: "root.vision",
    members: 2,
    gang: false,
    each,
  });
  await pool.setQueues(queuesOf({ name: "prod" }, { name: "vision", ...max(0) }));
  await pool.setQueues(below(1));
  await machines.end("array");
  await pool.setMachine({ name: "m2", capacity: each });
  await machines.end("array");
  expect(job.toJSON()).toMatchObject({ state: "succeeded", queue: "root.rest.vision" });
});

test("a change of machines does not search again for jobs that no queue takes", async () => {
  const { pool } = await sweep(before);
  const search = vi.spyOn(JobController.prototype, "findQueue");
  await pool.setQueues(queuesOf({ name: "prod" }, { name: "speech" }));
  await pool.setMachine({ name: "small", capacity: { vcore: 1 } });
  await pool.removeMachine("small");
  expect(search).toHaveBeenCalledTimes(3);
  search.mockRestore();
});

test.each([
  ["no queue takes", queuesOf({ name: "prod" }, { name: "speech" })],
  ["exceeds the new maximum", below(1)],
])("a gang that %s finishes in its old queue", async (_, queues) => {
  const { pool, machines } = await open({ machines: machinesOf(2), queues: before });
  await pool.submit({ id: "first", queue: "root.prod", each });
  const gang = await pool.submit({ id: "gang", queue: "root.vision", members: 2, each });
  await pool.setQueues(queues);
  for (const id of ["first", "gang", "gang"]) await machines.end(id);
  expect(gang.toJSON()).toMatchObject({ state: "succeeded", queue: "root.vision" });
});

test("a waiting gang moves whole", async () => {
  const { pool, machines } = await open({ machines: machinesOf(2), queues: before });
  await pool.submit({ id: "first", queue: "root.prod", each });
  const gang = await pool.submit({ id: "gang", queue: "root.vision", members: 2, each });
  await pool.setQueues(below(2));
  await quiet();
  expect(machines.runningKeys).toHaveLength(1);
  for (const id of ["first", "gang", "gang"]) await machines.end(id);
  expect(gang.toJSON()).toMatchObject({ state: "succeeded", queue: "root.rest.vision" });
});
