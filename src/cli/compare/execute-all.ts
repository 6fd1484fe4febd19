import { type ComparedRun, executeRun, type RunOutcome } from "./execute-run.js";

/** A run failed. */
export class RunError extends Error {
  constructor({ settings, seed }: ComparedRun, error: unknown) {
    const reason = error instanceof Error ? error.message : String(error);
    super(`the run with ${settings.text} and seed ${seed} failed: ${reason}`);
  }
}

/** The part of a worker pool that is used here. */
interface Pool {
  run(order: ComparedRun): Promise<RunOutcome>;
  destroy(): Promise<void>;
}

/**
 * Starts worker threads; undefined if tinypool is not installed. There is no SIGINT handler, so
 * Ctrl-C ends all threads at once.
 */
export async function openThreads(threads: number): Promise<Pool | undefined> {
  const tinypool = await importTinypool();
  if (tinypool === undefined) return undefined;
  const filename = new URL("./execute-run.js", import.meta.url).href;
  const pool = new tinypool.Tinypool({ filename, minThreads: 1, maxThreads: threads });
  return {
    run: (order) => pool.run(order, { name: "executeRun" }),
    destroy: () => pool.destroy(),
  };
}

async function importTinypool() {
  try {
    return await import("tinypool");
  } catch (error) {
    const code = error instanceof Error && "code" in error ? error.code : "";
    if (code !== "ERR_MODULE_NOT_FOUND") throw error;
    return undefined;
  }
}

/**
 * Returns the results in the order of the runs. Throws a `RunError` at the first failure.
 *
 * @param pool  undefined to run sequentially on this thread
 */
export async function executeAll(
  orders: readonly ComparedRun[],
  pool: Pool | undefined,
  onDone: (done: number) => void,
): Promise<readonly RunOutcome[]> {
  let done = 0;
  const execute = async (order: ComparedRun): Promise<RunOutcome> => {
    try {
      const outcome = await (pool === undefined ? executeRun(order) : pool.run(order));
      done += 1;
      onDone(done);
      return outcome;
    } catch (error) {
      throw new RunError(order, error);
    }
  };
  if (pool !== undefined) {
    try {
      return await Promise.all(orders.map(execute));
    } finally {
      await pool.destroy();
    }
  }
  const outcome: RunOutcome[] = [];
  for (const order of orders) outcome.push(await execute(order));
  return outcome;
}
