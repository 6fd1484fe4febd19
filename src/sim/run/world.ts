import type { Millis } from "../../core/base/time.js";
import type { Request } from "../../core/contract/input.js";
import { Random, type Span } from "../random.js";
import type { SimulationSettings } from "../settings.js";
import { EventQueue } from "./event-queue.js";

/** The delay until a lost confirmation is sent again. */
const resendMs = 60_000;

/** Shared by all parts of the shim: virtual time, events, randomness and outgoing requests. */
export class World {
  now: Millis = 0;
  readonly random: Random;
  private readonly events = new EventQueue<() => void>();
  private requests: Request[] = [];
  private readonly deferred: (() => void)[] = [];

  constructor(readonly settings: SimulationSettings) {
    this.random = new Random(settings.seed);
  }

  /** The time of the next event; null if there is none. */
  get nextAt(): Millis | null {
    return this.events.nextAt;
  }

  /** Schedules an event. Events of one timestamp run in the order they were scheduled. */
  schedule(at: Millis, event: () => void): void {
    this.events.push(at, event);
  }

  scheduleWithin(span: Span, event: () => void): void {
    this.events.push(this.now + this.random.within(span), event);
  }

  /** Schedules the confirmation of a release, which may be lost and sent again. */
  scheduleConfirmation(event: () => void): void {
    const { lostConfirmations, confirmDelay } = this.settings;
    const late = this.happens(lostConfirmations) ? resendMs : 0;
    this.schedule(this.now + late + this.random.within(confirmDelay), event);
  }

  /** Draws how long after its start a member fails; Infinity if it does not. */
  drawFailure(runsForMs: Millis): Millis {
    const fails = runsForMs > 0 && this.happens(this.settings.memberFailures);
    return fails ? this.random.within({ min: 0, max: runsForMs - 1 }) : Infinity;
  }

  runDue(): void {
    while (this.events.nextAt === this.now) this.events.pop()();
  }

  send(request: Request): void {
    this.requests.push(request);
  }

  /** Runs an event whose requests go into the call after the next, at the same time. */
  defer(event: () => void): void {
    this.deferred.push(event);
  }

  takeRequests(): readonly Request[] {
    const { requests } = this;
    this.requests = [];
    while (this.deferred.length > 0) this.deferred.shift()?.();
    return requests;
  }

  private happens(probability: number): boolean {
    // Probability 0 draws no number, so that unused features do not shift the random stream.
    return probability > 0 && this.random.part() < probability;
  }
}
