import type { Partition } from "../../core/model/partition/partition.js";

/**
 * The gangs that wait for machines they have not failed on. Such a gang keeps its capacity
 * meanwhile, so two of them can each hold what the other needs, and an idle pool would stand still.
 */
export class AvoidingGangs {
  /** By job id, the function that ends its wait. */
  private readonly waiting = new Map<string, () => void>();

  add(id: string, endWait: () => void): void {
    this.waiting.set(id, endWait);
  }

  delete(id: string): void {
    this.waiting.delete(id);
  }

  /** Ends the waits once no other job runs, because nothing would then free a machine. */
  breakDeadlock(partition: Partition | undefined): void {
    if (this.waiting.size === 0 || partition === undefined) return;
    const stalled = [...this.waiting].flatMap(([id, endWait]) => {
      const app = partition.applications.get(id);
      const isStalled = app?.held !== undefined && app.asks.size > 0;
      return isStalled ? [{ id, endWait, running: app.allocations.size }] : [];
    });
    if (stalled.reduce((sum, { running }) => sum + running, 0) < partition.allocationCount) return;
    for (const { id, endWait } of stalled) {
      this.waiting.delete(id);
      endWait();
    }
  }
}
