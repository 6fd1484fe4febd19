// This file defines what the processes of a pool on several machines send each other:
//
// - The *scheduler* holds the pool. Of several schedulers, only the one that leads answers.
// - An agent announces itself with a `Registration`, stays alive by a `Heartbeat`, and answers the
//   scheduler's `AgentRequest`s.
// - A *client*, such as `connectPool` or a `ganger pool` command, sends `ClientRequest`s.
//
// Each process receives messages at its *address*. A request has a `kind`, and a table of replies
// (`AgentReplies`, `Replies`) gives the type of the reply under the same name. For example,
// `{ kind: "cancel", id }` is answered with a boolean. A `key` identifies an attempt.
//
// The processes are upgraded one by one, so only add to these types.

import type { Millis } from "../../core/base/time.js";
import { renderError } from "../../host/render-error.js";
import type { LogPage, Outcome, Start } from "../agent/attempt.js";
import type { GpuReport } from "../agent/gpu-watch.js";
import type { Doubt, JobChange, JobState, JobStatus } from "../job/job-handle.js";
import type { GroupedJobOptions, JobOptions } from "../job/job-spec.js";
import type { StopCause } from "../job/member.js";
import type { MachineStatus } from "../machines/machine-registry.js";
import type { Capacity, Machine } from "../machines/machines.js";
import type { JobOverview } from "./job-overview.js";

/**
 * The version of the messages between scheduler and agent. An agent with a lower one cannot join,
 * and gets no new members if it has joined already.
 */
export const protocolVersion = 3;

/** The address of whichever scheduler leads. */
export const schedulerAddress = "scheduler";

/** From an agent to the scheduler: the attempt with this key has saved its work. */
export interface Checkpoint {
  readonly kind: "checkpoint";
  readonly key: string;
}

/**
 * A request from the scheduler to an agent.
 *
 * - `ping` shows that the agent is alive.
 * - `gpus` waits for a GPU report with a number above `after`.
 * - `port` reserves the port on which rank 0 of the attempt's job listens for its peers.
 * - `log` reads a page of an attempt's log, from a byte offset.
 * - `start` and `stop` begin and abort an attempt, and `wait` waits for its end.
 */
export type AgentRequest =
  | { readonly kind: "ping" }
  | { readonly kind: "gpus"; readonly after: number }
  | { readonly kind: "port"; readonly key: string }
  | { readonly kind: "log"; readonly key: string; readonly offset: number }
  | ({ readonly kind: "start" } & Start)
  | { readonly kind: "stop"; readonly key: string; readonly cause: StopCause }
  | { readonly kind: "wait"; readonly key: string };

/** The reply to each kind of `AgentRequest`. An agent answers an unknown kind with undefined. */
export interface AgentReplies extends Record<"ping" | "start" | "stop", void> {
  /** Undefined if the attempt has ended already. */
  readonly port: number | undefined;
  /** Undefined if the agent has no file of that log. */
  readonly log: LogPage | undefined;
  /** How the attempt ended, with the GPU report as of that end. */
  readonly wait: Outcome & { readonly gpus?: GpuReport };
  readonly gpus: GpuReport | undefined;
}

/**
 * A request from a client to the scheduler. Most kinds are the method of that name on a pool or a
 * job. The rest are:
 *
 * - `array` submits one copy of a job for each index.
 * - `each` carries several requests, so that their changes share one write.
 * - `change` waits until a job's status differs from `known`.
 * - `time` sets a job's time limit.
 * - `list` selects jobs, and `overview` shortens them to the rows of `ganger pool jobs`.
 * - `awaited` lists the jobs on whose success a user's job name depends.
 * - `reported` records that a user has been shown the failure of these jobs.
 * - `doubts` asks which of these jobs or arrays stay off suspect hardware, and why.
 * - `rerun` submits a copy of a job that did not succeed, with the id `as`.
 */
export type ClientRequest =
  | { readonly kind: "submit"; readonly job: JobOptions<unknown> | GroupedJobOptions<unknown> }
  | {
      readonly kind: "array";
      readonly job: JobOptions<unknown>;
      readonly indexes: readonly number[];
    }
  | { readonly kind: "each"; readonly requests: readonly ClientRequest[] }
  | { readonly kind: "job" | "ended" | "cancel"; readonly id: string }
  | { readonly kind: "change"; readonly id: string; readonly known: Omit<JobChange, "why"> }
  | { readonly kind: "priority"; readonly id: string; readonly priority: number }
  | { readonly kind: "time"; readonly id: string; readonly limitMs: number }
  | { readonly kind: "jobs" | "capacity" | "machines" }
  | { readonly kind: "list"; readonly filter: JobFilter }
  | { readonly kind: "overview"; readonly filter: JobFilter; readonly limit: number }
  | { readonly kind: "awaited"; readonly name: string; readonly user: string }
  | { readonly kind: "reported"; readonly ids: readonly string[]; readonly user: string }
  | { readonly kind: "doubts"; readonly targets: readonly string[] }
  | { readonly kind: "rerun"; readonly id: string; readonly as: string }
  | { readonly kind: "explain"; readonly id: string }
  | { readonly kind: "drain" | "reopen" | "remove"; readonly machine: string }
  | { readonly kind: "log"; readonly key: string; readonly offset: number };

/** The reply to each kind of `ClientRequest`. `Status` is the type in which a job is returned. */
export interface Replies<Status = JobStatus>
  extends Record<"priority" | "time" | "drain" | "reopen" | "remove" | "reported", void> {
  readonly submit: Status;
  readonly array: readonly Status[];
  /** The answers in the order of the requests. A request that fails does not stop the rest. */
  readonly each: readonly Answer[];
  readonly job: Status | undefined;
  readonly ended: Status;
  readonly change: Status;
  /** False if the pool was closed before the cancellation was persisted. */
  readonly cancel: boolean;
  readonly jobs: readonly Status[];
  readonly list: readonly Status[];
  readonly awaited: readonly Status[];
  readonly overview: JobOverview<Status>;
  /** Each doubt with the `ids` of the jobs or arrays that it concerns. */
  readonly doubts: readonly (Doubt & { readonly ids: readonly string[] })[];
  /** The copy; undefined if the job, or its latest copy, has succeeded or still may. */
  readonly rerun: Status | undefined;
  readonly capacity: Capacity;
  readonly machines: readonly MachineStatus[];
  readonly explain: string;
  readonly log: LogPage;
}

/**
 * For each kind of request, the function that computes its reply. `Table` is a table of replies.
 */
export type Handlers<Request, Table> = {
  readonly [Kind in keyof Table]: (
    request: Request & { kind: Kind },
  ) => Table[Kind] | Promise<Table[Kind]>;
};

/** Calls the handler of a request, or `otherwise` if it is from a later release. */
export function dispatch<Request, Table>(
  handlers: Handlers<Request, Table>,
  request: Request & { kind: keyof Table },
  otherwise?: () => unknown,
): unknown {
  const kind: keyof Table = request.kind;
  return Object.hasOwn(handlers, kind) ? handlers[kind](request) : otherwise?.();
}

/** A reply, or what its handler has thrown. */
export interface Answer {
  readonly value?: unknown;
  readonly error?: string;
  /** The error's `code`, such as that of a rejected job. */
  readonly code?: unknown;
}

/** The answer of a handler that has thrown. */
export function encodeError(error: unknown): Answer {
  return { error: renderError(error), code: (error as Answer | undefined)?.code };
}

/** The answers of several handlers, once all have returned or thrown. */
export function answersOf(replies: readonly Promise<unknown>[]): Promise<Answer[]> {
  return Promise.all(replies.map((reply) => reply.then((value) => ({ value }), encodeError)));
}

/** The error for the caller. */
export function decodeError({ error, code }: Answer): Error {
  return Object.assign(new Error(error), code === undefined ? {} : { code });
}

/** Selects jobs. They must match every field that is given. */
export interface JobFilter {
  /** The states of which a job must have one. Default: any. */
  readonly states?: readonly JobState[] | undefined;
  /** The user that a job runs for. Default: any. */
  readonly user?: string | undefined;
  /** The full path of a queue, which includes the queues below it. Default: any. */
  readonly queue?: string | undefined;
  /** The `name` that a job was submitted with. Default: any. */
  readonly name?: string | undefined;
  /** @internal Selects the runs of an array. */
  readonly idPrefix?: string;
  /** How many of the newest matches to skip. Default 0. */
  readonly offset?: number | undefined;
  /** How many of the newest matches after those to return. Default: all. */
  readonly limit?: number | undefined;
}

/**
 * How an agent announces its machine. It is stored as a BullMQ job in the queue `machines`, with
 * the agent's address as its id.
 */
export interface Registration {
  readonly machine: Machine;
  /** The agent's `protocolVersion`. Absent before version 3. */
  readonly version?: number;
  /** Set by the scheduler before it adds the machine, which it does only once. */
  readonly hasJoined?: true;
  /** The time between the agent's heartbeats. Default: a twentieth of the heartbeat timeout. */
  readonly intervalMs?: Millis;
  /** The GPUs that were unusable when the agent registered. */
  readonly gpus?: GpuReport | undefined;
  /** The agent's process. Only an agent on Linux reports it. */
  readonly process?: AgentProcess | undefined;
}

/**
 * An agent's sign of life, which it stores as the BullMQ progress of its registration. It is a
 * counter, which is negative while the agent is closing. Once all members have stopped, it is the
 * reason: the agent was `closed`, or its lease has `expired`.
 */
export type Heartbeat = number | "closed" | "expired";

/** A new address for an agent. It carries the heartbeat timeout, which both sides must agree on. */
export function newAgentAddress(timeoutMs: Millis): string {
  return `agent.${crypto.randomUUID()}.${timeoutMs}`;
}

/** The heartbeat timeout in an agent's address. */
export function timeoutOf(address: string): Millis {
  return Number(address.slice(address.lastIndexOf(".") + 1));
}

/** Identifies the process of an agent, so that a later one on its host can tell that it is dead. */
export interface AgentProcess {
  /** The host name, with a hash of the machine id. */
  readonly host: string;
  /** The kernel's boot id, which changes with each reboot. */
  readonly boot: string;
  /** Its PID namespace and its user. Only a process that shares both can see its members. */
  readonly scope: string;
  readonly pid: number;
  /** When the process started, in clock ticks since the boot. It tells a reused `pid` apart. */
  readonly started: number;
}
