import { describe, expect, test } from "vitest";
import { openPool } from "../../src/host/index.js";
import { runHealthyWeek } from "../support/healthy-week.mjs";
import { gridOf, hour, minute, second, simulatedLab } from "../support/simulated-lab.mjs";
import { costly, slow, testMany } from "../support/tiers.js";

const bug = { ms: 8 * second, fails: true };
const cpu = { each: { vcore: 1 } };
/** What a colleague's job leaves free for three days, and a job that needs it. */
const lastFree = [
  { place: "GPU", machines: 1, job: {} },
  { place: "machine", machines: 2, job: {} },
  { place: "machine without GPUs", machines: 2, job: cpu },
];

async function busyLab(machines = 1, options = {}) {
  const lab = await simulatedLab(openPool, { machines, ...options });
  const held = machines === 1 ? 3 : 4;
  const each = { gpu: held, vcore: held };
  await lab.submit({ user: "u2", ms: 72 * hour, each, selector: { host: "m1" } });
  await lab.pass(hour);
  return lab;
}

const mostStarts = ({ runs }) => Math.max(...runs.map(({ starts }) => starts));

describe.each(lastFree)("on the only free $place", ({ machines, job }) => {
  test.each([0, 3])("each try of a script fails at once (retries: %i)", async (retries) => {
    const lab = await busyLab(machines);
    await lab.submit({ user: "u3", ms: hour, each: { gpu: 5 } });
    for (const model of "aaaaabcdef") {
      const run = await lab.submit({ ...bug, ...job, retries, data: `train ${model}` });
      await lab.finish([run]).then(() => lab.pass(2 * minute));
      // A retry waits up to three minutes for another machine.
      expect(run.tookMs).toBeLessThanOrEqual(bug.ms + retries * 4 * minute);
      expect(run.starts).toBe(retries + 1);
    }
    expect(lab.warnings).toEqual([]);
  });

  test("a bad sweep waits and says why, and a colleague's jobs do not", slow, async () => {
    const lab = await busyLab(machines);
    const runs = await lab.submitAll(Array(20).fill(bug), job);
    await lab.pass(2 * hour);
    expect(runs.at(-1).job.why).toMatch(/^waiting for another .*cancel it.*exit 1$/);
    expect(JSON.stringify(lab.pool.machines.statuses.at(-1))).toMatch(/"(withheld|suspicion)"/);
    for (const fails of [true, false]) {
      const other = await lab.submit({ ...bug, ...job, user: "u3", fails });
      await lab.pass(10 * minute);
      expect(other.tookMs).toBe(bug.ms);
    }
    // The colleague's success has settled the doubt.
    expect(runs.filter(({ job }) => !job.isOver)).toEqual([]);
    expect([lab.closures(), mostStarts(lab)]).toEqual([0, 2]);
  });

  test(
    "a waiting sweep shows its own error, also after a colleague's has followed",
    slow,
    async () => {
      const lab = await busyLab(machines);
      const runs = await lab.submitAll(Array(20).fill(bug), { ...job, error: "ECC error" });
      await lab.pass(hour);
      await lab.finish([await lab.submit({ ...bug, ...job, user: "u3", error: "SyntaxError" })]);
      expect(runs.at(-1).job.why).toMatch(/^waiting for another .*ECC error$/);
    },
  );

  test("reopenMachine ends that wait", slow, async () => {
    const lab = await busyLab(machines);
    const runs = await lab.submitAll(Array(30).fill(bug), job);
    await lab.pass(hour);
    await lab.pool.reopenMachine(`m${machines}`);
    await lab.pass(5 * minute);
    expect(runs.filter(({ job }) => !job.isOver)).toEqual([]);
  });

  test("nothing waits with the quarantine off", async () => {
    const lab = await busyLab(machines, { quarantine: false });
    await lab.finish(await lab.submitAll(Array(20).fill(bug), job));
    expect(lab.now()).toBeLessThanOrEqual(hour + 20 * bug.ms);
    expect([mostStarts(lab), lab.warnings]).toEqual([1, []]);
  });

  test("a block of bad settings delays a grid by under a tenth", slow, async () => {
    const took = [];
    for (const quarantine of [true, false]) {
      const lab = await busyLab(machines, { quarantine });
      await lab.finish(
        await lab.submitAll(
          gridOf(90, (n) => n < 30, 20 * minute),
          job,
        ),
      );
      took.push(lab.now() - hour);
    }
    expect(took[0]).toBeLessThan(1.1 * took[1]);
  });

  test("a loop of submissions loses no run with two retries if it is broken", slow, async () => {
    const lab = await busyLab(machines, {
      broken: [machines === 1 ? "m1:3" : "m2"],
      brokenMs: 100,
    });
    for (let n = 0; n < 30; n++)
      await lab.submit({ ms: hour, retries: 2, ...job }).then(() => lab.pass(700));
    await lab.finish();
    expect(lab.runs.filter(({ job }) => job.state !== "succeeded")).toEqual([]);
  });
});

test("a bad sweep does not wait for a machine that its selector excludes", async () => {
  const lab = await busyLab(2);
  await lab.finish(await lab.submitAll(Array(20).fill(bug), { selector: { host: "m2" } }));
  expect(lab.now()).toBeLessThan(hour + 2 * minute);
});

test("a suspect GPU returns once the sweep has also failed on a working one", slow, async () => {
  const lab = await simulatedLab(openPool, { gpus: 3 });
  for (const ms of [72 * hour, hour]) await lab.submit({ user: "u2", ms });
  const runs = await lab.submitAll(Array(20).fill(bug));
  const withheld = () => lab.pool.machines.statuses[0].withheld ?? [];
  await lab.pass(50 * minute);
  expect(withheld()).toMatchObject([{ index: 2, cause: "suspect" }]);
  await lab.pass(20 * minute);
  expect(runs.filter(({ job }) => job.state !== "failed").length).toBe(0);
  expect([withheld(), lab.closures()]).toEqual([[], 0]);
});

test("bad settings quarantine no healthy GPU, and start at most twice", slow, async () => {
  const lab = await simulatedLab(openPool);
  await lab.finish(await lab.submitAll(gridOf(90, (n) => n % 30 >= 20, hour)));
  expect([lab.closures(), mostStarts(lab)]).toEqual([0, 2]);
});

testMany([1, 10, 40].flatMap((seconds) => [0, 2].map((block) => ({ seconds, block }))))(
  "bad settings do not hide a broken GPU: %j",
  slow,
  async ({ seconds, block }) => {
    const lab = await simulatedLab(openPool, {
      gpus: 2,
      broken: ["m1:1"],
      brokenMs: seconds * second,
    });
    await lab.finish(await lab.submitAll(gridOf(45, (n) => Math.floor(n / 5) % 3 === block, hour)));
    expect(lab.lost()).toBeLessThanOrEqual(6);
    expect(lab.pool.machines.statuses[0].withheld).toMatchObject([{ index: 1 }]);
  },
);

test.each([
  ["commands", (n: number) => ({ data: "x".repeat(n + 1) })],
  ["users", (n: number) => ({ user: `u${n % 7}` })],
])("two broken GPUs fail no job with two retries among many %s", slow, async (_, jobOf) => {
  const lab = await simulatedLab(openPool, { broken: ["m1:1", "m1:2"] });
  await lab.finish(
    await lab.submitAll(
      Array.from({ length: 30 }, (_, n) => jobOf(n)),
      { ms: hour, retries: 2 },
    ),
  );
  expect([lab.lost(), lab.closures()]).toEqual([0, 2]);
});

// The mean of a single week depends on which runs its few jobs happen to meet.
test("ten healthy weeks cost other users at most 5 %", {
  ...costly,
  timeout: 600_000,
}, async () => {
  const waits = { on: 0, off: 0 };
  for (let seed = 1; seed <= 10; seed++) {
    const week = await runHealthyWeek(openPool, seed);
    expect(week).toMatchObject({ lost: 0, closures: 0 });
    waits.on += week.othersWait;
    waits.off += (await runHealthyWeek(openPool, seed, { quarantine: false })).othersWait;
  }
  expect(waits.on).toBeLessThanOrEqual(1.05 * waits.off);
});
