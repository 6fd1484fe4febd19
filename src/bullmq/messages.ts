import type { Millis } from "../core/base/time.js";
import type { JobChange } from "../host/pool/job.js";
import type { GroupedJobOptions, JobOptions } from "../host/pool/job-spec.js";
import type { Machine } from "../host/pool/machines.js";
import type { Member, StopCause } from "../host/pool/member.js";

// What the processes of a pool exchange. They are upgraded one by one, so only add to it.

/** The address of whichever scheduler leads. */
export const schedulerAddress = "scheduler";

/** A member on an agent, as `run` receives it. */
export interface AgentMember<Data> extends Member<Data> {
  /** Appends text to this attempt's log, as it is: end a line with `"\n"`. */
  readonly log: (text: string) => void;
}

/** The part of a member that is JSON. */
export type SentMember = Omit<Member<unknown>, "signal" | "checkpointed">;

/** From an agent to the scheduler: the attempt with this key has saved its work. */
export interface Checkpoint {
  readonly kind: "checkpoint";
  readonly key: string;
}

/** From the scheduler to an agent. `at` is the scheduler's time. `wait` returns an `Outcome`. */
export type AgentRequest =
  | { readonly kind: "ping" }
  | {
      readonly kind: "start";
      readonly member: SentMember;
      readonly at: Millis;
    }
  | { readonly kind: "stop"; readonly key: string; readonly cause: StopCause }
  | { readonly kind: "wait"; readonly key: string };

/** How an attempt ended. */
export interface Outcome {
  /** JSON text. */
  readonly result?: string | undefined;
  /** Why its result was not kept. */
  readonly dropped?: string | undefined;
  /** Absent if it succeeded. */
  readonly error?: string;
  readonly isRetryable?: boolean;
}

/** From a client to the scheduler. */
export type ClientRequest =
  | { readonly kind: "submit"; readonly job: JobOptions<unknown> | GroupedJobOptions<unknown> }
  | { readonly kind: "job" | "ended" | "cancel"; readonly id: string }
  | { readonly kind: "change"; readonly id: string; readonly known: Omit<JobChange, "why"> }
  | { readonly kind: "priority"; readonly id: string; readonly priority: number }
  | { readonly kind: "jobs" | "capacity" };

/** An agent's job in the queue of machines. Its id is the agent's address. */
export interface Registration {
  readonly machine: Machine;
  /** Set by the scheduler before it adds the machine, which it does only once. */
  readonly hasJoined?: true;
}

/** The progress of a registration: a counter or, once all its members have stopped, the reason. */
export type Heartbeat = number | "closed" | "expired";

/** A new address for an agent. It carries the heartbeat timeout, which both sides must agree on. */
export function newAgentAddress(timeoutMs: Millis): string {
  return `agent.${crypto.randomUUID()}.${timeoutMs}`;
}

/** The heartbeat timeout in an agent's address. */
export function timeoutOf(address: string): Millis {
  return Number(address.slice(address.lastIndexOf(".") + 1));
}
