// Follows the manual's remedies in a pool that already has a backlog.

import { expect, test } from "vitest";
import { fairShareQueues } from "../../src/cli/pool/queue-file.js";
import { each, machinesOf, minute, open, queuesOf } from "../pool/machines.js";
import { blockIn, readPage, sectionNamed } from "../support/markdown.js";

async function submitMany(pool, count: number, options: object) {
  const jobs = [];
  while (jobs.length < count) jobs.push(await pool.submit({ each, ...options }));
  return jobs;
}

test.each([
  [false, "waiting"],
  [true, "running"],
])(
  "after a switch to fair share, a gang behind a sweep (rerun: %s) is %s",
  async (reruns, state) => {
    const { pool, clock, machines } = await open({ machines: machinesOf(8) });
    await submitMany(pool, 20, { user: "ada" });
    const gang = await pool.submit({ each, members: 8, user: "eve" });
    await pool.setQueues(fairShareQueues);
    if (reruns) {
      await gang.cancel();
      await pool.rerun(gang.id, "copy");
    }
    await clock.runTo(clock.now() + 60 * minute);
    for (const key of machines.runningKeys) await machines.end(key.split(".")[0]);
    expect(pool.jobs.at(-1).state).toBe(state);
  },
);

test("the lending limit does not count jobs that ran before the move, and caps new ones", async () => {
  const page = readPage("guides/from-kueue-or-slurm.md");
  const { pool, clock } = await open({
    machines: [{ name: "m", capacity: { gpu: 32 } }],
    queues: queuesOf({ name: "prod" }, { name: "vision" }),
  });
  const gang = { members: 8, each: { gpu: 1 } };
  const old = await submitMany(pool, 9, { ...gang, queue: "root.vision" });
  await pool.setQueues(blockIn(sectionNamed(page, "Lend only part of a guarantee"), "yaml"));
  await old[0].cancel();
  await clock.runTo(clock.now() + minute);
  expect(old[4].state).toBe("running");
  for (const job of old.reverse()) await job.cancel();
  const moved = await submitMany(pool, 4, { ...gang, queue: "root.others.vision" });
  await clock.runTo(clock.now() + minute);
  expect(moved.map(({ state }) => state)).toEqual(["running", "running", "running", "waiting"]);
});

test.each([
  ["all", 1, 8],
  ["member", 7, 0],
  ["member", 8, 8],
] as const)(
  "eight members exit: with restart: %s and %i retries, %i run",
  async (restart, retries, count) => {
    const { pool, clock, machines } = await open({ machines: machinesOf(9) });
    await pool.submit({ id: "train", each, members: 8, restart, retries });
    await submitMany(pool, 10, {});
    await clock.runTo(clock.now() + 60 * minute);
    const running = () => machines.runningKeys.filter((key) => key.startsWith("train."));
    await Promise.all(running().map(() => machines.end("train", "crash")));
    await clock.runTo(clock.now() + 5 * minute);
    expect(running()).toHaveLength(count);
  },
);
