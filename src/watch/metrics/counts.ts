import type { SchedulerEvent } from "../../core/contract/event.js";
import type { Scheduler } from "../../host/scheduler.js";
import { recordPreemptions } from "../preemptions.js";
import { GuaranteeWaits } from "./guarantee-waits.js";
import { Histogram } from "./histogram.js";
import { Tally } from "./tally.js";

/** Counters derived from a scheduler's effects and events. */
export class Counts {
  /** By `state`. */
  readonly attempts = tallyBy("state", "allocated", "released", "error");
  /** By `result`. */
  readonly submissions = tallyBy("result", "new", "accepted", "rejected");
  /** By `state`. */
  readonly ended = tallyBy("state", "completed", "failed");
  /** By `queue` and `state`. */
  readonly endedInQueue = new Tally();
  /** By `state`. */
  readonly nodes = tallyBy("state", "failed", "decommissioned");
  /** Preempted allocations, by their `queue` and the `rule`. */
  readonly preemptions = new Tally();
  readonly guaranteeWaits = new GuaranteeWaits();
  /** In seconds. */
  readonly cycles = new Histogram([1e-4, 1e-3, 1e-2, 1e-1, 1, 10, 100, 1000]);
  /** The outcome of the application that is about to leave its queue. */
  private outcome: "completed" | "failed" | undefined;

  constructor(scheduler: Pick<Scheduler, "on" | "state">) {
    scheduler.on("releasedAllocations", ({ releases }) => {
      for (const { queueName: queue, rule, victimCount } of recordPreemptions(
        scheduler.state,
        releases,
      ))
        this.preemptions.add({ queue, rule }, victimCount);
    });
    scheduler.on("response", () =>
      this.guaranteeWaits.update(scheduler.state, scheduler.state.now),
    );
    scheduler.on("event", (event) => this.hear(event));
    scheduler.on("rejectedAllocation", () => this.attempts.add({ state: "error" }));
    scheduler.on("rejectedNode", () => this.nodes.add({ state: "failed" }));
  }

  private hear({ detail, change, objectID }: SchedulerEvent): void {
    switch (detail) {
      case "APP_ALLOC":
        this.attempts.add({ state: "allocated" });
        break;
      case "ALLOC_CANCEL":
      case "ALLOC_PREEMPT":
      case "ALLOC_TIMEOUT":
      case "ALLOC_REPLACED":
      case "ALLOC_NODEREMOVED":
        this.attempts.add({ state: "released" });
        break;
      case "APP_NEW":
        this.submissions.add({ result: "new" });
        break;
      case "APP_ACCEPTED":
        this.submissions.add({ result: "accepted" });
        break;
      case "APP_REJECT":
        this.submissions.add({ result: "rejected" });
        break;
      case "APP_COMPLETED":
        this.outcome = "completed";
        break;
      case "APP_FAILED":
        this.outcome = "failed";
        break;
      case "QUEUE_APP":
        if (change === "remove") this.countEnd(objectID);
        break;
      case "NODE_DECOMISSION":
        this.nodes.add({ state: "decommissioned" });
        break;
    }
  }

  /** An application removed while running counts as neither completed nor failed. */
  private countEnd(queue: string): void {
    const { outcome: state } = this;
    this.outcome = undefined;
    if (state === undefined) return;
    this.ended.add({ state });
    this.endedInQueue.add({ queue, state });
  }
}

function tallyBy(label: string, ...values: readonly string[]): Tally {
  const tally = new Tally();
  for (const value of values) tally.add({ [label]: value }, 0);
  return tally;
}
