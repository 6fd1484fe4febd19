import { constraintsHost } from "../../constraints/index.js";
import type { Millis } from "../../core/base/time.js";
import type { SchedulerConfig } from "../../core/model/config.js";
import type { SchedulerState } from "../../core/model/state.js";
import { Scheduler } from "../../host/scheduler.js";
import type { Action } from "./action.js";
import type { Change } from "./apply-change.js";
import { ClusterBook, type MappingSettings } from "./cluster-book.js";
import { constraintBook } from "./constraint-book.js";
import { toActions } from "./to-actions.js";
import { nextReconcileAt, toRequests } from "./to-requests.js";

/**
 * Stands between a cluster and the core: what changes there goes in, what is to be done comes out.
 */
export class Shim {
  readonly book: ClusterBook;
  /** What the cluster says of who may stand where. */
  readonly host;
  private readonly scheduler: Scheduler;
  /** What the scheduler has said in the present reaction. */
  private actions: Action[] = [];
  private now: Millis = 0;

  constructor(settings: MappingSettings, config: SchedulerConfig) {
    const { startGate } = settings;
    const choices = {
      startGate,
      realAsksWaitForPlaceholders: true,
      // Whoever is evicted comes back: nobody shall take a guarantee from others for that.
      keepsGuarantees: true,
      sparesGangs: true,
    } as const;
    this.book = new ClusterBook(settings);
    this.host = constraintsHost(constraintBook(this.book));
    this.scheduler = new Scheduler(
      { config, profile: "modern", choices },
      { clock: { now: () => this.now }, callbacks: this.host },
    );
    this.scheduler.on("response", ({ effects }) => {
      this.actions.push(...toActions(this.book, effects));
    });
  }

  /** The core's state as it stands. */
  get state(): SchedulerState {
    return this.scheduler.state;
  }

  /** When `react` has something to do though nothing changes; null: never. */
  get wakeAt(): Millis | null {
    const instants = [this.scheduler.wakeAt, nextReconcileAt(this.book)].filter(
      (at) => at !== null,
    );
    return instants.length === 0 ? null : Math.min(...instants);
  }

  /** Takes changes, or lets time pass, and says all that is to be done now. */
  react(changes: readonly Change[], now: Millis): readonly Action[] {
    this.now = now;
    this.actions = [];
    let requests = toRequests(this.book, changes, now);
    do {
      this.scheduler.submit(requests);
      requests = toRequests(this.book, [], now);
    } while (requests.length > 0);
    return this.actions;
  }
}
