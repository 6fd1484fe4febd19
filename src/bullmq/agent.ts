import { setTimeout as sleep } from "node:timers/promises";
import type { Millis } from "../core/base/time.js";
import { checkOption, decodeDuration } from "../host/option-checks.js";
import type { AgentMember } from "../pool/agent/attempt.js";
import { GpuWatch } from "../pool/agent/gpu-watch.js";
import { LogFiles } from "../pool/agent/log-files.js";
import { runProcess } from "../pool/agent/run-process.js";
import { sharesGpusLabel } from "../pool/machines/agent-labels.js";
import { leaseTimesOf } from "../pool/machines/lease-times.js";
import { decodeMachine, type Machine } from "../pool/machines/machines.js";
import { Warnings } from "../protocol/warnings.js";
import { AgentSession, type AgentSettings } from "./agent-session.js";
import { type ConnectionOptions, decodeConnection } from "./connection-options.js";

/** The options of `runAgent`. */
export interface AgentOptions<Data> extends ConnectionOptions {
  /** This machine. Members receive its name in `peers`, so a host name suits it. */
  readonly machine: Machine;
  /**
   * Runs a member, like a pool's `start`: resolve to its result, or reject, once it has stopped.
   * Default: `runProcess`, which takes the job's `data` as a command.
   */
  readonly run?: (member: AgentMember<Data>) => PromiseLike<unknown>;
  /**
   * The scheduler removes the machine after this long without a heartbeat: a duration or
   * milliseconds, from `"2s"` to `"24h"`. The agent aborts its members after half of it, which is
   * the longest outage that they survive. By default it aborts them after 5m30s, and the machine is
   * removed a minute later.
   */
  readonly heartbeatTimeout?: string | Millis;
  /** @internal The time that an aborted member needs to stop, for the default timeout. */
  readonly stopMs?: Millis;
  /** @internal Withholds the GPUs that are in use outside the pool. */
  readonly gpus?: GpuWatch;
  /**
   * Keeps each attempt's log in files below this folder. Default: only its tail, in the database.
   */
  readonly logFolder?: string;
  /**
   * The most that one attempt's log files take, in bytes or as a size such as `"1Gi"`. A longer log
   * loses its middle. Default `"64Mi"`.
   */
  readonly maxLogSize?: string | number;
  /**
   * How long an attempt's log files are kept after its end, as a duration or in ms. Default
   * `"30d"`.
   */
  readonly keepLogs?: string | Millis;
}

/**
 * The longest time between heartbeats with any timeout, so that a silent machine is noticed soon.
 */
const maxIntervalMs = 1500;

/** A running agent. */
export interface Agent {
  /** Aborts the members, waits for them and leaves the pool. They restart without using a retry. */
  close(): Promise<void>;
}

/**
 * Offers this machine to the pool and runs the members that are placed on it. Resolves once it is
 * registered, with or without a scheduler, and rejects if the database cannot be reached. After a
 * later outage it joins again by itself.
 */
export async function runAgent<Data = unknown>(options: AgentOptions<Data>): Promise<Agent> {
  const more = {
    machine: true,
    run: true,
    heartbeatTimeout: true,
    stopMs: true,
    gpus: true,
    logFolder: true,
    maxLogSize: true,
    keepLogs: true,
  } as const;
  const connection = decodeConnection("runAgent", options, more);
  const { run = runProcess, heartbeatTimeout } = options;
  const warnings = new Warnings(connection.warn);
  const { name, labels: given, windows } = decodeMachine(options.machine, warnings);
  checkOption(typeof run === "function", "run", "a function", run);
  const times = leaseTimesOf(
    heartbeatTimeout === undefined
      ? undefined
      : decodeDuration("heartbeatTimeout", heartbeatTimeout),
    options.stopMs,
  );
  const { timeoutMs } = times;
  const isInRange = timeoutMs >= 2000 && timeoutMs <= 86_400_000;
  checkOption(isInRange, "heartbeatTimeout", 'from "2s" to "24h"', heartbeatTimeout);
  const capacity = { ...options.machine.capacity };
  const labels = { ...given, [sharesGpusLabel]: "true" };
  const machine = { name, labels, capacity, ...(windows && { windows }) };
  const { logFolder } = options;
  const logFiles =
    logFolder === undefined ? undefined : new LogFiles(logFolder, options, connection.warn);
  const intervalMs = Math.min(timeoutMs / 20, maxIntervalMs);
  const settings = {
    ...connection,
    machine,
    ...times,
    intervalMs,
    logFiles,
    gpus: options.gpus ?? new GpuWatch(0),
    run: run as AgentSettings["run"],
  };

  let session = await AgentSession.open(settings);
  let isClosed = false;
  const rejoining = (async () => {
    for (await session.ended; !isClosed; await session.ended) {
      try {
        session = await AgentSession.open(settings, session.address);
        if (isClosed) await session.end("closed", "its agent was closed");
      } catch (error) {
        settings.report(error);
        await sleep(1000);
      }
    }
  })();
  return {
    close: async () => {
      isClosed = true;
      await Promise.all([session.end("closed", "its agent was closed"), rejoining]);
    },
  };
}
