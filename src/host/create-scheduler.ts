import type { Effect } from "../core/contract/response.js";
import type { StartOptions } from "../core/create-state.js";
import type { ProfileName } from "../core/model/profile/profile.js";
import type { QueuesFile } from "../protocol/config/queues-file.js";
import { type OptionNames, Warnings, warnOnConsole } from "../protocol/warnings.js";
import { daemonClock } from "./clock.js";
import { decodeQueues } from "./queues.js";
import { Scheduler, type SchedulerOptions, schedulerOptionNames } from "./scheduler.js";
import { checkStoreOption } from "./store.js";

const settingNames = { choices: true, timing: true, caps: true, evictions: true } as const;
const { reloadConfig: _, ...hostOptionNames } = schedulerOptionNames;

/** The options of `createScheduler`. */
export interface CreateSchedulerOptions
  extends Pick<StartOptions, "choices" | "timing" | "caps" | "evictions">,
    Omit<SchedulerOptions, "predicate" | "reloadConfig"> {
  /**
   * The text of a queues.yaml, or an object of the same form. It replaces the queues in the store.
   * Default: those in the store, or one queue, `root.default`, that takes every job.
   */
  readonly queues?: string | QueuesFile;
  /** The named set of scheduling options. Default `batch`. */
  readonly profile?: ProfileName;
}

const optionNames: OptionNames<CreateSchedulerOptions> = {
  queues: true,
  profile: true,
  ...settingNames,
  ...hostOptionNames,
};

const oneQueue: QueuesFile = { partitions: [{ queues: [{ name: "default", submitacl: "*" }] }] };

/**
 * The recommended way to create a `Scheduler`. It uses the `batch` profile, reports warnings and
 * rejections to `warn`, and lets the process exit once no application is left. With a store, add
 * the listeners and then call `tick`.
 *
 * @throws if the queues or an option are invalid; the store is then closed
 */
export function createScheduler(options: CreateSchedulerOptions = {}): Scheduler {
  const { queues, warn = warnOnConsole } = options;
  checkStoreOption("createScheduler", options.store);
  const start = decodeStart(options, warn);
  const hasWork = (): boolean =>
    scheduler.state.partitions.some(({ applications }) => applications.size > 0);
  const scheduler: Scheduler = new Scheduler(start, {
    ...pick(options, hostOptionNames),
    clock: options.clock ?? daemonClock(hasWork),
    reloadConfig: queues !== undefined,
  });
  scheduler.on("response", ({ effects }) => {
    // The asks of a rejected application would each repeat its rejection.
    const reported = new Set<string>();
    // Only rejections have a `reason`.
    for (const effect of effects) {
      if (!("reason" in effect) || reported.has(subjectOf(effect))) continue;
      reported.add(subjectOf(effect));
      warn(`a request for ${subjectOf(effect)} was rejected: ${effect.reason}`);
    }
  });
  scheduler.on("ignored", ({ request, code }) => {
    // Repeated releases and removals are routine, but a node that stays as it was is a surprise.
    if (request.kind !== "node" || code === "NO_CHANGE") return;
    warn(`${request.action} of node ${JSON.stringify(request.nodeID)} was ignored: ${code}`);
  });
  return scheduler;
}

function decodeStart(
  options: CreateSchedulerOptions,
  warn: (message: string) => void,
): StartOptions {
  const { queues = oneQueue, profile = "batch" } = options;
  try {
    new Warnings(warn).checkOptions("createScheduler", options, optionNames);
    const { config, checksum = null } = decodeQueues(queues, warn);
    return { ...pick(options, settingNames), config, checksum, profile };
  } catch (error) {
    options.store?.close();
    throw error;
  }
}

function pick<Name extends keyof CreateSchedulerOptions>(
  options: CreateSchedulerOptions,
  names: Readonly<Record<Name, true>>,
): Pick<CreateSchedulerOptions, Name> {
  const entries = Object.entries(options).filter(([name]) => Object.hasOwn(names, name));
  const picked: CreateSchedulerOptions = Object.fromEntries(entries);
  return picked;
}

function subjectOf(effect: Effect): string {
  if ("applicationID" in effect) return `application ${JSON.stringify(effect.applicationID)}`;
  return "nodeID" in effect ? `node ${JSON.stringify(effect.nodeID)}` : "new queues";
}
