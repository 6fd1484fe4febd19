// Runs work in threads of this program, no more at once than there are cores:
//
//   node docs/examples/pool/threads.ts
import { availableParallelism } from "node:os";
import { isMainThread, Worker, workerData } from "node:worker_threads";
import { openPool, type Pool } from "ganger/host";

/** The data of a job: the URL of a module, and any input for that module. */
interface Task {
  readonly file: string;
  readonly [input: string]: unknown;
}

/** A pool whose members are threads: each runs the module `data.file`, and receives `data`. */
export function openThreads(cores = availableParallelism()): Promise<Pool<Task>> {
  return openPool<Task>({
    machines: [{ name: "here", capacity: { vcore: cores } }],
    start: ({ data, signal }) =>
      new Promise<void>((resolve, reject) => {
        const thread = new Worker(new URL(data.file), { workerData: data });
        signal.addEventListener("abort", () => thread.terminate());
        thread.on("error", reject);
        thread.on("exit", (code) => (code === 0 ? resolve() : reject(new Error(`exit ${code}`))));
      }),
  });
}

/** What each thread does here: it counts the primes below a number. */
function countPrimes(limit: number): number {
  let primes = 0;
  for (let n = 2; n < limit; n++) {
    let divisor = 2;
    while (divisor * divisor <= n && n % divisor !== 0) divisor++;
    if (divisor * divisor > n) primes++;
  }
  return primes;
}

if (!isMainThread && workerData?.limit !== undefined) {
  console.log(`${countPrimes(workerData.limit)} primes below ${workerData.limit}`);
} else if (import.meta.main) {
  const pool = await openThreads();
  for (const limit of [100_000, 200_000, 300_000, 400_000]) {
    await pool.submit({ each: { vcore: 1 }, data: { file: import.meta.url, limit } });
  }
  await pool.idle();
  for (const { id, state, why } of pool.jobs) console.log(id, state, why);
  await pool.close();
}
