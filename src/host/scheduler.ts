import mitt, { type Emitter } from "mitt";
import { advance } from "../core/advance.js";
import type { Millis } from "../core/base/time.js";
import type { SchedulerEvent } from "../core/contract/event.js";
import type { HostCallbacks } from "../core/contract/host.js";
import type { Request } from "../core/contract/input.js";
import type { Effect, Ignored, UpdateResponse } from "../core/contract/response.js";
import { createState, type StartOptions } from "../core/create-state.js";
import type { SchedulerState } from "../core/model/state.js";
import { nextWake } from "../query/next-wake.js";
import { type Clock, systemClock } from "./clock.js";
import { Journal } from "./journal.js";
import type { Notes, Store } from "./store.js";

/** What a scheduler tells its listeners: each message under its kind, and three more. */
export type SchedulerEvents = {
  [Kind in Effect["kind"]]: Extract<Effect, { kind: Kind }>;
} & {
  /** Any message to the shim, in the order in which it happened. */
  effect: Effect;
  /** A request that changed nothing, and why. */
  ignored: Ignored;
  /** One thing that happened, in order. It is only taken down while somebody listens. */
  event: SchedulerEvent;
  /** The whole response of one call of `advance`, once its messages and events have been told. */
  response: UpdateResponse;
};

/** What surrounds a scheduler. */
export interface SchedulerOptions {
  /** Default: the clock of this machine. */
  readonly clock?: Clock;
  /** What only the host can answer: pure functions, the same for every call. */
  readonly callbacks?: HostCallbacks;
  /** Where it keeps what must outlive the process. Absent: nowhere. */
  readonly store?: Store;
  /** How many calls there are between two snapshots in the store. Default 10,000. */
  readonly snapshotEvery?: number;
  /** Hears what a listener throws. Default: the call throws it, when all is told. */
  readonly complain?: (fault: unknown) => void;
}

/**
 * Holds the state for a host: takes requests, advances until nothing is left to do, tells
 * listeners, and wakes up by itself when a timer is due. Every message is told once, in order,
 * whatever listeners throw; with a store also after a crash, then perhaps twice.
 */
export class Scheduler {
  /** What was noted in the store before this start. */
  readonly notes: ReadonlyMap<string, string>;
  private readonly events: Emitter<SchedulerEvents> = mitt<SchedulerEvents>();
  private readonly clock: Clock;
  private readonly callbacks: HostCallbacks;
  private readonly journal: Journal | undefined;
  private current: SchedulerState;
  private dueAt: Millis | null;
  /** Said before a crash, and perhaps told to nobody. */
  private readonly untold: UpdateResponse[];
  private requests: Request[] = [];
  private noted = new Map<string, string | null>();
  private isBusy = false;
  private isStopped = false;
  private callOff: (() => void) | undefined;
  private readonly faults: unknown[] = [];
  private readonly complain: (fault: unknown) => void;

  /**
   * @param start  what to start from, or a state to go on from. Where the store holds a state, that
   * one counts instead: another configuration is a `configure` request
   */
  constructor(start: StartOptions | SchedulerState, options: SchedulerOptions = {}) {
    const { clock = systemClock, callbacks = {}, store, snapshotEvery = 10_000 } = options;
    this.clock = clock;
    this.complain = options.complain ?? ((fault) => this.faults.push(fault));
    this.callbacks = callbacks;
    this.journal = store && new Journal(store, snapshotEvery);
    try {
      const initial = "partitions" in start ? start : createState(start);
      const settings = "partitions" in start ? {} : start;
      const recovered = this.journal?.recover(initial, settings, callbacks);
      this.current = recovered?.state ?? initial;
      this.untold = [...(recovered?.undelivered ?? [])];
      this.notes = recovered?.notes ?? new Map();
    } catch (error) {
      store?.close();
      throw error;
    }
    this.dueAt = nextWake(this.current);
  }

  /** The state as it stands. Frozen; keep it, compare it, ask it questions. */
  get state(): SchedulerState {
    return this.current;
  }

  /** When the next timer is due; null while none runs. */
  get wakeAt(): Millis | null {
    return this.dueAt;
  }

  /** Listens to one kind of event; the function given back ends it. */
  on<Kind extends keyof SchedulerEvents>(
    kind: Kind,
    listener: (event: SchedulerEvents[Kind]) => void,
  ): () => void {
    const heard = (event: SchedulerEvents[Kind]): void => {
      try {
        listener(event);
      } catch (fault) {
        this.complain(fault);
      }
    };
    this.events.on(kind, heard);
    return () => this.events.off(kind, heard);
  }

  /**
   * Applies requests and schedules until nothing is left to do. A listener may submit, too: that is
   * done after what is being told.
   *
   * @param notes  kept in the store together with the requests
   */
  submit(requests: readonly Request[], notes?: Notes): void {
    if (this.isStopped) throw new Error("this scheduler was stopped");
    for (const request of requests) this.requests.push(request);
    for (const [key, text] of notes ?? []) this.noted.set(key, text);
    if (this.isBusy) return;
    this.isBusy = true;
    try {
      this.work();
    } finally {
      this.isBusy = false;
      if (this.isStopped) this.close();
      else this.rest();
    }
    this.throwFaults();
  }

  /**
   * Lets time pass: tells what nobody has heard of since a crash, fires what is due and schedules.
   * With a clock that wakes, only the start has to call it.
   */
  tick(): void {
    this.submit([]);
  }

  /**
   * Ends it in order: nothing is left running, and its store is closed. Where a listener does that,
   * the next start tells once more what is being told, as some of it may have come to nothing.
   */
  stop(): void {
    if (this.isStopped) return;
    this.isStopped = true;
    if (!this.isBusy) this.close();
  }

  private work(): void {
    for (const response of this.untold.splice(0)) this.tell(response);
    for (let more = true; more && !this.isStopped; ) {
      const { more: isUnfinished } = this.step();
      more = isUnfinished || this.requests.length > 0 || this.noted.size > 0;
    }
    if (!this.isStopped) this.orStop(() => this.journal?.markDelivered(this.current));
  }

  /** One call of `advance`, told when it is kept. */
  private step(): UpdateResponse {
    const { requests, noted } = this;
    this.requests = [];
    this.noted = new Map();
    // The clock of a machine may be set back, that of the core may not.
    const at = Math.max(this.clock.now(), this.current.now);
    const input = { requests, events: (this.events.all.get("event") ?? []).length > 0 };
    const { state, response, events } = advance(this.current, input, at, this.callbacks);
    // What cannot be kept has not happened. Whoever starts anew finds all that went before.
    this.orStop(() => this.journal?.append({ at, requests, effects: response.effects }, noted));
    this.current = state;
    this.dueAt = response.wakeAt;
    this.tell(response, events);
    return response;
  }

  /** Does something with the store. Where that fails nothing goes on. */
  private orStop(act: () => void): void {
    try {
      act();
    } catch (fault) {
      this.isStopped = true;
      throw fault;
    }
  }

  private tell(response: UpdateResponse, events: readonly SchedulerEvent[] = []): void {
    for (const effect of response.effects) {
      this.events.emit(effect.kind, effect);
      this.events.emit("effect", effect);
    }
    for (const ignored of response.ignored) this.events.emit("ignored", ignored);
    for (const event of events) this.events.emit("event", event);
    this.events.emit("response", response);
  }

  /** Sleeps until the next timer is due. */
  private rest(): void {
    this.callOff?.();
    this.callOff = undefined;
    if (this.dueAt === null) return;
    const ms = Math.max(0, this.dueAt - this.clock.now());
    this.callOff = this.clock.after?.(ms, () => this.tick());
  }

  private close(): void {
    this.callOff?.();
    this.journal?.close(this.current);
    this.events.all.clear();
  }

  /** Passes on what listeners have thrown, once nobody is being told anything. */
  private throwFaults(): void {
    const faults = this.faults.splice(0);
    if (faults.length === 0) return;
    if (faults.length === 1) throw faults[0];
    throw new AggregateError(faults, "several listeners threw");
  }
}
