// Runs a pool's members in an agent. Messages between the agent and the pool may be lost, repeated
// or reordered, and the pool may fail over to another process. Yet an attempt must never run twice.
//
// So the first `start` or `stop` for a key *decides* it. A later `start` does nothing, and a `stop`
// that comes first ends the attempt without running it. `wait` may come at any time, and returns
// the same outcome to every caller.
//
// Ended attempts cannot be remembered for ever. When one is forgotten, the time of its start order
// is kept in `forgottenAt`. An unknown start that is no newer than that could be a repetition, so
// it fails instead of running.

import type { Millis } from "../../core/base/time.js";
import { renderError } from "../../host/render-error.js";
import { abortReasonOf, type StopCause } from "../job/member.js";
import { ExitError, NonRetryableError } from "../job/member-errors.js";
import { encodeResult, maxResultLength, WarnedResult } from "../job/member-records.js";
import type { AgentMember, LogWriter, Outcome, SentMember, Start } from "./attempt.js";
import type { GpuWatch } from "./gpu-watch.js";
import { type Lease, monotonicNow } from "./lease.js";
import { Ports } from "./ports.js";

/** Where members run. */
export interface MemberHost {
  /** Runs a member, and settles when it has ended. */
  readonly run: (member: AgentMember<unknown>) => unknown;
  /**
   * A tag for the members' processes, by which `stopOrphans` finds those that an agent has left.
   */
  readonly owner: string;
  readonly lease?: Lease;
  readonly gpus: GpuWatch;
  readonly openLogs: (member: SentMember) => readonly LogWriter[];
}

/**
 * What `runProcess` needs of the agent that runs a member. The key is the member's signal, because
 * the user's code may pass on a copy of the member, which still has the same signal. A member that
 * runs without an agent has no entry.
 */
export const runContexts = new WeakMap<
  AbortSignal,
  Pick<MemberHost, "owner" | "lease"> & {
    readonly port: () => Promise<number | undefined>;
    readonly warn: (warning: string) => void;
  }
>();

/** An attempt that a request has named. */
interface Known {
  readonly outcome: PromiseWithResolvers<Outcome>;
  /** Whether it was started, or stopped before that. */
  isDecided: boolean;
}

/**
 * An ended attempt is forgotten once it is both older than ten minutes and not among the last
 * 10,000.
 */
const minRemembered = 10_000;
const minRememberedMs = 10 * 60_000;

/** The attempts of one agent session. */
export class AgentMembers {
  private readonly known = new Map<string, Known>();
  private readonly running = new Map<string, AbortController>();
  /**
   * The ended attempts, oldest first. `requestedAt` is the scheduler's time of the start order, and
   * `endedAt` is by this machine's monotonic clock.
   */
  private readonly ended = new Map<string, { requestedAt: Millis; endedAt: Millis }>();
  private forgottenAt = -Infinity;
  private readonly ports = new Ports();

  constructor(private readonly host: MemberHost) {}

  /**
   * Reserves the `MASTER_PORT` for this attempt's job, on the machine of rank 0. The port is
   * released when the attempt ends, so one that has already ended gets none.
   */
  async reservePort(key: string): Promise<number | undefined> {
    return this.ended.has(key) ? undefined : this.ports.reserve(key);
  }

  wait(key: string): Promise<Outcome> {
    return this.get(key).outcome.promise;
  }

  /**
   * Runs an attempt, unless it has already been started or stopped.
   *
   * @param checkpointed  called each time the member reports that it has saved its work
   */
  start({ member, at, port }: Start, checkpointed: () => void): void {
    const { key } = member;
    if (!this.markDecided(key)) return;
    if (at <= this.forgottenAt) this.end(key, at, { error: "its start arrived too late" });
    else
      void this.execute(member, port, checkpointed).then((outcome) => this.end(key, at, outcome));
  }

  /** Aborts an attempt's signal. If it has not started yet, it ends now and will never start. */
  stop(key: string, cause: StopCause): void {
    // No start order has been seen, so forgetting this attempt must not move `forgottenAt`.
    if (this.markDecided(key)) this.end(key, -Infinity, { error: "stopped before it was started" });
    else this.running.get(key)?.abort(abortReasonOf(cause));
  }

  /** Aborts all members, and resolves when they have ended. */
  async stopAll(why: string): Promise<void> {
    const keys = [...this.running.keys()];
    for (const key of keys) this.stop(key, { kind: "machine", why });
    await Promise.all(keys.map((key) => this.wait(key)));
  }

  private get(key: string): Known {
    return this.known.getOrInsertComputed(key, () => ({
      outcome: Promise.withResolvers(),
      isDecided: false,
    }));
  }

  /** Marks an attempt as started or stopped. Returns true only the first time. */
  private markDecided(key: string): boolean {
    const known = this.get(key);
    const isFirst = !known.isDecided;
    known.isDecided = true;
    return isFirst;
  }

  private async execute(
    member: SentMember,
    port: number | undefined,
    checkpointed: () => void,
  ): Promise<Outcome> {
    const controller = new AbortController();
    const { signal } = controller;
    let logs: readonly LogWriter[] = [];
    const log = (text: string): void => {
      for (const each of logs) each.append(String(text));
    };
    // JSON has turned the ranks that do not run into null.
    const peers = member.peers.map((peer) => peer ?? undefined);
    this.running.set(member.key, controller);
    const isAllHere = peers.every((peer) => peer === member.machine);
    const warnings: string[] = [];
    runContexts.set(signal, {
      ...this.host,
      // If the order has no port, this machine can choose one only if the whole job runs here.
      port: async () => port ?? (isAllHere ? this.reservePort(member.key) : undefined),
      warn: (warning) => warnings.push(warning),
    });
    try {
      logs = this.host.openLogs(member);
      const value = await this.host.gpus.during(member, () =>
        this.host.run({ ...member, peers, signal, checkpointed, log }),
      );
      const { result, error } = encodeResult(value, maxResultLength);
      return { result, dropped: error, warning: warnings[0] };
    } catch (error) {
      const exit = error instanceof ExitError ? error.exit : undefined;
      return {
        error: renderError(error),
        exit,
        isRetryable: !(error instanceof NonRetryableError),
      };
    } finally {
      for (const each of logs) await each.end();
    }
  }

  private end(key: string, requestedAt: Millis, outcome: Outcome): void {
    const now = monotonicNow();
    this.running.delete(key);
    this.ports.release(key);
    this.get(key).outcome.resolve(outcome);
    this.ended.set(key, { requestedAt, endedAt: now });
    for (const [oldest, { requestedAt: at, endedAt }] of this.ended) {
      if (this.ended.size <= minRemembered || now - endedAt < minRememberedMs) break;
      this.forgottenAt = Math.max(this.forgottenAt, at);
      this.ended.delete(oldest);
      this.known.delete(oldest);
    }
  }
}

/**
 * Turns an agent's outcome into what a pool expects of its `start`: returns the member's result,
 * wrapped with its warning if it has one, or throws its error.
 */
export function decodeOutcome<Result>({
  result,
  dropped,
  warning = dropped,
  error,
  isRetryable = true,
  exit = {},
}: Outcome): Result {
  if (error !== undefined)
    throw isRetryable ? new ExitError(error, exit) : new NonRetryableError(error);
  const value = result === undefined ? undefined : JSON.parse(result);
  return warning === undefined ? value : (new WarnedResult(value, dropped ?? warning) as Result);
}
