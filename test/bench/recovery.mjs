// The CPU time of recovery after a crash. Each build writes its own journal on a full cluster with
// four guaranteed queues, and recovers it in a new process, as after a restart.
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { Command, Option } from "commander";
import { distOf, ownDist } from "./dist-of.mjs";
import { positiveInteger } from "./positive-integer.mjs";

const options = new Command("node test/bench/recovery.mjs")
  .option("--against <folder>", "also measure another built checkout")
  .option("--calls <n>", "calls since the last snapshot", positiveInteger, 5000)
  .option("--nodes <n>", "nodes of 8 GPUs", positiveInteger, 200)
  .option("--runs <n>", "recoveries per build, of which the median counts", positiveInteger, 3)
  .addOption(new Option("--recover <file>").hideHelp())
  .parse()
  .opts();

const load = (dist, path) => import(pathToFileURL(join(dist, path)).href);

/** A store in a plain object, so that the figures do not depend on a database. */
const storeOf = (kept) => ({
  load: () => ({ ...kept, untold: 0, notes: new Map() }),
  append: (call) => kept.calls.push(call),
  saveSnapshot: (pieces) => Object.assign(kept, { snapshot: [...pieces], calls: [] }),
  markTold: () => undefined,
  close: () => undefined,
});

/** In each call after the first, the oldest running job ends and a new one is submitted. */
async function writeJournal(dist, file) {
  const { Scheduler, jobRequests, machineRequest } = await load(dist, "host/index.js");
  const { hash } = await load(dist, "index.js");
  const queues = [0, 1, 2, 3].map((i) => ({
    name: `q${i}`,
    guaranteed: { gpu: 2 * options.nodes },
  }));
  const config = {
    partitions: [{ name: "default", root: { name: "root", submitAcl: "*", queues } }],
  };
  const [kept, running] = [{ snapshot: null, calls: [] }, new Set()];
  let [now, count] = [0, 0];
  const scheduler = new Scheduler(
    { config, profile: "batch" },
    { clock: { now: () => now }, store: storeOf(kept), snapshotEvery: 2 * options.calls },
  );
  scheduler.on("newAllocation", ({ applicationID }) => running.add(applicationID));
  const nextJob = (i = count++) => {
    const [members, gpu] = [
      [1, 1],
      [1, 4],
      [2, 8],
      [1, 2],
      [1, 8],
      [4, 8],
      [1, 1],
    ][i % 7];
    return jobRequests({
      id: `j${i}`,
      queue: `root.q${i % 4}`,
      members,
      each: { gpu },
      gang: members > 1,
    });
  };
  const range = (length) => [...Array(length).keys()];
  scheduler.submit([
    ...range(options.nodes).map((i) => machineRequest({ name: `n${i}`, capacity: { gpu: 8 } })),
    ...range(2 * options.nodes).flatMap(() => nextJob()),
  ]);
  while (kept.calls.length < options.calls) {
    const [applicationID] = running;
    if (!running.delete(applicationID)) throw new Error("no job runs: the cluster is too small");
    now += 10_000;
    scheduler.submit([{ kind: "removeApplication", applicationID }, ...nextJob()]);
  }
  writeFileSync(file, JSON.stringify({ dist, config, now, kept, expected: hash(scheduler.state) }));
}

/** The CPU seconds that a scheduler takes to open the journal, with the snapshot that follows. */
async function recover(file) {
  const { dist, config, now, kept, expected } = JSON.parse(readFileSync(file, "utf8"));
  const { Scheduler } = await load(dist, "host/index.js");
  const { hash } = await load(dist, "index.js");
  const before = process.cpuUsage();
  const { state } = new Scheduler({ config }, { clock: { now: () => now }, store: storeOf(kept) });
  const { user, system } = process.cpuUsage(before);
  if (hash(state) !== expected) throw new Error(`${dist} recovers another state`);
  return (user + system) / 1e6;
}

async function compare(dists, folder) {
  const builds = dists.map((dist, i) => ({ dist, file: join(folder, `${i}.json`), times: [] }));
  for (const { dist, file } of builds) await writeJournal(dist, file);
  const script = fileURLToPath(import.meta.url);
  for (let run = 0; run < options.runs; run++)
    for (const { file, times } of builds)
      times.push(Number(execFileSync(process.execPath, [script, "--recover", file])));
  const medians = builds.map(({ times }) => times.sort((a, b) => a - b)[times.length >> 1]);
  console.log(`recovery of ${options.calls} calls on ${options.nodes} nodes, CPU time`);
  for (const [i, dist] of dists.entries()) console.log(`${medians[i].toFixed(2)} s  ${dist}`);
  if (dists.length > 1) console.log(`ratio ${(medians[0] / medians[1]).toFixed(2)}`);
}

if (options.recover) process.stdout.write(String(await recover(options.recover)));
else {
  const folder = mkdtempSync(join(tmpdir(), "ganger-recovery-"));
  try {
    await compare([ownDist, ...(options.against ? [distOf(options.against)] : [])], folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}
