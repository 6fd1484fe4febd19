// Work that has not ended is neither lost nor failed, and a pool's jobs have their true outcomes.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { removeMachines } from "../../src/cli/pool/local-pool.js";
import { Scheduler } from "../../src/host/scheduler.js";
import { byQueue } from "../../src/report/browser/charts/wait-classes.js";
import { kindOf } from "../../src/report/page/page-data.js";
import { sqliteStore } from "../../src/sqlite/index.js";
import { aConfig, aNode, anApplication, anAsk, ManualClock } from "../../src/testing/index.js";
import { open, queuesOf } from "../pool/machines.js";
import { bundle } from "../support/bundle.js";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { jobsIn, pageIn } from "../support/pages.js";
import { slow } from "../support/tiers.js";

const folder = new Folder();
const hour = 3_600_000;

function report(path: string) {
  const out = join(mkdtempSync(join(folder.path, "out")), "report.html");
  const { code, stdout, stderr } = ganger("report", path, "--out", out);
  expect([code, stderr]).toEqual([0, ""]);
  const { head, columns } = pageIn(out);
  return { text: stdout, summary: head.summary, head, columns, jobs: jobsIn(out) };
}

describe("the report of a shim's store", () => {
  function aShim(startAt = 0) {
    const path = join(mkdtempSync(join(folder.path, "shim")), "shim.db");
    const clock = new ManualClock(startAt);
    const options = { clock, store: sqliteStore(path) };
    const scheduler = new Scheduler({ config: aConfig("root.a") }, options);
    scheduler.submit([aNode("n1", "gpu=2"), anApplication("a"), anAsk("a", "a-1", "gpu=2")]);
    return { path, clock, scheduler };
  }
  const ids = { applicationID: "a", terminationType: "STOPPED_BY_RM" };

  test("counts running work as done so far, and a wait so far with its cause", () => {
    const { path, clock, scheduler } = aShim();
    scheduler.submit([anApplication("b"), anAsk("b", "b-1", "gpu=1")]);
    clock.setTo(3 * hour);
    scheduler.submit([aNode("n2", "vcore=1")]);
    const { text, summary, jobs } = report(path);
    expect(jobs).toMatchObject([
      { outcome: "running", reason: undefined, wait: 0 },
      { outcome: "waiting", wait: 3 * hour },
    ]);
    expect(summary.total).toMatchObject({
      hours: 6,
      lostHours: 0,
      stillWaiting: 1,
      wait: { max: 3 * hour },
      waitSplit: { clusterFull: 3 * hour },
    });
    expect(text).toContain("The waits include the wait so far of 1 job that had not started.");
    expect(text).toMatch(/0 done, 0 rejected, 1 running, 1 waiting\nmakespan +03:00:00/);
  });

  test("counts a member and its replacement as one, in whichever order they come", () => {
    const { path, scheduler } = aShim();
    const release = (allocationKey, succeeded) => ({
      ...ids,
      kind: "releaseAllocation",
      allocationKey,
      succeeded,
    });
    scheduler.submit([
      anAsk("a", "a-2", "gpu=2"),
      { kind: "node", nodeID: "n1", action: "DECOMISSION" },
    ]);
    scheduler.submit([{ ...ids, kind: "releaseAsk", allocationKey: "a-2" }]);
    scheduler.submit([anAsk("a", "a-3", "gpu=2"), aNode("n1", "gpu=2")]);
    scheduler.submit([anAsk("a", "a-4", "gpu=2"), release("a-3", false)]);
    scheduler.submit([release("a-4", true)]);
    expect(report(path).jobs).toMatchObject([{ outcome: "done", members: 1, amount: 2 }]);
  });

  test.each(["not JSON", "null", '{"id":"a","name":"mine"}'])("ignores its note %s", (note) => {
    const { path, scheduler } = aShim();
    scheduler.stop();
    const store = sqliteStore(path);
    store.load();
    store.append({ at: 0, requests: [], effects: [] }, new Map([["plan/a", note]]));
    store.close();
    expect(report(path).jobs).toMatchObject([{ job: "a", outcome: "running" }]);
  });

  test("runs up to the present while another process has it open", slow, async () => {
    const { path, scheduler } = aShim(Date.now() - hour);
    scheduler.stop();
    expect(report(path).summary.total.hours).toBe(0);
    const program = await bundle(join(import.meta.dirname, "hold-store.ts"), `${path}.program`);
    const owner = spawn(process.execPath, [program, path]);
    onTestFinished(() => void owner.kill());
    await once(owner.stdout, "data");
    expect(report(path).summary.total.hours).toBeCloseTo(2, 0);
  });
});

describe("the report of a pool", () => {
  async function aPool(options = {}) {
    const dir = mkdtempSync(join(folder.path, "pool"));
    mkdirSync(join(dir, "local"));
    const store = sqliteStore(join(dir, "local", "pool.db"));
    const machines = [{ name: "box", capacity: { gpu: 2 } }];
    const opened = await open({ store, machines, ...options });
    const submit = (id, more = {}) =>
      opened.pool.submit({ id, name: `name-${id}`, each: { gpu: 1 }, ...more });
    return { ...opened, dir, submit };
  }

  test("has each job's size and wait after a stop, and takes the pool's folder", async () => {
    const { pool, clock, dir, submit } = await aPool();
    await submit("a");
    await submit("b", { members: 2 });
    await submit("c", { members: 2, after: ["b"] });
    await clock.runTo(clock.now() + hour);
    await removeMachines(pool, true);
    await pool.close();
    const { jobs, summary } = report(dir);
    expect(jobs).toMatchObject([
      { job: "name-a (a)", outcome: "waiting", members: 1, amount: 1, wait: 0 },
      { job: "name-b (b)", outcome: "waiting", members: 2, amount: 2, wait: hour },
      { reason: "after name-b (b)", members: 2, amount: 2, wait: hour },
    ]);
    expect([summary.total.stillWaiting, summary.utilisation.makespan]).toEqual([2, hour]);
    expect(report(join(dir, "local")).jobs).toEqual(jobs);
  });

  test("tells failures from cancellations, and counts no gang for a retry or a dependency", async () => {
    const { pool, clock, machines, dir, submit } = await aPool();
    await submit("a", { retries: 1, restart: "all" });
    await submit("b");
    for (const _ of [1, 2]) {
      await clock.runTo(clock.now() + hour);
      await machines.end("a", "exit code 3");
    }
    await submit("c");
    await submit("d", { members: 2, after: ["c"] });
    await pool.job("b").cancel();
    await machines.end("c");
    await clock.runTo(clock.now() + hour);
    for (const _ of [1, 2]) await machines.end("d");
    await pool.close();
    const { text, jobs, columns } = report(dir);
    expect(jobs).toMatchObject([
      { outcome: "failed", reason: expect.stringContaining("exit code 3") },
      { outcome: "cancelled" },
      { outcome: "done" },
      { outcome: "done", attempts: 1 },
    ]);
    expect(text).toMatch(/2 done, 0 rejected, 1 failed, 1 cancelled\n +first failed: name-a \(a\)/);
    expect(text).toContain("0 submitted again");
    expect(columns.barKind[columns.barJob.indexOf(1)]).toBe(kindOf("dropped", false));
  });

  test("keeps the work of a member that has succeeded before another is retried", async () => {
    const { pool, clock, machines, dir, submit } = await aPool();
    await submit("a", { members: 2, gang: false, restart: "member", retries: 1 });
    for (const fault of [undefined, "broken", undefined]) {
      await clock.runTo(clock.now() + hour);
      await machines.end("a", fault);
    }
    await pool.close();
    const { total } = report(dir).summary;
    expect([Math.round(total.hours), total.lostHours]).toEqual([2, 2]);
  });

  test("has parts of a GPU in thousandths, and the right sizes beside them", async () => {
    const queues = queuesOf({ name: "lab", resources: { max: { gpu: 2 } } });
    const { pool, clock, dir, submit } = await aPool({ queues });
    for (const [i, gpu] of [0.1, 1, 0.25, 1].entries()) await submit(`j${i}`, { each: { gpu } });
    await clock.runTo(clock.now() + hour);
    await removeMachines(pool, true);
    await pool.close();
    const { head, columns } = report(dir);
    expect([...columns.jobAmount]).toEqual([100, 1000, 250, 1000]);
    expect([...columns.barAmount.toSorted()]).toEqual([100, 250, 1000]);
    expect([columns.nodeCapacity[0], columns.capacity[0]]).toEqual([2000, 2000]);
    expect([columns.sampleStranded[0], columns.queueEntitled[0]]).toEqual([650, 2000]);
    expect(head).toMatchObject({ unit: 1000, scale: { capacity: 2000 }, queues: [{ max: 2000 }] });
  });

  test.each([{ service: true }, { members: 2, gang: false }])(
    "counts the work of a cancelled job as done: %j",
    async (options) => {
      const { pool, clock, machines, dir, submit } = await aPool();
      await submit("a", { retries: 1, restart: "all", ...options });
      await clock.runTo(clock.now() + hour);
      await machines.end("a", "broken");
      await clock.runTo(clock.now() + 10 * hour);
      if (options.members) await machines.end("a");
      await pool.job("a").cancel();
      await clock.runTo(clock.now() + hour);
      await pool.close();
      const { hours, lostHours } = report(dir).summary.total;
      expect([hours, lostHours]).toEqual(options.members ? [20, 2] : [10, 1]);
    },
  );

  test("counts a wait that ends in a cancellation or at a deadline", async () => {
    const { pool, clock, dir, submit } = await aPool();
    await submit("a", { members: 2 });
    await submit("b");
    await submit("c", { deadline: "2h" });
    await clock.runTo(clock.now() + 10 * hour);
    await pool.job("b").cancel();
    await pool.close();
    const { summary, head, columns } = report(dir);
    expect(summary.total.wait).toMatchObject({ mean: 4 * hour, max: 10 * hour });
    expect(summary.total.stillWaiting).toBeUndefined();
    expect(byQueue({ head, columns })[0].waiting).toEqual(summary.total.wait);
  });

  test("names a job without a name by its program and script", async () => {
    const { pool, dir, submit } = await aPool();
    await submit("a", { name: undefined, data: ["/usr/bin/python", "eval.py", "--key", "secret"] });
    await submit("b", { name: undefined, after: ["a"] });
    await pool.close();
    expect(report(dir).jobs).toMatchObject([
      { job: "python eval.py (a)" },
      { job: "b", reason: "after python eval.py (a)" },
    ]);
  });

  test("gives a name only to the latest job of an id", async () => {
    const { pool, clock, machines, dir, submit } = await aPool({ keepEnded: 0 });
    await submit("a");
    await machines.end("a", "broken");
    await clock.runTo(clock.now() + hour);
    await submit("a", { name: "again", members: 2 });
    await pool.close();
    expect(report(dir).jobs).toMatchObject([
      { job: "a", members: 1 },
      { job: "again (a)", members: 2, outcome: "running", wait: 0 },
    ]);
  });
});
