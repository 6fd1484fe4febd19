import type { Millis } from "../../core/base/time.js";
import type { Action, ReportSubject } from "../mapping/action.js";
import type { Shim } from "../mapping/shim.js";
import type { Api, ApiError } from "./api.js";
import { Dispatcher } from "./dispatcher.js";
import { Loop } from "./loop.js";
import { type QueueMaps, watchCluster } from "./watch-cluster.js";

/** Whoever wants to know what goes on. */
export interface ScheduleListener {
  /** All that there was at the start is known. */
  readonly onReady?: () => void;
  /** Something was done in the cluster. */
  readonly onDone?: (action: Action) => void;
  /** Something could not be done, and is tried again. */
  readonly onFault?: (fault: ApiError, action?: Action) => void;
  /** Something is wrong that only people can mend. */
  readonly onReport?: (reason: string, about: ReportSubject) => void;
  /** Receives a line for the log, such as a lost lease or a missing permission. */
  readonly onNotice?: (message: string) => void;
  /** The scheduler has taken so long to react to what had changed. */
  readonly onReaction?: (ms: Millis) => void;
}

/** How a cluster is scheduled. */
export interface ScheduleOptions extends ScheduleListener {
  readonly queues: QueueMaps;
  /** Whether we may still act; asked before each act. */
  readonly mayAct: () => boolean;
  /** Ends it. */
  readonly signal: AbortSignal;
}

/**
 * Schedules a cluster until the signal fires. All that it knows comes from the API server, so it
 * may be stopped and started at any time, each time with a new shim. When it rejects, that is a
 * bug.
 */
export async function scheduleCluster(
  api: Api,
  shim: Shim,
  options: ScheduleOptions,
): Promise<void> {
  const {
    queues,
    mayAct,
    onReaction,
    onDone = ignore,
    onFault = ignore,
    onNotice = ignore,
  } = options;
  const broken = new AbortController();
  const signal = AbortSignal.any([options.signal, broken.signal]);
  const fail = (fault: unknown): void => broken.abort(fault);
  const inFlight = new Set<Promise<void>>();
  const act = (actions: readonly Action[]): void => {
    for (const action of actions) {
      if (action.kind === "report") options.onReport?.(action.reason, action.about);
    }
    const all = dispatcher
      .dispatch(actions)
      .catch(fail)
      .finally(() => inFlight.delete(all));
    inFlight.add(all);
  };
  const loop = new Loop(shim, { act, fail, onReaction });
  const onChange = loop.push.bind(loop);
  const dispatcher = new Dispatcher(api, shim.book, {
    mayAct,
    onDone,
    onFault,
    onDenied: onChange,
    signal,
  });
  const onReady = (): void => {
    loop.start();
    options.onReady?.();
  };
  const onNoQueues = (message: string) => options.onReport?.(message, "queues");
  await watchCluster(api, {
    queues,
    onChange,
    onReady,
    onFault,
    onNotice,
    onNoQueues,
    signal,
  }).catch(fail);
  loop.stop();
  // The next leader must not race with requests of this one.
  await Promise.all(inFlight);
  if (broken.signal.aborted) throw broken.signal.reason;
}

function ignore(): void {}
