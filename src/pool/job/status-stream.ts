import type { JobChange } from "./job-handle.js";
import type { Reason } from "./public-error.js";

/** A status change, linked to the next one. `next` resolves to null when the pool is closed. */
export interface StatusLink {
  readonly change: JobChange;
  /** As in a `Reason`. It is kept beside the change, which the job's handle shows. */
  readonly publicWhy: string | undefined;
  readonly next: Promise<StatusLink | null>;
}

/** The status changes of a job as a linked list, which each reader follows at its own pace. */
export class StatusStream {
  latest: StatusLink;
  private resolveNext: (next: StatusLink | null) => void = () => undefined;

  constructor(first: JobChange & Reason) {
    this.latest = this.link(first);
  }

  /** Appends a change; null ends the stream. */
  push(change: (JobChange & Reason) | null): void {
    const { resolveNext } = this;
    const next = change && this.link(change);
    this.latest = next ?? this.latest;
    resolveNext(next);
  }

  private link({ publicWhy, ...change }: JobChange & Reason): StatusLink {
    const { promise: next, resolve } = Promise.withResolvers<StatusLink | null>();
    this.resolveNext = resolve;
    return { change, publicWhy, next };
  }
}
