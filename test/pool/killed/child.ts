import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { type JobOptions, openPool } from "../../../src/host/index.js";
import { checkInvariants, type SchedulerState } from "../../../src/index.js";
import { Random } from "../../../src/sim/random.js";
import { sqliteStore } from "../../../src/sqlite/index.js";
import { FileMachine, type Task } from "./file-machine.js";

/** The same jobs for the same seed. */
function jobsOf(seed: number, count: number): JobOptions<Task>[] {
  const random = new Random(seed);
  const upTo = (most: number) => random.within({ min: 0, max: most });
  return Array.from({ length: count }, (_, i) => {
    const members = 1 + upTo(5);
    const failures = Array.from({ length: members }, () => (upTo(5) === 0 ? 1 + upTo(1) : 0));
    const gang = upTo(2) > 0;
    return {
      id: `job-${String(i).padStart(4, "0")}`,
      members,
      gang,
      restart: gang && upTo(1) === 0 ? "all" : "member",
      each: { vcore: 1 + upTo(1) },
      retries: upTo(4),
      retryDelay: 5,
      data: { takesMs: upTo(30), failures },
    };
  });
}

function expectSound(state: SchedulerState): void {
  const broken = checkInvariants(state);
  if (broken.length > 0) throw new Error(broken.join("\n"));
}

/** Submits all jobs of a seed, or goes on with them, and prints what came of each. */
async function main([folder = "", seed = "1", count = "100"]: readonly string[]): Promise<void> {
  const runs = join(folder, "runs");
  mkdirSync(runs, { recursive: true });
  const { start, attach } = new FileMachine(runs);
  const machines = Array.from({ length: 4 }, (_, i) => ({ name: `m${i}`, capacity: { vcore: 4 } }));
  const store = sqliteStore(join(folder, "pool.db"));
  // These jobs fail on purpose, and timing decides whether the quarantine would grant a free retry.
  const settings = { keepEnded: 1_000_000, snapshotEvery: 50, quarantine: false };
  const pool = await openPool<Task>({ machines, store, start, attach, ...settings });
  expectSound(pool.scheduler.state);
  console.log("open");
  const jobs = jobsOf(Number(seed), Number(count));
  for (let i = 0; i < jobs.length; i += 10) {
    await Promise.all(jobs.slice(i, i + 10).map((job) => pool.submit(job)));
    await pool.jobs.at(Math.max(0, i - 10))?.ended;
  }
  await pool.idle();
  expectSound(pool.scheduler.state);
  console.log(JSON.stringify(pool.jobs.map(({ id, state }) => [id, state])));
  await pool.close();
}

await main(process.argv.slice(2));
