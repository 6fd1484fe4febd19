import { findPartition } from "../core/model/partition/partition.js";
import type { Scheduler } from "../host/scheduler.js";
import { countedPods, disagreements } from "./disagreements.js";
import type { Pod, Pods } from "./fake-pods.js";

/**
 * A complete shim for tests: starts and stops pods and confirms releases. A new instance resumes
 * from the scheduler's state.
 */
export class FakeShim {
  constructor(
    private readonly scheduler: Scheduler,
    private readonly pods: Pods,
  ) {
    scheduler.on("newAllocation", (placed) => {
      // Effects may be redelivered after a crash.
      if (!pods.started.has(placed.arrival)) pods.start(placed);
    });
    scheduler.on("releasedAllocations", ({ releases }) => {
      for (const release of releases) pods.stop(release);
    });
    pods.onGone((pod) => this.confirm(pod));
    scheduler.tick();
    this.reconcile();
  }

  /** The differences between the scheduler and the pods, once no notifications are in flight. */
  disagreements(): readonly string[] {
    return disagreements(this.scheduler.state, this.pods);
  }

  private reconcile(): void {
    const { pods } = this;
    const counted = countedPods(this.scheduler.state);
    for (const pod of pods.started.values()) if (!counted.has(pod.arrival)) pods.stop(pod);
    for (const pod of counted.values()) {
      const hasEnded = pods.started.get(pod.arrival)?.hasEnded;
      if (hasEnded === undefined && pod.released === null) pods.start(pod);
      else if (hasEnded !== false) this.confirm(pod);
      else if (pod.released !== null) pods.stop(pod);
    }
  }

  /** Ignores stale notifications: the key may belong to another pod by now. */
  private confirm({ partitionName, applicationID, allocationKey, arrival }: Pod): void {
    const app = findPartition(this.scheduler.state, partitionName)?.applications.get(applicationID);
    const member = app?.allocations.get(allocationKey) ?? app?.asks.get(allocationKey);
    if (member !== undefined && member.shape.arrival !== arrival) return;
    const terminationType = app?.allocations.get(allocationKey)?.released ?? "STOPPED_BY_RM";
    const named = { partitionName, applicationID, allocationKey, terminationType };
    this.scheduler.submit([{ kind: "releaseAllocation", ...named }]);
  }
}
