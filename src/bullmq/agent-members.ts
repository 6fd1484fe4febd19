import type { Millis } from "../core/base/time.js";
import { type Deferred, deferred } from "../host/deferred.js";
import { abortReasonOf, type StopCause } from "../host/pool/member.js";
import { NonRetryableError, renderError } from "../host/pool/member-errors.js";
import { encodeResult, maxResultLength } from "../host/pool/member-records.js";
import { atMost, type Database } from "./database.js";
import { type Lease, leases, monotonicNow } from "./lease.js";
import { MemberLog } from "./member-log.js";
import type { AgentMember, Outcome, SentMember } from "./messages.js";

/** An attempt that a request has named. Its `start`, `stop` and `wait` come in any order. */
interface Known {
  readonly outcome: Deferred<Outcome>;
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

  constructor(
    private readonly run: (member: AgentMember<unknown>) => unknown,
    private readonly database: Database,
    private readonly lease: Lease,
    private readonly onCheckpoint: (key: string) => void,
  ) {}

  /** Resolves when the attempt has ended. */
  wait(key: string): Promise<Outcome> {
    return this.get(key).outcome.promise;
  }

  /** @param at  the scheduler's time */
  start(member: SentMember, at: Millis): void {
    const { key } = member;
    if (!this.decide(key)) return;
    if (at <= this.forgottenAt) this.end(key, at, { error: "its start arrived too late" });
    else void this.execute(member).then((outcome) => this.end(key, at, outcome));
  }

  stop(key: string, cause: StopCause): void {
    if (this.decide(key)) this.end(key, -Infinity, { error: "stopped before it was started" });
    else this.running.get(key)?.abort(abortReasonOf(cause));
  }

  /** Aborts all members, and resolves when they have ended. */
  async stopAll(why: string): Promise<void> {
    const keys = [...this.running.keys()];
    for (const key of keys) this.stop(key, { kind: "machine", why });
    await Promise.all(keys.map((key) => this.wait(key)));
  }

  private get(key: string): Known {
    const known = this.known.get(key) ?? { outcome: deferred(), isDecided: false };
    this.known.set(key, known);
    return known;
  }

  /** True only the first time. */
  private decide(key: string): boolean {
    const known = this.get(key);
    const isFirst = !known.isDecided;
    known.isDecided = true;
    return isFirst;
  }

  private async execute(member: SentMember): Promise<Outcome> {
    const controller = new AbortController();
    const { signal } = controller;
    const log = new MemberLog(this.database, member.key);
    // JSON has turned the ranks that do not run into null.
    const peers = member.peers.map((peer) => peer ?? undefined);
    this.running.set(member.key, controller);
    leases.set(signal, this.lease);
    const checkpointed = (): void => this.onCheckpoint(member.key);
    try {
      const value = await this.run({ ...member, peers, signal, checkpointed, log: log.append });
      const { result, error } = encodeResult(value, maxResultLength);
      return { result, dropped: error };
    } catch (error) {
      return { error: renderError(error), isRetryable: !(error instanceof NonRetryableError) };
    } finally {
      if (log.written !== undefined) await atMost(5000, log.written);
    }
  }

  private end(key: string, requestedAt: Millis, outcome: Outcome): void {
    const now = monotonicNow();
    this.running.delete(key);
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
