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

// What the processes of a pool exchange. They are upgraded one by one, so only add to it.

/** An agent with a lower one cannot join, and gets no new members if it has joined. */
export const protocolVersion = 3;

/** The address of whichever scheduler leads. */
export const schedulerAddress = "scheduler";

/** From an agent to the scheduler: the attempt with this key has saved its work. */
export interface Checkpoint {
  readonly kind: "checkpoint";
  readonly key: string;
}

/** From the scheduler to an agent. */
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
  readonly port: number | undefined;
  readonly log: LogPage | undefined;
  readonly wait: Outcome & { readonly gpus?: GpuReport };
  /** Sent once there is a report with a higher number. */
  readonly gpus: GpuReport | undefined;
}

/** From a client to the scheduler. */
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

/** The reply to each kind of `ClientRequest`. */
export interface Replies<Status = JobStatus>
  extends Record<"priority" | "time" | "drain" | "reopen" | "remove" | "reported", void> {
  readonly submit: Status;
  readonly array: readonly Status[];
  /** In the order of the requests. One that fails does not stop the others. */
  readonly each: readonly Answer[];
  readonly job: Status | undefined;
  readonly ended: Status;
  readonly change: Status;
  readonly cancel: boolean;
  readonly jobs: readonly Status[];
  readonly list: readonly Status[];
  readonly awaited: readonly Status[];
  readonly overview: JobOverview<Status>;
  /** Each with the `targets`, ids of jobs or arrays, that it concerns. */
  readonly doubts: readonly (Doubt & { readonly ids: readonly string[] })[];
  readonly rerun: Status | undefined;
  readonly capacity: Capacity;
  readonly machines: readonly MachineStatus[];
  readonly explain: string;
  readonly log: LogPage;
}

/** For each kind of request, the function that computes its reply in `Table`. */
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
  readonly states?: readonly JobState[] | undefined;
  readonly user?: string | undefined;
  /** A full path. It includes the queues below. */
  readonly queue?: string | undefined;
  readonly name?: string | undefined;
  /** @internal Selects the runs of an array. */
  readonly idPrefix?: string;
  /** How many of the newest matches to skip. Default 0. */
  readonly offset?: number | undefined;
  /** How many of the newest matches after those to return. Default: all. */
  readonly limit?: number | undefined;
}

/** An agent's job in the queue of machines. Its id is the agent's address. */
export interface Registration {
  readonly machine: Machine;
  /** Its `protocolVersion`. Absent before 3. */
  readonly version?: number;
  /** Set by the scheduler before it adds the machine, which it does only once. */
  readonly hasJoined?: true;
  /** The time between its heartbeats. Default: a twentieth of the timeout. */
  readonly intervalMs?: Millis;
  /** As of its registration. */
  readonly gpus?: GpuReport | undefined;
  /** Only on Linux. */
  readonly process?: AgentProcess | undefined;
}

/**
 * The progress of a registration: a counter, which is negative while the agent is closing, or, once
 * all its members have stopped, the reason.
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
  readonly host: string;
  readonly boot: string;
  /** Its PID namespace and its user. Only a process that shares both can see its members. */
  readonly scope: string;
  readonly pid: number;
  readonly started: number;
}
