// An agent talks to the scheduler only through BullMQ's database. A *session* is one stay of the
// agent in the pool, and after an outage the agent opens a new one.
//
// 1. `open` takes a new address, and adds the machine's `Registration`, which the scheduler polls.
// 2. `handle` answers the scheduler's requests, such as to start or stop a member.
// 3. `sendHeartbeats` writes heartbeats into the registration. Each write that succeeds renews the
//    lease.
// 4. `end` stops all members, and then writes why as its last heartbeat. That happens when the
//    agent is closed, when the lease expires, and when the registration has been deleted.
//
// The lease ends before the scheduler gives up on the machine, so that a member does not run in two
// places. By default, a session without heartbeats aborts its members after 5m30s, and the
// scheduler restarts them elsewhere after 6m30s.

import { setTimeout as sleep } from "node:timers/promises";
import type { Millis } from "../core/base/time.js";
import { AgentMembers } from "../pool/agent/agent-members.js";
import { atMost } from "../pool/agent/at-most.js";
import type { AgentMember } from "../pool/agent/attempt.js";
import type { GpuWatch } from "../pool/agent/gpu-watch.js";
import { Lease, monotonicNow } from "../pool/agent/lease.js";
import type { LogFiles } from "../pool/agent/log-files.js";
import type { LeaseTimes } from "../pool/machines/lease-times.js";
import type { Machine } from "../pool/machines/machines.js";
import {
  type AgentReplies,
  type AgentRequest,
  type Checkpoint,
  dispatch,
  type Handlers,
  type Heartbeat,
  newAgentAddress,
  protocolVersion,
  type Registration,
  schedulerAddress,
} from "../pool/remote/messages.js";
import type { ConnectionSettings } from "./connection-options.js";
import { Database } from "./database.js";
import { Endpoint } from "./endpoint.js";
import { MemberLog } from "./member-log.js";
import { describeProcess, retirePredecessors } from "./predecessors.js";

/** The validated options of an agent. */
export interface AgentSettings extends ConnectionSettings, LeaseTimes {
  readonly machine: Machine;
  readonly run: (member: AgentMember<unknown>) => unknown;
  /** The time between two heartbeats. */
  readonly intervalMs: Millis;
  /** Where whole logs are kept; undefined if only their tails are, in the database. */
  readonly logFiles: LogFiles | undefined;
  readonly gpus: GpuWatch;
}

/** BullMQ's code for a job that does not exist. */
const jobNotExist = -1;

/**
 * One registration of a machine, with its own address and lease. Once it has ended it runs nothing
 * more, so requests that were meant for it cannot reach the machine's next session.
 */
export class AgentSession {
  readonly address: string;
  private readonly lease: Lease;
  private readonly members: AgentMembers;
  private readonly endpoint: Endpoint<AgentRequest>;
  private isEnding = false;
  private readonly heartbeats = new AbortController();
  private readonly done = Promise.withResolvers<void>();
  private lastBeat: Promise<void> | undefined;
  private expiry: NodeJS.Timeout | undefined;

  private constructor(
    private readonly database: Database,
    private readonly settings: AgentSettings,
  ) {
    this.address = newAgentAddress(settings.timeoutMs);
    this.lease = new Lease(settings);
    const { run, logFiles, gpus } = settings;
    this.members = new AgentMembers({
      run,
      gpus,
      owner: this.address,
      lease: this.lease,
      openLogs: (member) => [
        ...(logFiles ? [logFiles.create(member.key)] : []),
        new MemberLog(database, member),
      ],
    });
    this.endpoint = new Endpoint(database, this.address, (request) => this.handle(request));
  }

  /**
   * Opens a session, or rejects if it cannot connect and register.
   *
   * @param previous  the address of the last session, which may not have reported its end
   */
  static async open(settings: AgentSettings, previous?: string): Promise<AgentSession> {
    const database = await Database.connect(settings);
    const session = new AgentSession(database, settings);
    const { machine, intervalMs } = settings;
    const registration: Registration = {
      machine,
      version: protocolVersion,
      gpus: settings.gpus.report,
      intervalMs,
      process: describeProcess(),
    };
    const register = (jobId: string, entry: Registration): Promise<unknown> =>
      database.machines.add("machine", { json: JSON.stringify(entry) }, { jobId });
    try {
      await session.endpoint.open();
      if (previous !== undefined) {
        // Report the end of the last session, so that the scheduler need not wait for its timeout.
        // The report is a heartbeat, which needs that session's registration. The database may have
        // lost it, so it is added again, which does nothing if it exists. `hasJoined` keeps the
        // scheduler from taking it for a new agent.
        await register(previous, { machine, hasJoined: true });
        await session.beat("expired", previous);
      }
      await register(session.address, registration);
    } catch (error) {
      await session.end("closed", "the agent could not register");
      throw error;
    }
    session.watchLease();
    void session.sendHeartbeats();
    retirePredecessors(database, registration).catch(database.report);
    return session;
  }

  /** Resolves when it has ended, and all its members have stopped. */
  get ended(): Promise<void> {
    return this.done.promise;
  }

  /**
   * Stops the members, and leaves the pool. Their exits are not reported, since they would count as
   * failures, whereas losing a machine uses no retry. Each step that needs the database has a time
   * limit, because the database may be down.
   *
   * @param last  the final heartbeat, "closed" or "expired"
   * @param why  the reason that the members get
   */
  async end(last: Heartbeat, why: string): Promise<void> {
    if (this.isEnding) return this.ended;
    this.isEnding = true;
    clearTimeout(this.expiry);
    // An expired session stops its heartbeats at once. A closed one keeps sending them, and so
    // renews its lease, until its members have stopped, which may take long.
    if (last === "expired") this.heartbeats.abort();
    await Promise.all([atMost(2000, this.endpoint.close()), this.members.stopAll(why)]);
    this.heartbeats.abort();
    // A heartbeat that is still on its way would overwrite the final one.
    await atMost(1000, this.lastBeat);
    await atMost(2000, this.beat(last));
    await this.database.close(this.address);
    this.done.resolve();
  }

  private handle(request: AgentRequest): unknown {
    const { members, settings } = this;
    const handlers: Handlers<AgentRequest, AgentReplies> = {
      ping: () => undefined,
      port: ({ key }) => members.reservePort(key),
      log: ({ key, offset }) => settings.logFiles?.read(key, offset),
      start: (start) => members.start(start, () => this.reportCheckpoint(start.member.key)),
      stop: ({ key, cause }) => members.stop(key, cause),
      gpus: ({ after }) => settings.gpus.after(after),
      wait: async ({ key }) => {
        const outcome = await members.wait(key);
        // The member may have been killed because the lease ran out, which must not count as its
        // failure. `checkLease` then ends the session, and the closed endpoint sends no outcome.
        this.checkLease();
        return { ...outcome, gpus: settings.gpus.report };
      },
    };
    // After the process was suspended, a request can arrive before the lease's timer has fired, so
    // the lease is checked first.
    return this.checkLease() ? dispatch(handlers, request) : undefined;
  }

  /**
   * Tells the scheduler that a member has saved its work. The scheduler dates the message on
   * arrival, so it is repeated for only ten seconds. A lost message costs no work.
   */
  private reportCheckpoint(key: string): void {
    const request: Checkpoint = { kind: "checkpoint", key };
    const timeout = { timeoutMs: 10_000, message: "no scheduler answered" };
    this.endpoint.call(schedulerAddress, request, timeout).catch(() => undefined);
  }

  /** Ends the session if its lease has expired. Returns whether the session goes on. */
  private checkLease(): boolean {
    if (this.lease.remainingMs <= 0) this.expire("its agent could not send a heartbeat in time");
    return !this.isEnding;
  }

  /** Checks the lease whenever it would expire, had it not been renewed. */
  private watchLease(): void {
    if (this.checkLease())
      this.expiry = setTimeout(() => this.watchLease(), this.lease.remainingMs);
  }

  private expire(why: string): void {
    if (this.isEnding) return;
    void this.end("expired", why);
    const name = JSON.stringify(this.settings.machine.name);
    this.settings.warn(`machine ${name} stops its members and will join again: ${why}`);
  }

  private async sendHeartbeats(): Promise<void> {
    const { signal } = this.heartbeats;
    const { intervalMs } = this.settings;
    for (let count = 1; !signal.aborted; count++) {
      const sentAt = monotonicNow();
      // The write is not awaited, so that one statement that hangs does not cost the lease.
      // A negative count tells the scheduler to place nothing more here.
      this.lastBeat = this.beat(this.isEnding ? -count : count).then(
        () => this.lease.renew(sentAt),
        (error) => {
          if (error?.code === jobNotExist) this.expire("it was removed from the pool");
          else this.database.report(error);
        },
      );
      await sleep(intervalMs, undefined, { signal }).catch(() => undefined);
    }
  }

  private beat(heartbeat: Heartbeat, address = this.address): Promise<void> {
    return this.database.machines.updateJobProgress(address, heartbeat);
  }
}
