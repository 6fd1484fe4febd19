import type { Millis } from "../../core/base/time.js";
import type { Action, ReportSubject } from "../mapping/action.js";
import { isWanted } from "../mapping/is-wanted.js";
import type { Shim } from "../mapping/shim.js";
import { type Api, type ApiError, defaultConnections } from "./api.js";
import { execute } from "./execute.js";
import { Loop } from "./loop.js";
import { Semaphore } from "./semaphore.js";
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
  const { queues, mayAct, onReady, onDone, onReport, onReaction } = options;
  const onFault = options.onFault ?? (() => {});
  const broken = new AbortController();
  const signal = AbortSignal.any([options.signal, broken.signal]);
  const fail = (fault: unknown): void => broken.abort(fault);
  const isStillWanted = (action: Action) => mayAct() && isWanted(shim.book, action);
  const execution = {
    isWanted: isStillWanted,
    onFault,
    signal,
    semaphore: new Semaphore(defaultConnections),
  };
  const perform = async (action: Action): Promise<void> => {
    if (await execute(api, action, execution)) onDone?.(action);
  };
  const underWay = new Set<Promise<void>>();
  const act = (actions: readonly Action[]): void => {
    for (const action of actions) {
      if (action.kind === "report") onReport?.(action.reason, action.about);
    }
    const all = executeAll(actions, perform)
      .catch(fail)
      .finally(() => underWay.delete(all));
    underWay.add(all);
  };
  const loop = new Loop(shim, { act, fail, onReaction });
  const start = (): void => {
    loop.start();
    onReady?.();
  };
  const tell = loop.tell.bind(loop);
  await watchCluster(api, { queues, tell, onReady: start, onFault, signal }).catch(fail);
  loop.stop();
  // Whoever schedules next must not meet what we have begun.
  await Promise.all(underWay);
  if (broken.signal.aborted) throw broken.signal.reason;
}

/** The placeholder pods of a gang are there before its first member is bound. */
async function executeAll(
  actions: readonly Action[],
  perform: (action: Action) => Promise<void>,
): Promise<void> {
  const made = new Map<string, Promise<unknown>>();
  for (const action of actions) {
    if (action.kind !== "createPlaceholder") continue;
    const { applicationID } = action.owner;
    made.set(applicationID, Promise.all([made.get(applicationID), perform(action)]));
  }
  const others = actions.filter(({ kind }) => kind !== "createPlaceholder" && kind !== "report");
  const performAfter = async (action: Action): Promise<void> => {
    if (action.kind === "bind") await made.get(action.pod.applicationID);
    await perform(action);
  };
  await Promise.all([...others.map(performAfter), ...made.values()]);
}
