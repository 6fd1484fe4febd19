// The status page of a pool with faults has each problem of `pool jobs` and `pool machines`, and
// none of the jobs' output.
import { expect, test } from "vitest";
import { renderJobs, renderMachines } from "../../src/cli/pool/tables.js";
import { openPool } from "../../src/host/index.js";
import { decodeOutcome } from "../../src/pool/agent/agent-members.js";
import { ManualClock, MemoryStore } from "../../src/testing/index.js";
import { poolDetails, statusHandler } from "../../src/watch/index.js";
import { hang, minute, open, queuesOf, quiet } from "../pool/machines.js";
import { statusOf } from "../support/pages.js";
import { slow } from "../support/tiers.js";

const machines = ["m1", "m2", "m3"].map((name) => ({ name, capacity: { gpu: 2 } }));
const queues = queuesOf({ name: "lab", properties: { "preemption.withinqueue": "enabled" } });
const output = 'TOKEN=secret (retry 9 of 9); "x"\nexit 1: secret';

/** Fails as the member of an agent does. Agents of ganger 0.17 send the same. */
const exitWith = (status: string, exit: object) => async () =>
  decodeOutcome({ error: `exit ${status}: ${output}`, exit });

/** Reads a record with a new handler, which answers without a pause. */
function readRecord(pool, path: string): Promise<string> {
  const handler = statusHandler(pool.scheduler, poolDetails(pool));
  const url = `/ws/v1/partition/default/${path}`;
  return new Promise((end) =>
    handler({ method: "GET", url, headers: { host: "localhost" } }, { writeHead() {}, end }),
  );
}

/** Checks the page, and returns the tables of the command line. */
async function check(pool, clock): Promise<string> {
  const page = await statusOf(statusHandler(pool.scheduler, poolDetails(pool)), "limit=1000");
  const rows = ["running", "waiting", "failed"].flatMap(page.rows);
  const jobs = pool.jobs.map((job) => job.toJSON());
  for (const { id, state, why } of jobs) {
    if (state === "succeeded" || why === "resources were allocated") continue;
    const row = rows.find(({ Job }) => Job.split(" ").includes(id));
    const shown = `${row?.Reason} ${row?.Error} ${row?.note}`;
    for (const part of why.split(output)) expect(shown, id).toContain(part.trim());
  }
  const table = renderMachines(pool.machines.statuses);
  const [stateAt, membersAt, withheldAt] = ["STATE", "MEMBERS", "WITHHELD"].map((title) =>
    table[0].indexOf(title),
  );
  for (const line of table.slice(1)) {
    const card = page.nodes.find((text) => text.startsWith(line.slice(0, 2)));
    expect(card).toContain(line.slice(stateAt, membersAt).trim());
    if (withheldAt >= 0) expect(card).toContain(line.slice(withheldAt));
  }
  const records = ["waiting", "nodes", "applications/active"].map((it) => readRecord(pool, it));
  expect([page.markup, ...(await Promise.all(records))].join()).not.toContain("secret");
  const rowsOfJobs = jobs.map((job) => ({ job }));
  return [...table, ...renderJobs(rowsOfJobs, clock.now())].join("\n");
}

/** Runs random jobs on a pool in which one GPU is broken, and machines go silent or are drained. */
async function drive(seed: number): Promise<string> {
  let state = seed;
  const below = (bound: number): number => {
    state = (state * 48_271 + 11) % 2_147_483_647;
    return (state >> 8) % bound;
  };
  const clock = new ManualClock(Date.parse("2020-01-01T00:00:00Z"));
  const start = ({ machine, devices, data, signal }) =>
    new Promise((resolve, reject) => {
      const fail = () => exitWith("3", { exitCode: 3 })().catch(reject);
      signal.addEventListener("abort", () => clock.after(8000, fail));
      if (machine === "m1" && devices.gpu.includes(0)) clock.after(1000, fail);
      else clock.after(data.ms, data.fails ? fail : () => resolve(null));
    });
  const pool = await openPool({ machines, queues, clock, start, warn() {} });
  let count = 0;
  const submit = (more) =>
    pool.submit({ id: `job${++count}`, each: { gpu: 1 }, retries: below(3), ...more });
  for (let i = 0; i < 10; i++) await submit({ data: { ms: 20_000 }, retries: 2 });
  let printed = "";
  for (let step = 0; step < 24; step++) {
    const [kind, machine] = [below(10), `m${2 + below(2)}`];
    const data = { ms: (1 + below(8)) * minute, fails: below(3) === 0 };
    const shape = {
      members: 1 + below(3),
      gang: below(3) > 0,
      restart: below(2) ? "all" : "member",
    };
    if (kind < 6) await submit({ ...shape, data, priority: step, retryDelay: "2m" });
    else if (kind === 6) await pool.updateAgents({ unreachable: [machine] });
    else if (kind === 7) await pool.drainMachine(machine);
    else await pool.updateAgents({ reachable: [machine] }).then(() => pool.reopenMachine(machine));
    await clock.runTo(clock.now() + 1000 * (1 + below(step < 8 ? 8 : 40)));
    await quiet();
    printed += await check(pool, clock);
  }
  return printed;
}

test("the page has each problem of the command line, apart from output", slow, async () => {
  let printed = "";
  for (const seed of [1, 2]) printed += await drive(seed);
  const problems = [
    / failed .*exit 3: TOKEN=secret/,
    /\(retry 1 of/,
    /waiting .*preempted by the scheduler/,
    /running .*is on the unreachable/,
    /waiting for member \d to stop/,
    /unreachable, drained/,
    /gpu 0 is quarantined/,
    /cancel it if this is a bug/,
  ];
  expect(problems.filter((problem) => !problem.test(printed))).toEqual([]);
});

const wrapped = () =>
  exitWith("3", {})().catch((cause) => Promise.reject(new Error("training failed", { cause })));

test.each([
  ["exit 3", exitWith("3", { exitCode: 3 })],
  ["exit SIGSEGV", exitWith("SIGSEGV", { signal: "SIGSEGV" })],
  ["exit after SIGTERM", exitWith("after SIGTERM", {})],
  ["training failed: exit 3", wrapped],
])("the page names the log of %s, and the handle quotes it", async (error, fail) => {
  const start = ({ index, signal }) =>
    index === 1 ? fail() : new Promise((resolve) => signal.addEventListener("abort", resolve));
  const store = new MemoryStore();
  const { pool } = await open({ machines, start, store });
  const job = await pool.submit({ id: "a1", members: 2, each: { gpu: 1 } });
  const { why } = await job.ended;
  const failure = `member 1 failed on ${job.members[1].machine}: ${error}`;
  expect(why).toBe(`${failure}: ${output}`);
  await pool.close();
  for (const each of [pool, (await open({ machines, store })).pool]) {
    const { rows } = await statusOf(statusHandler(each.scheduler, poolDetails(each)));
    expect(rows("failed")[0].Error).toBe(`${failure}: see ganger pool logs a1 --rank 1`);
  }
});

test.each([
  ["has failed", 1],
  ["is stopping", 2],
])("the page has no output of a job that %s under ganger 0.17", async (_, members) => {
  const store = new MemoryStore();
  const append = store.append.bind(store);
  // That release stored no public form of a reason.
  const asOld = (text) => text?.replace(/,"publicWhy":"[^"]*"/, "") ?? null;
  store.append = (call, notes) =>
    append(call, new Map([...notes].map(([key, text]) => [key, asOld(text)])));
  const start = ({ index }) => (index === 0 ? exitWith("3", { exitCode: 3 })() : hang());
  const first = await open({ machines, start, store });
  await first.pool.submit({ id: "a1", members, each: { gpu: 1 } });
  await quiet();
  const { pool } = await open({ machines, start, attach: hang, store });
  expect(pool.job("a1").why).toContain(output);
  const { markup } = await statusOf(statusHandler(pool.scheduler, poolDetails(pool)));
  expect(markup).toContain("exit 3: see ganger pool logs a1");
  expect(markup).not.toContain("secret");
});
