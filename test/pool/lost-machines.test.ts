import { describe, expect, test } from "vitest";
import { NonRetryableError } from "../../src/host/index.js";
import { MemoryStore } from "../../src/testing/index.js";
import { each, hang, machinesOf, minute, open, quiet } from "./machines.js";

/** Rank 0 of a gang has failed, and rank 1 does not answer. */
async function afterPeerFailure(options = {}, error = new Error("connection reset")) {
  const runs = [];
  const start = (member) => new Promise((_, fail) => runs.push({ ...member, fail }));
  const settings = { machines: machinesOf(3), start, attach: hang, store: new MemoryStore() };
  const { pool, clock } = await open(settings);
  const job = await pool.submit({ id: "a", members: 2, each, ...options });
  await quiet();
  runs[0].fail(error);
  await quiet();
  const lose = (current = pool) => current.removeMachine(runs[1].machine).then(quiet);
  return { pool, clock, job, runs, lose, settings };
}

describe("a peer fails before its gang's machine is removed", () => {
  test.each([{}, { retries: 1 }, { restart: "member" }])(
    "with %j the gang restarts",
    async (options) => {
      const { job, lose } = await afterPeerFailure(options);
      await lose();
      expect(job.members).toMatchObject(Array(2).fill({ state: "running", attempt: 2 }));
    },
  );

  test("the retry is given back", async () => {
    const { job, lose, runs } = await afterPeerFailure({ retries: 1 });
    await lose();
    runs[2].fail(new Error("bug"));
    await quiet();
    expect(job.why).toContain("bug (retry 1 of 1)");
  });

  test("the gang restarts under the next leader too", async () => {
    const { pool, lose, settings } = await afterPeerFailure();
    await pool.close();
    const { pool: next } = await open(settings);
    await lose(next);
    expect(next.job("a").members).toMatchObject(Array(2).fill({ state: "running", attempt: 2 }));
  });

  test.each([0, 1])(
    "with %i retries, it waits for an unreachable machine beyond the grace period",
    async (retries) => {
      const { pool, clock, job, lose, runs } = await afterPeerFailure({ retries });
      await pool.updateAgents({ unreachable: [runs[1].machine] });
      await clock.runTo(clock.now() + 30 * minute);
      expect([runs.length, job.why]).toEqual([2, expect.stringContaining("on the unreachable")]);
      await lose();
      expect(job.members).toMatchObject(Array(2).fill({ state: "running", attempt: 2 }));
    },
  );

  test("a job that was cancelled meanwhile does not restart", async () => {
    const { job, lose } = await afterPeerFailure();
    await job.cancel();
    await lose();
    expect(job.state).toBe("cancelled");
  });

  test("a NonRetryableError stands", async () => {
    const { job, lose } = await afterPeerFailure({}, new NonRetryableError("bad input"));
    await lose();
    expect(job.state).toBe("failed");
  });
});

describe("a gang whose members restart alone", () => {
  const options = { restart: "member", retries: 1 };
  const failLatest = (runs) => {
    runs.at(-1).fail(new Error("bug"));
    return quiet();
  };

  test.each([
    ["at once", 0, 0, true],
    ["after a long silence", 6000, 7 * minute, true],
    ["long after the failure", 2 * minute, 0, false],
  ])("a machine is removed %s, by the next leader", async (_, aliveMs, silentMs, isRevoked) => {
    const { pool, clock, lose, runs, settings } = await afterPeerFailure(options);
    await clock.runTo(clock.now() + aliveMs);
    if (silentMs > 0) await pool.updateAgents({ unreachable: [runs[1].machine] });
    await clock.runTo(clock.now() + silentMs);
    await pool.close();
    const { pool: next } = await open({ ...settings, clock });
    await lose(next);
    await failLatest(runs);
    expect(next.job("a").members[1].attempt).toBe(isRevoked ? 3 : 2);
  });

  test("gets back each retry once, if the peer has failed until none was left", async () => {
    const { job, lose, runs } = await afterPeerFailure(options);
    await failLatest(runs);
    await lose();
    await failLatest(runs);
    expect(job.why).toContain("bug (retry 1 of 1)");
  });

  test("gets nothing back for the loss of the retry itself", async () => {
    const { pool, job, runs } = await afterPeerFailure(options);
    await pool.removeMachine(runs[2].machine).then(quiet);
    await failLatest(runs);
    expect(job.why).toContain("bug; waiting for member 1 to stop");
  });
});

describe.each([{}, { members: 3 }, { members: 3, restart: "member" }])(
  "a job with %j on a silent machine",
  (options) => {
    async function pastItsLimit() {
      let silent: string | undefined;
      const start = ({ signal, machine }) =>
        new Promise((_, fail) =>
          signal.addEventListener("abort", () => machine === silent || fail(signal.reason)),
        );
      const { pool, clock } = await open({ machines: machinesOf(4), start });
      const job = await pool.submit({ each, runTimeLimit: "2m", ...options });
      await quiet();
      silent = job.members[0].machine;
      await pool.updateAgents({ unreachable: [silent] });
      const { why } = job;
      await clock.runTo(clock.now() + 6 * minute);
      return { pool, clock, job, why, silent };
    }

    test("says so", async () => {
      const { why, silent } = await pastItsLimit();
      expect(why).toContain(`member 0 is on the unreachable "${silent}"`);
    });

    test("restarts although its run-time limit passes before the removal", async () => {
      const { pool, job, silent } = await pastItsLimit();
      await pool.removeMachine(silent).then(quiet);
      expect([job.state, job.members[0].attempt]).toEqual(["running", 2]);
    });

    test("fails for that limit if the machine returns", async () => {
      const { pool, clock, job, silent } = await pastItsLimit();
      await pool.updateAgents({ reachable: [silent] });
      await clock.runTo(clock.now() + 6 * minute);
      expect([job.state, job.why]).toEqual(["failed", expect.stringContaining("run-time limit")]);
    });
  },
);

test("a drain and windows outlast the agent and the leader, but not removeMachine", async () => {
  const settings = { machines: undefined, store: new MemoryStore() };
  const machine = { name: "m", capacity: each };
  const [planned, declared] = [{ startAt: 1e9 }, { startAt: 2e9 }];
  const { pool: first } = await open(settings);
  await first.setMachine({ ...machine, windows: [planned] });
  await first.drainMachine("m");
  await first.updateAgents({ left: [{ name: "m", isPlanned: true }] });
  await first.close();
  const { pool } = await open(settings);
  const node = () => pool.scheduler.state.partitions[0].nodes.get("m");
  await pool.addAgent({ ...machine, windows: [declared] });
  await pool.updateAgents({ unreachable: ["m"] });
  await pool.updateAgents({ reachable: ["m"] });
  expect([node().schedulable, node().windows]).toEqual([false, [planned, declared]]);
  await pool.removeMachine("m");
  await pool.addAgent(machine);
  expect([node().schedulable, node().windows]).toEqual([true, undefined]);
});

test("a status has the user, queue, priority, size and times, also after a restart", async () => {
  const store = new MemoryStore();
  const { pool, clock, machines } = await open({ store });
  const job = await pool.submit({ id: "a", name: "x", each, user: "ada", env: { A: "secret" } });
  await job.setPriority(3);
  await clock.runTo(clock.now() + minute);
  await machines.end("a");
  await pool.close();
  const status = (await open({ store })).pool.job("a").toJSON();
  expect(status).toMatchObject({ name: "x", user: "ada", queue: "root.jobs", priority: 3 });
  expect(status).toMatchObject({ resources: { vcore: 2 }, startedAt: 1000, endedAt: 61_000 });
  expect(JSON.stringify(status)).not.toContain("secret");
});
