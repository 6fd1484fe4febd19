import type { Millis } from "../core/base/time.js";
import type { HostCallbacks } from "../core/contract/host.js";
import { findPartition } from "../core/model/partition/partition.js";
import type { SchedulerState } from "../core/model/state.js";
import type { Question } from "../query/explain.js";
import { notReached, type StartForecast, type Starts } from "../query/forecast/start-forecast.js";
import { listWaiting } from "../query/forecast/targets.js";
import { Forecast } from "../query/forecast.js";
import { daemonClock, systemClock } from "./clock.js";

/** The live host whose jobs are forecast. */
export interface ForecastSource {
  readonly state: () => SchedulerState;
  readonly now: () => Millis;
  /** The callbacks for one forecast. */
  readonly callbacks: () => HostCallbacks;
  /** Receives what a callback throws. The forecast then ends with the starts that it has found. */
  readonly onError?: (error: unknown) => void;
}

/** The share of the thread that forecasts may take, and how much of it may be saved up. */
const [timeShare, burstMs] = [0.03, 500];
/** The first slice runs within the question, so that a short backlog gets its answer at once. */
const [firstSliceMs, sliceMs] = [100, 20];
/** A forecast that has computed for this long leaves out the rest of the backlog. */
const maxWorkMs = 10_000;
/** A forecast is renewed after the first time, and no longer shown after the second. */
const [keepMs, expiryMs] = [10_000, 15 * 60_000];
/** Short calls of the core, so that a slice can end in time. */
const budget = { maxSteps: 2, maxAttempts: 4, maxRequests: 200 };

const background = daemonClock(() => false);

/**
 * Keeps the start forecast of a live host. It computes only when asked, on a copy of the state, and
 * in slices between which the host goes on. Meanwhile it answers from the previous forecast.
 */
export class Forecaster {
  private kept: Starts | undefined;
  private running: { readonly forecast: Forecast; workMs: number } | undefined;
  /** By `performance.now`: when the time that was spent has been paid for. */
  private resumeAt = Number.NEGATIVE_INFINITY;
  private cancelSlice: (() => void) | undefined;

  constructor(private readonly source: ForecastSource) {}

  /** When a job is likely to start, with its gang or its first member; undefined: it has no asks. */
  startOf(question: Question): StartForecast | undefined {
    const { applications } = findPartition(this.source.state(), question.partitionName) ?? {};
    if (!applications?.get(question.applicationID)?.asks.size) return undefined;
    this.renew([question]);
    const fresh = this.running?.forecast.starts.of(question) ?? notReached;
    if (fresh !== notReached || this.ageMs >= expiryMs) return fresh;
    return this.kept?.of(question) ?? notReached;
  }

  /** Resolves once the forecast is complete, or has to pause for its budget. */
  async prepare(): Promise<void> {
    this.renew(listWaiting(this.source.state()));
    const { running } = this;
    while (running !== undefined && this.running === running && this.pauseMs === 0)
      await new Promise<void>((resolve) => systemClock.after(sliceMs, resolve));
  }

  /** Drops what is kept and what is in progress. */
  clear(): void {
    this.cancelSlice?.();
    [this.kept, this.running] = [undefined, undefined];
  }

  /** A clock that was set back makes it outdated too. */
  private get ageMs(): Millis {
    return Math.abs(this.now - (this.kept?.now ?? Number.POSITIVE_INFINITY));
  }

  private get now(): Millis {
    return Math.max(this.source.state().now, Math.floor(this.source.now()));
  }

  private get pauseMs(): Millis {
    return Math.max(0, this.resumeAt - performance.now());
  }

  private renew(questions: readonly Question[]): void {
    if (this.running !== undefined || this.pauseMs > 0) return;
    const kept = this.ageMs < keepMs ? this.kept : undefined;
    if (questions.some((each) => kept?.of(each) === undefined)) this.runSlice(firstSliceMs);
  }

  private runSlice(lengthMs: Millis): void {
    const { state, callbacks, onError } = this.source;
    const begunAt = performance.now();
    let isOver = true;
    try {
      const options = { now: this.now, isFirstEnough: true, onlyFirstJobs: true, budget };
      this.running ??= { forecast: new Forecast(state(), callbacks(), options), workMs: 0 };
      isOver = this.running.forecast.run(() => performance.now() - begunAt > lengthMs);
    } catch (error) {
      onError?.(error);
    }
    const tookMs = performance.now() - begunAt;
    this.resumeAt = Math.max(this.resumeAt, begunAt - burstMs / timeShare) + tookMs / timeShare;
    if (this.running === undefined) return;
    this.running.workMs += tookMs;
    if (isOver || this.running.workMs >= maxWorkMs)
      [this.kept, this.running] = [this.running.forecast.starts, undefined];
    else this.cancelSlice = background.after(this.pauseMs, () => this.runSlice(sliceMs));
  }
}

const forecasters = new WeakMap<object, Forecaster>();

/** The one forecaster of a scheduler, which its host and its status page share. */
export function forecasterOf(scheduler: object, source: ForecastSource): Forecaster {
  const forecaster = forecasters.get(scheduler) ?? new Forecaster(source);
  forecasters.set(scheduler, forecaster);
  return forecaster;
}
