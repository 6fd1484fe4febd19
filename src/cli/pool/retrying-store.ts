import { setTimeout as sleep } from "node:timers/promises";
import { renderError } from "../../host/render-error.js";
import type { Store } from "../../host/store.js";
import { renderDuration } from "../../query/render-amount.js";
import { errorCode } from "../../sqlite/errors.js";
import type { Service } from "./run.js";

/** SQLite reports an exceeded quota, and a full disk on some file systems, as an I/O error. */
const noSpace = /^SQLITE_(FULL|IOERR_(WRITE|FSYNC|SHMSIZE))$/;

/**
 * Repeats the writes of an SQLite store while its disk is full, until `signal`. A failed write
 * would close the pool and stop all jobs; during a slow one they run on, and only changes wait.
 */
export function retryingStore(
  store: Store,
  { log, signal }: Pick<Service, "log" | "signal">,
): Store {
  /** Returns the problem if space is lacking. */
  const attempt = (write: () => void): string | undefined => {
    try {
      return void write();
    } catch (error) {
      if (signal.aborted || !noSpace.test(errorCode(error))) throw error;
      return `the disk or quota is probably full (${renderError(error)})`;
    }
  };
  const repeat = async (write: () => void, problem: string): Promise<void> => {
    const since = performance.now();
    log(
      `cannot write ${store.displayName}: ${problem}; running jobs continue, and all changes wait for free space`,
    );
    do await sleep(1000);
    while (attempt(write) !== undefined);
    // The first line is lost if the log is on the same disk.
    log(
      `${store.displayName} can be written again, after ${renderDuration(Math.round(performance.now() - since))} without disk space`,
    );
  };
  const persist = (write: () => void): Promise<void> | undefined => {
    const problem = attempt(write);
    return problem === undefined ? undefined : repeat(write, problem);
  };
  return {
    ...store,
    append: (call, notes) => persist(() => store.append(call, notes)),
    markTold: () => persist(store.markTold),
    // The pieces can be read only once.
    saveSnapshot: ([...pieces]) => persist(() => store.saveSnapshot(pieces)),
  };
}
