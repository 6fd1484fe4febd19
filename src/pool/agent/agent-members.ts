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
  readonly run: (member: AgentMember<unknown>) => unknown;
  /** Tags their processes, for `stopOrphans`. */
  readonly owner: string;
  readonly lease?: Lease;
  readonly gpus: GpuWatch;
  readonly openLogs: (member: SentMember) => readonly LogWriter[];
}

/** What `runProcess` needs of its agent, by the member's signal, which survives a copy of the member. */
export const runContexts = new WeakMap<
  AbortSignal,
  Pick<MemberHost, "owner" | "lease"> & {
    readonly port: () => Promise<number | undefined>;
    readonly warn: (warning: string) => void;
  }
>();

/** An attempt that a request has named. Its `start`, `stop` and `wait` come in any order. */
interface Known {
  readonly outcome: PromiseWithResolvers<Outcome>;
  /** It was started, or stopped before that. */
  isDecided: boolean;
}

/** Ended attempts are remembered until they exceed both limits. */
const minRemembered = 10_000;
const minRememberedMs = 10 * 60_000;

/** The attempts of one agent session. Each runs at most once, however often it is requested. */
export class AgentMembers {
  private readonly known = new Map<string, Known>();
  private readonly running = new Map<string, AbortController>();
  private readonly ended = new Map<string, { requestedAt: Millis; endedAt: Millis }>();
  /** A start from this time or earlier may be that of a forgotten attempt, from a former leader. */
  private forgottenAt = -Infinity;
  private readonly ports = new Ports();

  constructor(private readonly host: MemberHost) {}

  /** The `MASTER_PORT` of this attempt's job, for the machine of rank 0. */
  async reservePort(key: string): Promise<number | undefined> {
    return this.ended.has(key) ? undefined : this.ports.reserve(key);
  }

  /** Resolves when the attempt has ended. */
  wait(key: string): Promise<Outcome> {
    return this.get(key).outcome.promise;
  }

  start({ member, at, port }: Start, checkpointed: () => void): void {
    const { key } = member;
    if (!this.markDecided(key)) return;
    if (at <= this.forgottenAt) this.end(key, at, { error: "its start arrived too late" });
    else
      void this.execute(member, port, checkpointed).then((outcome) => this.end(key, at, outcome));
  }

  stop(key: string, cause: StopCause): void {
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

  /** True only the first time. */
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

/** Returns or throws what a pool expects of its `start`. */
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
