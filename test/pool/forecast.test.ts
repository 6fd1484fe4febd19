import { expect, test } from "vitest";
import { renderJobs } from "../../src/cli/pool/tables.js";
import { answerClient } from "../../src/pool/remote/answer-client.js";
import { MemoryStore } from "../../src/testing/index.js";
import { each, machinesOf, minute, open } from "./machines.js";

/** Three jobs have run for an hour each, in a pool that has since been closed and opened again. */
async function reopened() {
  const store = new MemoryStore();
  const first = await open({ store, machines: machinesOf(1) });
  for (const id of ["p1", "p2", "p3"]) {
    await first.pool.submit({ id, each });
    await first.clock.runTo(first.clock.now() + 60 * minute);
    await first.machines.end(id);
  }
  await first.pool.close();
  return {
    ...(await open({ store, clock: first.clock, machines: machinesOf(1) })),
    clock: first.clock,
  };
}

test("a waiting job has a likely start from the history before a restart", async () => {
  const { pool, clock } = await reopened();
  const running = await pool.submit({ each });
  const { id } = await pool.submit({ id: "mine", each, members: 2, gang: false });
  await clock.runTo(clock.now() + 10 * minute);
  const ask = (request) => answerClient(pool, request, () => Promise.reject());
  const jobs = JSON.parse(JSON.stringify(await ask({ kind: "list", filter: { limit: 2 } })));
  expect(jobs[1].forecast.likelyAt).toBe(clock.now() + 50 * minute);
  expect(running.toJSON()).not.toHaveProperty("forecast");
  const rows = jobs.map((job) => ({ job }));
  expect(renderJobs(rows, clock.now()).join("\n")).toMatch(
    /LIKELY START.*in 50m \(4m to 5h 30m\)/s,
  );
  expect(await ask({ kind: "explain", id })).toMatch(/ Likely to start in 50m \(4m to 5h 30m\)\.$/);
});

test("without a history or limits, a job says why it has no likely start", async () => {
  const { pool } = await open({ machines: machinesOf(1) });
  await pool.submit({ each });
  const job = await pool.submit({ each });
  await expect.poll(() => job.toJSON().forecast?.reason).toBe("unknown-run-times");
  expect(job.explain()).toContain("No start forecast: it waits for work that has neither");
  expect(renderJobs([{ job: job.toJSON() }], 0).join("\n")).toMatch(
    /LIKELY START.* unknown run times /s,
  );
});

test("the durations of an explanation count from the present, and asking changes no state", async () => {
  const { pool, clock } = await open({ machines: [{ name: "m", capacity: { gpu: 8 } }] });
  await pool.submit({ each: { gpu: 4 }, runTimeLimit: "10h" });
  const wide = await pool.submit({ each: { gpu: 8 }, runTimeLimit: "1h" });
  await clock.runTo(clock.now() + 10 * minute);
  const small = await pool.submit({ each: { gpu: 4 }, runTimeLimit: "20h" });
  await clock.runTo(clock.now() + 440 * minute);
  const { state } = pool.scheduler;
  expect(clock.now() - state.now).toBeGreaterThan(420 * minute);
  expect(wide.explain()).toContain("a start expected within 2h 30m");
  expect(small.explain()).toContain("a run-time limit of at most 2h 30m");
  expect(pool.scheduler.state).toBe(state);
});
