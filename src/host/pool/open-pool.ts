import { optional } from "../../core/base/optional.js";
import type { Millis } from "../../core/base/time.js";
import type { QueuesFile } from "../../protocol/config/queues-file.js";
import { type OptionNames, Warnings, warnOnConsole } from "../../protocol/warnings.js";
import { type Clock, systemClock } from "../clock.js";
import { checkStore, type Store } from "../store.js";
import { avoidFailedMachines } from "./avoid-machines.js";
import type { Workplace } from "./executor.js";
import { decodeMachines, type Machine } from "./machines.js";
import { checkOption, decodeDuration, isStringArray } from "./option-checks.js";
import { Pool, type PoolSettings, throwUncaught } from "./pool.js";
import { decodePoolQueues, defaultQueues, isPath, withLevels } from "./queues.js";

/** The options of `openPool`. */
export interface PoolOptions<Data> extends Workplace<Data> {
  /** All current machines. A machine in the store that is not listed here is removed. */
  readonly machines: readonly Machine[];
  /** The path or text of a queues.yaml, or an object of that form. Default: only `root.jobs`. */
  readonly queues?: string | QueuesFile | object;
  /** Machine label keys, widest first, such as `["block", "rack"]`, unless `queues` has them. */
  readonly topologyLevels?: readonly string[];
  /** Default `batch`, also for an existing store. `modern` lacks gang preemption and backfill. */
  readonly profile?: "batch" | "modern";
  /** Persists jobs across restarts. The pool closes it, even if opening fails. Default: none. */
  readonly store?: Store;
  /** Scheduler calls between two snapshots in the store. Default 10,000. */
  readonly snapshotEvery?: number;
  /** How many ended jobs are retained. Default 10,000. */
  readonly keepEnded?: number;
  /**
   * How long a member may take to stop after its signal is aborted. The pool then warns and
   * releases its resources. Default `"5m"`; `Infinity` waits indefinitely.
   */
  readonly gracePeriod?: string | Millis;
  /** Default: the system clock. */
  readonly clock?: Required<Clock>;
  /**
   * Receives a fatal error, such as a full disk. The pool is closed by then and can be opened
   * again. Default: the error is thrown as an uncaught exception.
   */
  readonly fail?: (fault: unknown) => void;
  /** Reports unknown options, hung members and jobs that crash the host. Default: the console. */
  readonly warn?: (message: string) => void;
}

const poolOptionNames: OptionNames<PoolOptions<unknown>> = {
  machines: true,
  start: true,
  attach: true,
  queues: true,
  topologyLevels: true,
  profile: true,
  store: true,
  snapshotEvery: true,
  keepEnded: true,
  gracePeriod: true,
  clock: true,
  fail: true,
  warn: true,
};

const profiles = {
  batch: { profile: "batch" },
  modern: {
    profile: "modern",
    choices: {
      startGate: "fit",
      realAsksWaitForPlaceholders: true,
      keepsGuarantees: true,
      sparesGangs: true,
      updatesAttributes: true,
    },
  },
} as const;

/**
 * Opens a job pool, and recovers the jobs in its store. Rejects if an option is invalid.
 *
 * @example
 * ```ts
 * const pool = await openPool({
 *   machines: [{ name: "m1", capacity: { vcore: 8 } }],
 *   start: async ({ index, machine }) => console.log(`member ${index} runs on ${machine}`),
 * });
 * const job = await pool.submit({ members: 4, each: { vcore: 2 } });
 * await job.ended;
 * await pool.close();
 * ```
 */
export async function openPool<Data = unknown>(options: PoolOptions<Data>): Promise<Pool<Data>> {
  checkStore("openPool", options.store);
  const settings = await decodePoolOptions(options).catch((error: unknown) => {
    options.store?.close();
    throw error;
  });
  return new Pool(settings);
}

/** Validates the options and fills in the defaults, without touching the store. */
export async function decodePoolOptions<Data>(
  options: PoolOptions<Data>,
): Promise<PoolSettings<Data>> {
  const { queues = defaultQueues, keepEnded = 10_000, profile = "batch" } = options;
  const { clock = systemClock, fail = throwUncaught, warn = warnOnConsole, start } = options;
  const { store, snapshotEvery, gracePeriod = "5m", topologyLevels } = options;
  checkOption(typeof warn === "function", "warn", "a function", warn);
  const warnings = new Warnings(warn);
  warnings.checkOptions("openPool", options, poolOptionNames);
  checkOption(typeof start === "function", "start", "a function", start);
  checkOption(Object.hasOwn(profiles, profile), "profile", '"batch" or "modern"', profile);
  checkOption(keepEnded >= 0, "keepEnded", "0 or more", keepEnded);
  const levels = topologyLevels ?? [];
  const areLevels = isStringArray(levels) && new Set(["", ...levels]).size > levels.length;
  checkOption(areLevels, "topologyLevels", "an array of distinct label keys", levels);
  const source = typeof queues === "string" && isPath(queues) ? await readText(queues) : queues;
  return {
    profile: profiles[profile],
    queues: withLevels(decodePoolQueues(source, warn), topologyLevels),
    topologyLevels,
    machines: decodeMachines(options.machines, warnings),
    executor: options,
    callbacks: avoidFailedMachines,
    clock,
    persistence: { ...optional("store", store), ...optional("snapshotEvery", snapshotEvery) },
    keepEnded,
    gracePeriodMs: gracePeriod === Infinity ? Infinity : decodeDuration("gracePeriod", gracePeriod),
    fail,
    warn,
    warnings,
  };
}

/** Imports the file system on demand, so that the pool also loads in a browser. */
async function readText(path: string): Promise<string> {
  const { readFile } = await import("node:fs/promises");
  return readFile(path, "utf8");
}
