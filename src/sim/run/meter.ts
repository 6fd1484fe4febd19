import type { Millis } from "../../core/base/time.js";
import type { Quantity } from "../../core/model/resources/resources.js";
import type { RunRecord, Usage } from "./run-record.js";

const nothing: Usage = Object.freeze({ capacity: 0, worked: 0, reserved: 0 });

/** The cumulative usage at a timestamp. */
interface Reading {
  readonly at: Millis;
  readonly sum: Usage;
}

/** Integrates a cluster's capacity and usage over time. */
export class Meter {
  private firstSubmission: Reading | undefined;
  private lastSubmission: Reading | undefined;
  private lastEnd: Reading | undefined;
  private readAt: Millis = 0;
  private capacity = 0;
  /** The amount that is allocated now. `working` is the part of it whose pods run. */
  private allocated = 0;
  private working = 0;
  private sum = nothing;

  /** Adds capacity; a negative amount removes it. */
  addCapacity(amount: Quantity, now: Millis): void {
    this.read(now);
    this.capacity += amount;
  }

  /** Adds allocated resources; a negative amount releases them. */
  hold(amount: Quantity, now: Millis): void {
    this.read(now);
    this.allocated += amount;
  }

  /** Adds resources of running pods; a negative amount ends them. */
  work(amount: Quantity, now: Millis): void {
    this.read(now);
    this.working += amount;
  }

  /** Records the first submission of a job. */
  noteSubmission(now: Millis): void {
    this.lastSubmission = { at: now, sum: this.read(now) };
    this.firstSubmission ??= this.lastSubmission;
  }

  /** Records that the last member of a job has ended. */
  noteEnd(now: Millis): void {
    this.lastEnd = { at: now, sum: this.read(now) };
  }

  /** The usage from the first submission to the last end, and to the last submission. */
  summary(): Pick<RunRecord, "makespan" | "usage" | "usageWhileSubmitting"> {
    const { firstSubmission: from, lastSubmission: until } = this;
    const end = this.lastEnd ?? until;
    return {
      makespan: (end?.at ?? 0) - (from?.at ?? 0),
      usage: between(from, end),
      usageWhileSubmitting: from?.at === until?.at ? null : between(from, until),
    };
  }

  /** Adds the time since the last reading to the sums, and returns them. */
  private read(now: Millis): Usage {
    const ms = now - this.readAt;
    if (ms === 0) return this.sum;
    const { capacity, worked, reserved } = this.sum;
    this.readAt = now;
    this.sum = {
      capacity: capacity + ms * this.capacity,
      worked: worked + ms * this.working,
      reserved: reserved + ms * (this.allocated - this.working),
    };
    return this.sum;
  }
}

function between(from: Reading | undefined, to: Reading | undefined): Usage {
  const [before, after] = [from?.sum ?? nothing, to?.sum ?? nothing];
  return {
    capacity: after.capacity - before.capacity,
    worked: after.worked - before.worked,
    reserved: after.reserved - before.reserved,
  };
}
