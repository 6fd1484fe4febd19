import { setTimeout as sleep } from "node:timers/promises";
import { must } from "../core/base/fail.js";
import type { Millis } from "../core/base/time.js";
import type { Workplace } from "../host/pool/executor.js";
import type { Member } from "../host/pool/member.js";
import { NonRetryableError } from "../host/pool/member-errors.js";
import { DroppedResult } from "../host/pool/member-records.js";
import { decodeDuration } from "../host/pool/option-checks.js";
import type { Pool } from "../host/pool/pool.js";
import { answerClient } from "./answer-client.js";
import { type ConnectionOptions, decodeConnection } from "./connection-options.js";
import { Database } from "./database.js";
import { Endpoint } from "./endpoint.js";
import { MachineWatch } from "./machine-watch.js";
import {
  type AgentRequest,
  type Checkpoint,
  type ClientRequest,
  type Outcome,
  schedulerAddress,
} from "./messages.js";

/** The options of `bullmqExecutor`. */
export interface ExecutorOptions extends ConnectionOptions {
  /** A member's log is deleted this long after its first line. Default `"72h"`. */
  readonly keepLogs?: string | Millis;
}

const pollMs = 1000;
const pollsPerCleanup = 60;

/**
 * The `start`, `attach` and `connect` of a pool whose machines run `runAgent`. Machines join and
 * leave with their agents, and the pool answers `connectPool`. Omit the pool's `machines`.
 */
export function bullmqExecutor<Data = unknown, Result = unknown>(
  options: ExecutorOptions,
): Required<Workplace<Data, Result>> {
  const settings = decodeConnection("bullmqExecutor", options, { keepLogs: true });
  const keepLogsMs = decodeDuration("keepLogs", options.keepLogs ?? "72h");
  let current: Dispatcher<Data> | undefined;
  // An agent runs each key once, so attaching is the same as starting.
  const start = (member: Member<Data>): Promise<Result> =>
    must(current, "the pool has called connect").run(member);
  return {
    start,
    attach: start,
    connect: async (pool) => {
      const dispatcher = new Dispatcher(pool, await Database.connect(settings));
      await dispatcher.open(keepLogsMs);
      current = dispatcher;
      return () => dispatcher.close();
    },
  };
}

/** The leader's side of the connection. */
class Dispatcher<Data> {
  private readonly endpoint: Endpoint<ClientRequest | Checkpoint>;
  /** The `checkpointed` of each running member, by key. */
  private readonly checkpoints = new Map<string, () => void>();
  private readonly watch: MachineWatch;
  private readonly closing = new AbortController();
  /** By the `peers` that the members of a gang share, the check that all its agents answer. */
  private readonly rollCalls = new WeakMap<object, Promise<unknown>>();

  constructor(
    private readonly pool: Pool<Data>,
    private readonly database: Database,
  ) {
    this.endpoint = new Endpoint(database, schedulerAddress, (it) =>
      it.kind === "checkpoint" ? this.checkpoints.get(it.key)?.() : answerClient(pool, it),
    );
    this.watch = new MachineWatch(pool, database);
  }

  async open(keepLogsMs: Millis): Promise<void> {
    try {
      await this.watch.poll();
      await this.endpoint.open();
    } catch (error) {
      await this.close();
      throw error;
    }
    void this.keepPolling(keepLogsMs);
  }

  async close(): Promise<void> {
    this.closing.abort();
    void this.endpoint.close();
    await this.database.close();
  }

  async run<Result>({ signal, checkpointed, ...member }: Member<Data>): Promise<Result> {
    const { key, machine, peers } = member;
    const agent = this.watch.agentOf(machine);
    if (agent === undefined) throw new Error("the machine has no agent");
    // These fail only if the machine or the pool is gone, which `wait` reports.
    const tell = (request: AgentRequest): unknown =>
      this.endpoint.call(agent, request).catch(() => undefined);
    signal.addEventListener("abort", () => {
      tell({ kind: "stop", key, cause: { kind: signal.reason.kind, why: signal.reason.message } });
    });
    void this.rollCall(peers).then(() => {
      if (!signal.aborted) tell({ kind: "start", member, at: this.pool.scheduler.state.now });
    });
    const wait: AgentRequest = { kind: "wait", key };
    this.checkpoints.set(key, checkpointed);
    const outcome = await this.endpoint
      .call<Outcome>(agent, wait)
      .finally(() => this.checkpoints.delete(key));
    const { result, dropped, error, isRetryable = true } = outcome;
    if (error !== undefined) throw isRetryable ? new Error(error) : new NonRetryableError(error);
    if (dropped !== undefined) return new DroppedResult(dropped) as Result;
    return result === undefined ? (undefined as Result) : JSON.parse(result);
  }

  /** A machine that has died is not removed at once, and the rest of a gang must not start. */
  private rollCall(peers: Member<Data>["peers"]): Promise<unknown> {
    if (peers.length < 2) return Promise.resolve();
    const ping = (machine: string | undefined): unknown => {
      const agent = this.watch.agentOf(machine ?? "");
      return agent && this.endpoint.call(agent, { kind: "ping" } satisfies AgentRequest);
    };
    const answered = this.rollCalls.get(peers) ?? Promise.allSettled([...new Set(peers)].map(ping));
    this.rollCalls.set(peers, answered);
    return answered;
  }

  private async keepPolling(keepLogsMs: Millis): Promise<void> {
    const { signal } = this.closing;
    for (let count = 0; !signal.aborted; count++) {
      try {
        await sleep(pollMs, undefined, { signal });
        await this.watch.poll();
        if (count % pollsPerCleanup === 0) await this.database.logs.clean(keepLogsMs, 0, "wait");
      } catch (error) {
        this.database.report(error);
      }
      const { machines } = this.watch;
      this.endpoint.cancel((agent) => !machines.has(agent), "the machine was removed");
    }
  }
}
