import type { UpdateResponse } from "../core/contract/response.js";
import type { Scheduler } from "../host/scheduler.js";
import type { Outbox } from "./store/outbox.js";

/** What `Changes` needs from its pool. */
export interface ChangeListener {
  readonly isClosed: () => boolean;
  /** Called in a batch of the outbox, once the scheduler's state includes a change. */
  readonly onApplied: () => void;
}

/** Applies changes of machines and queues in turn, each in a scheduler call of its own. */
export class Changes {
  /** Resolves when all changes so far have been applied or refused. */
  last: Promise<void> = Promise.resolve();

  constructor(
    private readonly scheduler: Scheduler,
    private readonly outbox: Outbox,
    private readonly listener: ChangeListener,
  ) {}

  /**
   * Applies a change after all earlier ones. Resolves once it is persisted, and rejects if the
   * scheduler rejects a part of it.
   *
   * @param fill  adds the change's requests to the outbox
   */
  add(fill: () => void): Promise<void> {
    const applied = this.last.then(async () => {
      // Until a response has been handled, the controllers do not know all its allocations. The
      // removal of a machine would then miss the members that were just placed on it.
      await this.outbox.settled();
      await this.outbox.alone(() => {
        if (this.listener.isClosed()) throw new Error("this pool was closed");
        return this.apply(fill);
      });
    });
    this.last = applied.catch(() => undefined);
    return applied;
  }

  /**
   * Submits a change at once. Returns a promise only if the store is asynchronous.
   *
   * @param onRejectedQueues  receives the reason why queues were rejected, which then does not fail
   *   the change
   */
  apply(fill: () => void, onRejectedQueues?: (reason: string) => void): Promise<void> | undefined {
    const { outbox, listener } = this;
    const rejections: string[] = [];
    const report = onRejectedQueues ?? ((reason) => rejections.push(reason));
    const unsubscribe = this.scheduler.on("response", (response) => {
      // A redelivered response answers an earlier change.
      if (!this.scheduler.hasCommitted) return;
      for (const { reason } of response.rejectedConfigs) report(reason);
      rejections.push(...machineRejectionsIn(response));
    });
    const conclude = (): undefined => {
      unsubscribe();
      if (rejections.length > 0) throw new Error(rejections.join("; "));
      outbox.whenFlushed(() => outbox.batch(listener.onApplied));
    };
    outbox.batch(fill);
    return this.scheduler.pendingWrite?.then(conclude) ?? conclude();
  }
}

function machineRejectionsIn({ rejectedNodes, ignored }: UpdateResponse): string[] {
  const reasons = rejectedNodes.map(({ reason }) => reason);
  for (const { request, code, reason = code } of ignored) {
    if (code === "INVALID_WINDOW") reasons.push(reason);
    if (code !== "UNKNOWN_NODE" || request.kind !== "node") continue;
    reasons.push(`there is no machine ${JSON.stringify(request.nodeID)}`);
  }
  return reasons;
}
