import type { Partition } from "../../core/model/partition/partition.js";

/** A gang's wait for other machines. */
interface Wait {
  readonly end: () => void;
  /** Whether a member is in backoff. Its peers then wait for it, and not for a machine. */
  readonly isInBackoff: () => boolean;
}

/**
 * The gangs that wait for machines they have not failed on. Such a gang keeps its capacity
 * meanwhile, so two of them can each hold what the other needs, and an idle pool would stand still.
 */
export class AvoidingGangs {
  /** By job id. */
  private readonly waiting = new Map<string, Wait>();

  add(id: string, wait: Wait): void {
    this.waiting.set(id, wait);
  }

  delete(id: string): void {
    this.waiting.delete(id);
  }

  /** Ends the waits once no other job runs, because nothing would then free a machine. */
  breakDeadlock(partition: Partition | undefined): void {
    if (this.waiting.size === 0 || partition === undefined) return;
    const stalled = [...this.waiting].flatMap(([id, wait]) => {
      const app = partition.applications.get(id);
      const isStalled = app?.held !== undefined && app.asks.size > 0 && !wait.isInBackoff();
      return isStalled ? [{ id, wait, running: app.allocations.size }] : [];
    });
    // The running members of the stalled gangs free no machine, since they wait for their peers.
    if (stalled.reduce((sum, { running }) => sum + running, 0) < partition.allocationCount) return;
    for (const { id, wait } of stalled) {
      this.waiting.delete(id);
      wait.end();
    }
  }
}
