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

  /** @param previous  the address of the last session, which may not have reported its end */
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
        // The database may have lost the entry.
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

  /** Stops the members without reporting them, since losing a machine uses no retry. */
  async end(last: Heartbeat, why: string): Promise<void> {
    if (this.isEnding) return this.ended;
    this.isEnding = true;
    clearTimeout(this.expiry);
    // An agent that is closed keeps its lease, because its members may need long to stop.
    if (last === "expired") this.heartbeats.abort();
    await Promise.all([atMost(2000, this.endpoint.close()), this.members.stopAll(why)]);
    this.heartbeats.abort();
    // A heartbeat that is still on its way would overwrite the last word.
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
        this.checkLease();
        return { ...outcome, gpus: settings.gpus.report };
      },
    };
    // After a pause of the process, a request can precede the timer of the lease.
    return this.checkLease() ? dispatch(handlers, request) : undefined;
  }

  /** The scheduler dates it on arrival, so it is not repeated for long. A loss costs no work. */
  private reportCheckpoint(key: string): void {
    const request: Checkpoint = { kind: "checkpoint", key };
    const timeout = { timeoutMs: 10_000, message: "no scheduler answered" };
    this.endpoint.call(schedulerAddress, request, timeout).catch(() => undefined);
  }

  private checkLease(): boolean {
    if (this.lease.remainingMs <= 0) this.expire("its agent could not send a heartbeat in time");
    return !this.isEnding;
  }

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
      // It is not awaited, so that one statement that hangs does not cost the lease.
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
