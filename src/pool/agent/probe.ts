// Finds out whether a process with a handler for SIGTERM is a wrapper after all. That shows only in
// what it does with its signal:
//
// - It passes the signal on, as `uv run` does. Its shells, wrappers and possible workers are paused
//   for the first second, so such a signal stays pending there, and is not delivered twice.
// - It goes on waiting for its workers, as the parent of `multiprocessing` does. A program that waits
//   for an upload of its checkpoint is idle too. So either the workers must be busy meanwhile, or the
//   process must still be blocked as it was before the signal.

import {
  hasPendingTerm,
  type LiveProcess,
  readSystemFile,
  sendSignal,
  treePollMs,
} from "./process-tree.js";
import { isShell, listAwaited, listSubtree, mayWorkFor } from "./wrappers.js";

const pauseScans = 1000 / treePollMs;
/** The length of the periods in which a process may be found idle. */
const periodScans = 5000 / treePollMs;
/** A process is busy if it uses this much CPU time in a period, which is 1 % of a core. */
const busyTicks = 5;

/** Watches one process, from just before its signal. */
export class Probe {
  private scans = 0;
  private readonly paused: readonly LiveProcess[];
  /** The children at or below which a process may do the work. */
  private readonly workers: readonly LiveProcess[];
  /** The kernel function in which the process was blocked, unless it ran or slept for a set time. */
  private readonly wait: string | undefined;
  /** The CPU time of each process at the start of the period. */
  private ticks: ReadonlyMap<number, number> | undefined;

  constructor(process: LiveProcess, all: readonly LiveProcess[]) {
    const children = all.filter(({ parent }) => parent === process.pid);
    this.workers = children.filter((child) =>
      listSubtree(child, all).some((it) => mayWorkFor(process, it)),
    );
    this.paused = children.filter(
      (it) => this.workers.includes(it) || isShell(it) || listAwaited(it, all).length > 0,
    );
    this.wait = readWait(process);
    for (const { pid } of this.paused) sendSignal(pid, "SIGSTOP");
  }

  /** A signal that is passed on stays pending only if the child has stopped by then. */
  get isReady(): boolean {
    return this.paused.length === 0 || this.scans > 0;
  }

  /** Takes the next scan, and returns the children that must get the signal from the pool. */
  update(
    process: LiveProcess,
    all: readonly LiveProcess[],
    isDue: (child: LiveProcess) => boolean,
  ): readonly LiveProcess[] {
    this.scans += 1;
    if (this.scans < pauseScans) return this.paused.filter(({ pid }) => hasPendingTerm(pid));
    if (this.scans === pauseScans)
      for (const child of this.paused) if (!isDue(child)) sendSignal(child.pid, "SIGCONT");
    if (this.scans % periodScans !== pauseScans) return [];
    const before = this.ticks;
    this.ticks = new Map(all.map(({ pid, ticks }) => [pid, ticks]));
    const isBusy = ({ pid, ticks }: LiveProcess): boolean =>
      ticks - (before?.get(pid) ?? ticks) >= busyTicks;
    if (before === undefined || isBusy(process)) return [];
    const isBlocked = this.wait !== undefined && this.wait === readWait(process);
    const isWorking = this.workers.some(({ pid }) =>
      all.some((it) => it.pid === pid && listSubtree(it, all).some(isBusy)),
    );
    return isBlocked || isWorking ? this.workers : [];
  }
}

function readWait({ pid }: LiveProcess): string | undefined {
  const name = readSystemFile(`/proc/${pid}/wchan`);
  return /^0?$|nanosleep/.test(name) ? undefined : name;
}
