import { EventEmitter } from "node:events";
import type { HostCallbacks } from "../../core/contract/host.js";
import type { SchedulerState } from "../../core/model/state.js";
import type { OutcomeListener, SchedulerEvents } from "../../host/scheduler-events.js";
import { isStandInKey } from "../cache/entries.js";
import type { CoreCall, Shim } from "../reconcile/shim.js";

/**
 * Presents the shims of successive terms as one `Scheduler`, as far as `ganger/watch` needs it: the
 * present state, and the effects and events of each call.
 */
export class CallFeed {
  readonly outcomeListeners: OutcomeListener[] = [];
  private readonly emitter = new EventEmitter();

  constructor(private readonly currentShim: () => Shim) {}

  get state(): SchedulerState {
    return this.currentShim().state;
  }

  get callbacks(): HostCallbacks {
    return this.currentShim().host;
  }

  on<Kind extends keyof SchedulerEvents>(
    kind: Kind,
    listener: (event: SchedulerEvents[Kind]) => void,
  ): () => void {
    this.emitter.on(kind, listener);
    return () => void this.emitter.off(kind, listener);
  }

  /** Passes on one call of the core. The events of stand-ins would be counted as those of pods. */
  publish({ response, events }: CoreCall): void {
    for (const effect of response.effects) this.emitter.emit(effect.kind, effect);
    for (const event of events)
      if (!isStandInKey(event.referenceID) && !isStandInKey(event.objectID))
        this.emitter.emit("event", event);
    this.emitter.emit("response", response);
  }
}
