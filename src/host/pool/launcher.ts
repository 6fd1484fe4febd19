import type { Millis } from "../../core/base/time.js";
import { renderDuration } from "../../query/render-amount.js";
import type { CrashGuard } from "./crash-guard.js";
import { notRunning, type Workplace } from "./executor.js";
import { indexOf } from "./job-requests.js";
import { type Attempt, type Member, memberFor } from "./member.js";
import { NonRetryableError, renderError } from "./member-errors.js";
import type { Timers } from "./timers.js";

/** Receives the events of launched attempts. */
export interface AttemptListener {
  /** Called once. `failure` is null if the member succeeded. */
  onExit(attempt: Attempt, failure: string | null): void;
  /** The member has exceeded the job's run-time limit. */
  onOverrun(attempt: Attempt, limitMs: Millis): void;
  /** The member has ignored its signal for the grace period; `onExit` follows. */
  onAbandoned(message: string): void;
}

/** An attempt that has not exited. */
interface Launch {
  readonly attempt: Attempt;
  readonly listener: AttemptListener;
  /** Cancels the timer of the run-time limit or, after the abort, of the grace period. */
  cancelTimer?: () => void;
  guard?: "held" | "admitted";
}

/** Members that end at once would otherwise keep the event loop in microtasks indefinitely. */
const maxCallsPerTurn = 200;
/** Time for `attach` to report that a member past its limit ended while the host was down. */
const attachMs = 10_000;
const notStarted = "stopped before it was started";

/** Calls the executor, and times the run-time limit and the grace period of each attempt. */
export class Launcher<Data> {
  private readonly launches = new Map<Attempt, Launch>();
  private turn: Promise<void> | undefined;
  /** Starts exhausted: `start` may use the pool, so it has to wait until `openPool` returns. */
  private callsThisTurn = maxCallsPerTurn;
  private onIdle: (() => void) | undefined;

  constructor(
    private readonly executor: Workplace<Data>,
    private readonly timers: Timers,
    private readonly crashGuard: CrashGuard,
    readonly gracePeriodMs: Millis,
  ) {}

  /** Counts a scheduler call towards the next yield to the event loop. */
  countCall(): void {
    this.callsThisTurn += 1;
    void this.endOfTurn();
  }

  /** Starts a member, or attaches to a recovered one. */
  launch(attempt: Attempt, listener: AttemptListener): void {
    const launch = { attempt, listener };
    this.launches.set(attempt, launch);
    this.run(launch).then(
      (failure) => this.finish(launch, failure),
      (error) => {
        attempt.isRetryable = !(error instanceof NonRetryableError);
        this.finish(launch, renderError(error));
      },
    );
  }

  /** Aborts a member's signal, and abandons the member if it outlasts the grace period. */
  abort(attempt: Attempt): void {
    attempt.abort();
    const launch = this.launches.get(attempt);
    if (launch === undefined) return;
    if (launch.guard === "held") return queueMicrotask(() => this.finish(launch, notStarted));
    this.setTimer(launch, this.gracePeriodMs, () => {
      const member = `member ${indexOf(attempt.key)} on ${JSON.stringify(attempt.machine)}`;
      const period = renderDuration(this.gracePeriodMs);
      const message = `${member} did not stop within ${period} and may still be running`;
      launch.listener.onAbandoned(message);
      this.finish(launch, message);
    });
  }

  /** Resolves when no member is running, or on `close`. Supports one caller. */
  idle(): Promise<void> {
    return new Promise((resolve) => {
      this.onIdle = resolve;
      if (this.launches.size === 0) resolve();
    });
  }

  /** Stops tracking all members. Those that are running continue. */
  close(): void {
    this.launches.clear();
    this.onIdle?.();
  }

  private async run(launch: Launch): Promise<string | null> {
    const { attempt } = launch;
    const member = memberFor<Data>(attempt);
    if (this.callsThisTurn >= maxCallsPerTurn) await this.endOfTurn();
    if (attempt.recoveredAgeMs !== undefined) {
      if ((await this.attach(launch, member, attempt.recoveredAgeMs)) !== notRunning) return null;
      if (!this.isWanted(attempt)) return notStarted;
      launch.cancelTimer?.();
      launch.guard = "held";
      await this.crashGuard.enter(attempt.spec.id);
      launch.guard = "admitted";
    }
    if (!this.isWanted(attempt)) return notStarted;
    this.enforceLimit(launch);
    await this.executor.start(member);
    return null;
  }

  private attach(launch: Launch, member: Member<Data>, ageMs: Millis): unknown {
    const { attempt } = launch;
    if (!this.executor.attach || attempt.isLost || !this.launches.has(attempt)) return notRunning;
    if (attempt.stopReason === undefined) this.enforceLimit(launch, ageMs);
    return this.executor.attach(member);
  }

  private isWanted(attempt: Attempt): boolean {
    return attempt.stopReason === undefined && this.launches.has(attempt);
  }

  private enforceLimit(launch: Launch, ageMs?: Millis): void {
    const limitMs = launch.attempt.spec.runTimeLimitMs;
    if (limitMs === undefined) return;
    const delayMs = ageMs === undefined ? limitMs : Math.max(limitMs - ageMs, attachMs);
    this.setTimer(launch, delayMs, () => launch.listener.onOverrun(launch.attempt, limitMs));
  }

  private setTimer(launch: Launch, delayMs: Millis, callback: () => void): void {
    launch.cancelTimer?.();
    launch.cancelTimer = this.timers.after(delayMs, callback);
  }

  private finish({ attempt, listener, cancelTimer, guard }: Launch, failure: string | null): void {
    if (!this.launches.delete(attempt)) return;
    cancelTimer?.();
    if (guard !== undefined) this.crashGuard.leave(attempt.spec.id);
    listener.onExit(attempt, failure);
    if (this.launches.size === 0) this.onIdle?.();
  }

  private endOfTurn(): Promise<void> {
    this.turn ??= this.timers.nextTurn().then(() => {
      this.turn = undefined;
      this.callsThisTurn = 0;
    });
    return this.turn;
  }
}
