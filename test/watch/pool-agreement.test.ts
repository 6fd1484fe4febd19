// A pool's status page and report agree with the output of `pool jobs --json`.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { env } from "node:process";
import { expect } from "vitest";
import { removeMachines } from "../../src/cli/pool/local-pool.js";
import { localFolderOf, serveSocket } from "../../src/cli/pool/socket.js";
import { openPool } from "../../src/host/index.js";
import { findArrayID } from "../../src/pool/registry/job-sets.js";
import { answerClient } from "../../src/pool/remote/answer-client.js";
import { renderDuration } from "../../src/query/render-amount.js";
import { sqliteStore } from "../../src/sqlite/index.js";
import { ManualClock } from "../../src/testing/index.js";
import { poolDetails, statusHandler } from "../../src/watch/index.js";
import { Machines, quiet } from "../pool/machines.js";
import { ganger, gangerLater } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { jobsIn, statusOf } from "../support/pages.js";
import { fewerInCI, slow, testMany } from "../support/tiers.js";

const folder = new Folder();
const range = (length) => Array.from({ length }, (_, i) => i);
const machines = ["m1", "m2", "m3"].map((name) => ({ name, capacity: { gpu: 2 } }));

class Drive {
  readonly clock = new ManualClock(Date.parse("2020-01-01T00:00:00Z"));
  readonly executor = new Machines();
  readonly path: string;
  pool;
  handler;
  private submissions = 0;

  constructor(private state: number) {
    this.path = join(folder.path, `${state}.db`);
  }

  below(bound: number): number {
    this.state = (this.state * 48_271 + 11) % 2_147_483_647;
    return (this.state >> 8) % bound;
  }

  pick(list) {
    return list[this.below(list.length || 1)];
  }

  /** With a short history, the report begins while jobs already run or wait. */
  async open(history: number): Promise<void> {
    const { clock, executor } = this;
    const store = sqliteStore(this.path, { history, synchronous: "normal" });
    const { start, attach } = executor;
    this.pool = await openPool({ machines, clock, store, start, attach, warn() {} });
    this.handler = statusHandler(this.pool.scheduler, poolDetails(this.pool));
    await quiet();
  }

  async submit(): Promise<void> {
    const id = (0xa000000000 + ++this.submissions).toString(16);
    const awaited = this.below(4) === 0 && this.pick(this.pool.jobs.slice(-5));
    const job = {
      name: `name-${this.submissions}`,
      members: this.pick([1, 1, 2, 3]),
      each: { gpu: 1 + this.below(2) },
      gang: this.below(3) > 0,
      restart: this.pick(["all", "member"]),
      retries: this.below(3),
      retryDelay: "90s",
      after: awaited ? [awaited.id] : [],
    };
    const ids = this.below(4) === 0 ? range(3).map((i) => `${id}_${i}`) : [id];
    await Promise.all(ids.map((id) => this.pool.submit({ ...job, id })));
  }

  async step(): Promise<void> {
    const kind = this.below(10);
    const key = this.pick(this.executor.runningKeys);
    if (kind < 3) await this.submit();
    else if (kind < 9 && key) await this.executor.endKey(key, kind < 6 ? undefined : "broken");
    else await this.pick(this.pool.jobs.filter((job) => !job.isOver))?.cancel();
    await this.clock.runTo(this.clock.now() + 1000 * (1 + this.below(60)));
  }

  /** The statuses, after a call that brings the store up to the present. */
  async statuses() {
    await this.pool.setMachine({
      name: "spare",
      capacity: { vcore: 1 },
      labels: { at: `${this.clock.now()}` },
    });
    await quiet();
    mkdirSync(localFolderOf(folder.path), { recursive: true });
    const close = await serveSocket(folder.path, (request) => answerClient(this.pool, request));
    const args = ["jobs", "--json", "--limit", "1000", "--dir", folder.path];
    const { stdout, stderr } = await gangerLater("pool", ...args).finally(close);
    // The command expects its process to end, and so leaves a handler behind.
    process.removeAllListeners("SIGHUP");
    expect(stderr).toBe("");
    const jobs = JSON.parse(stdout);
    expect(jobs).toHaveLength(this.pool.jobs.length);
    return jobs;
  }
}

async function checkPage({ handler, clock }: Drive, jobs): Promise<void> {
  const page = await statusOf(handler, "limit=1000");
  const waitedOf = ({ submittedAt, startedAt }) =>
    startedAt === undefined
      ? renderDuration(clock.now() - submittedAt)
      : `${renderDuration(startedAt - submittedAt)} until its first start`;
  for (const state of ["running", "waiting", "failed"]) {
    const own = jobs.filter((job) => job.state === state);
    const expected = [...Map.groupBy(own, ({ id }) => findArrayID(id) ?? id)].map(([id, runs]) => {
      const [{ name, resources, id: first }] = runs;
      const untried = runs.filter(({ startedAt }) => startedAt === undefined);
      const members = runs.flatMap((run) => run.members);
      const used = members.filter((it) => it.state === "running").length;
      const size = resources.gpu * runs.length;
      const gpus = (size * used) / members.length;
      return {
        Job: runs.length > 1 ? `${name} ${runs.length} runs ${id}` : `${name} ${first}`,
        ...(state === "running" && {
          Resources: gpus === size ? `${size} gpu` : `${gpus} gpu of ${size} gpu`,
        }),
        ...(state === "waiting" && {
          Resources: `${resources.gpu} gpu${runs.length > 1 ? " each" : ""}`,
          // The row of an array describes a run that has never started, if there is one.
          Waited: expect.toBeOneOf((untried.length > 0 ? untried : runs).map(waitedOf)),
        }),
      };
    });
    const rows = page.rows(state).map((row) => ({ ...row, Job: row.Job.replace(/^\d+\. /, "") }));
    const byJob = (a, b) => a.Job.localeCompare(b.Job);
    expect(rows.sort(byJob), state).toMatchObject(expected.sort(byJob));
    expect(page.text(state)).toContain(`jobs (${own.length})`);
  }
}

function checkReport({ path, clock }: Drive, jobs, isPruned: boolean): void {
  const { code, stderr } = ganger("report", path, "--out", `${path}.html`, "--force");
  expect([code, stderr]).toEqual([0, ""]);
  const rows = jobsIn(`${path}.html`);
  const nameOf = ({ name, id }) => `${name} (${id})`;
  const isListed = (job) => rows.some((row) => row.job === nameOf(job));
  const expected = jobs
    .filter((job) => !isPruned || job.endedAt === undefined || isListed(job))
    .map((job) => ({
      job: nameOf(job),
      outcome: job.state === "succeeded" ? "done" : job.state,
      members: job.members.length,
      amount: job.resources.gpu,
      wait: (job.startedAt ?? job.endedAt ?? clock.now()) - job.submittedAt,
    }));
  const byJob = (a, b) => a.job.localeCompare(b.job);
  const shown = rows.map(({ reason, attempts, ...row }) => row);
  expect(shown.sort(byJob)).toEqual(expected.sort(byJob));
}

testMany(fewerInCI(range(Number(env.SEEDS ?? 8)).map((i) => i + 1)))(
  "the status page and the report agree with the jobs' statuses: seed %i",
  slow,
  async (seed) => {
    const drive = new Drive(seed);
    const isPruned = seed % 4 === 0;
    for (const life of range(3)) {
      await drive.open(isPruned ? 10 : 10_000);
      for (const step of range(24)) {
        await drive.step();
        if (step % 8 < 7) continue;
        const jobs = await drive.statuses();
        await checkPage(drive, jobs);
        checkReport(drive, jobs, isPruned);
      }
      // `serve` stops its members and requeues their jobs. An embedded pool leaves them running.
      if ((seed + life) % 2 === 0) await removeMachines(drive.pool, true);
      const jobs = await drive.statuses();
      await checkPage(drive, jobs);
      await drive.pool.close();
      checkReport(drive, jobs, isPruned);
      await drive.clock.runTo(drive.clock.now() + 30_000);
    }
  },
);
