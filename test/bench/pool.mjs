// The cost of a pool compared with `advance` on the same calls. Jobs are submitted 100 at a time,
// and their members end at once. Run with `node test/bench/pool.mjs`.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openPool } from "../../dist/host/index.js";
import { advance, createState } from "../../dist/index.js";
import { sqliteStore } from "../../dist/sqlite/index.js";
import { cpuMsSince } from "./measure.mjs";

const jobs = 2000;
const machines = Array.from({ length: 100 }, (_, i) => ({
  name: `m${i}`,
  capacity: { vcore: 64 },
}));

/** Runs all jobs on a pool; returns microseconds of processor time for each member. */
async function runPool(members, store) {
  const pool = await openPool({ machines, start: async () => undefined, ...(store && { store }) });
  const from = performance.now();
  const begun = process.cpuUsage();
  for (let job = 0; job < jobs; job += 100) {
    const options = { members, each: { vcore: 1 } };
    await Promise.all(Array.from({ length: 100 }, () => pool.submit(options)));
    await pool.idle();
  }
  const ms = cpuMsSince(begun);
  const perSecond = (jobs * members * 1000) / (performance.now() - from);
  const { profile } = pool.scheduler.state;
  await pool.close();
  return { us: (ms * 1000) / (jobs * members), perSecond, profile };
}

/** A store that records the calls. */
class Recorder {
  calls = [];
  load = () => ({ snapshot: null, calls: [], untold: 0, notes: new Map() });
  append = (call) => this.calls.push(call);
  markTold = () => undefined;
  saveSnapshot = () => undefined;
  close = () => undefined;
}

function replayCalls(calls, profile, members) {
  const root = { name: "root", submitAcl: "*", queues: [{ name: "jobs" }] };
  const config = { partitions: [{ name: "default", root }] };
  let state = createState({ config, profile: profile.name, choices: profile.choices });
  const begun = process.cpuUsage();
  for (const { at, requests } of calls) state = advance(state, { requests }, at).state;
  return (cpuMsSince(begun) * 1000) / (jobs * members);
}

const median = (values) => values.sort((a, b) => a - b)[Math.floor(values.length / 2)];

/** Runs all jobs with an SQLite store. */
async function runWithStore(members) {
  const folder = mkdtempSync(join(tmpdir(), "ganger-"));
  const { us, perSecond } = await runPool(members, sqliteStore(join(folder, "pool.db")));
  rmSync(folder, { recursive: true });
  return { us, perSecond };
}

for (const members of [1, 8]) {
  const recorder = new Recorder();
  const { profile } = await runPool(members, recorder);
  const ratios = [];
  const costs = [];
  for (let run = 0; run < 9; run++) {
    const { us } = await runPool(members);
    const alone = replayCalls(recorder.calls, profile, members);
    ratios.push(us / alone);
    costs.push(us);
  }
  const ratio = median(ratios).toFixed(2);
  console.log(`${members} a job: ${median(costs).toFixed(1)} us a member, ${ratio} times advance`);
  const stored = [];
  for (let run = 0; run < 5; run++) stored.push(await runWithStore(members));
  const us = median(stored.map((run) => run.us)).toFixed(1);
  const rate = Math.round(median(stored.map((run) => run.perSecond)));
  console.log(`  with a store: ${us} us a member, ${rate} members/s`);
}
