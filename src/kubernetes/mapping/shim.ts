import { advance } from "../../core/advance.js";
import type { Millis } from "../../core/base/time.js";
import type { Request } from "../../core/contract/input.js";
import { createState } from "../../core/create-state.js";
import type { SchedulerConfig } from "../../core/model/config.js";
import type { SchedulerState } from "../../core/model/state.js";
import type { Action } from "./action.js";
import type { Change } from "./apply-change.js";
import { ClusterBook, type MappingSettings } from "./cluster-book.js";
import { clusterHost } from "./cluster-host.js";
import { toActions } from "./to-actions.js";
import { nextReconcileAt, toRequests } from "./to-requests.js";

/** Bounds on one call of the core, so that the caller can renew its lease in between. */
const [requestsPerCall, stepsPerCall] = [2000, 200];

/** Connects a cluster to the core, without any I/O: changes go in, actions come out. */
export class Shim {
  readonly book: ClusterBook;
  /** The callbacks that the core is run with; pass them to queries about `state`. */
  readonly host: ReturnType<typeof clusterHost>;
  private current: SchedulerState;
  private coreWakeAt: Millis | null = null;
  private changes: Change[] = [];
  /** Requests that the core has yet to receive. It schedules nothing until it has them all. */
  private backlog: Request[] = [];
  private isInterrupted = false;

  constructor(settings: MappingSettings, config: SchedulerConfig) {
    this.book = new ClusterBook(settings);
    this.host = clusterHost(this.book);
    this.current = createState({
      config,
      profile: "batch",
      choices: { startGate: settings.startGate },
    });
    [this.book.partition] = this.current.partitions;
  }

  /** The current state of the core. */
  get state(): SchedulerState {
    return this.current;
  }

  /** Whether `react` was interrupted, so that the core lags behind the book. */
  get isBusy(): boolean {
    return this.isInterrupted;
  }

  /** When `react` must be called even if nothing changes; null: never. */
  get wakeAt(): Millis | null {
    if (this.isInterrupted) return this.current.now;
    const times = [this.coreWakeAt, nextReconcileAt(this.book)].filter((at) => at !== null);
    return times.length === 0 ? null : Math.min(...times);
  }

  /**
   * Applies changes, lets time pass, and returns what must be done in the cluster.
   *
   * @param shouldYield  polled between calls of the core; if true, the rest is due at `wakeAt`
   */
  react(
    changes: readonly Change[],
    now: Millis,
    shouldYield = (): boolean => false,
  ): readonly Action[] {
    // The system clock may be set back, but the core's may not.
    const at = Math.max(now, this.current.now);
    const actions: (readonly Action[])[] = [];
    this.changes = this.changes.concat(changes);
    if (!this.isInterrupted) this.reconcile(this.changes.splice(0), at);
    do {
      const requests = this.backlog.splice(0, requestsPerCall);
      const isLoading = this.backlog.length > 0;
      const { state, response } = advance(
        this.current,
        { requests, maxSteps: isLoading ? 0 : stepsPerCall },
        at,
        this.host,
      );
      this.current = state;
      this.coreWakeAt = response.wakeAt;
      [this.book.partition] = state.partitions;
      actions.push(toActions(this.book, response.effects));
      // Changes that arrived during an interruption wait until the core has caught up.
      this.isInterrupted =
        isLoading ||
        response.more ||
        this.reconcile([], at) ||
        (this.changes.length > 0 && this.reconcile(this.changes.splice(0), at));
    } while (this.isInterrupted && !shouldYield());
    return actions.flat();
  }

  /** Refills the backlog, and returns whether the core must be called again. */
  private reconcile(changes: readonly Change[], now: Millis): boolean {
    const { book } = this;
    this.backlog = [...toRequests(book, changes, now)];
    return this.backlog.length + changes.length + book.actions.length > 0;
  }
}
