import type { Millis } from "../../core/base/time.js";
import { renderDuration } from "../../query/render-amount.js";
import { encodePreference } from "./avoid-machines.js";
import { DeviceQuarantine } from "./device-quarantine.js";
import type { JobContext } from "./job-context.js";
import type { JobController } from "./job-controller.js";
import { nodeRequest } from "./machines.js";
import type { Attempt } from "./member.js";
import { drainAt, longMs, observationMs, pauseAfter, quickFailureMs } from "./quarantine-policy.js";

/** The note that lists the machines in quarantine, which the next `openPool` reopens. */
export const quarantineNote = "quarantined";

/** After quick failures of this many jobs in a row, new jobs prefer other machines. */
const avoidAt = 2;

/** A machine on which nothing has worked since a quick failure. */
interface Suspect {
  /** The numbers of the latest jobs that failed there. */
  jobs: readonly number[];
  failedAt: Millis;
  /** How often it has been drained. */
  pauses: number;
  /** Set while it is drained. */
  cancelTimer?: (() => void) | undefined;
}

/**
 * Takes a broken machine out of the pool. Such a machine is always free, so it would get and fail
 * the whole backlog.
 *
 * Once three jobs in a row have failed on a machine at once, it is drained for ten seconds, and
 * then given a trial. If that fails too, while the work on another machine has gone on, the pause
 * becomes a minute and doubles with each further trial. Nothing is drained while more than half of
 * the machines fail, because the jobs are then the likelier cause. A failure that one device
 * explains does not count against its machine.
 */
export class Quarantine {
  /** The value of `avoidTag` for first attempts, which tests whether jobs fail elsewhere too. */
  preference: string | undefined;
  readonly devices: DeviceQuarantine;
  private readonly suspects = new Map<string, Suspect>();
  /** The machines on which a member has worked since the last quick failure there. */
  private readonly working = new Set<string>();
  private isClosed = false;

  constructor(
    private readonly context: Pick<
      JobContext,
      "outbox" | "timers" | "partition" | "warn" | "withheld"
    >,
    activeJobs: () => Iterable<JobController>,
  ) {
    this.devices = new DeviceQuarantine(context, activeJobs);
  }

  /** The machines that are drained. */
  get machines(): string[] {
    return [...this.suspects].filter(([, it]) => it.cancelTimer).map(([name]) => name);
  }

  /** Records an exit. Returns true for a failed trial, which is not the job's fault. */
  recordExit(attempt: Attempt, failure: string | null): boolean {
    const { machine, spec, placedAt, stopReason, isRetryable } = attempt;
    const now = this.context.timers.now();
    if (this.isClosed || stopReason !== undefined || !isRetryable) return false;
    const { withheld } = this.context;
    if (failure !== null && withheld.find(attempt)?.cause === "occupied") return false;
    const wasDrained = Boolean(this.suspects.get(machine)?.pauses);
    const isTrial = this.devices.recordExit(attempt, failure, wasDrained);
    if (failure !== null && this.devices.explains(attempt)) {
      if (this.suspects.get(machine)?.cancelTimer === undefined) this.clear(machine);
      return isTrial;
    }
    if (failure === null || now - placedAt >= longMs) {
      // During a pause, a member that was running all along does not show that new ones can start.
      if (this.suspects.get(machine)?.cancelTimer !== undefined) return false;
      this.working.add(machine);
      this.clear(machine);
      return false;
    }
    if (now - placedAt >= quickFailureMs && !wasDrained) return false;
    if (this.working.delete(machine)) this.acquit(spec.number);
    const suspect = this.suspects.get(machine) ?? { jobs: [], failedAt: now, pauses: 0 };
    this.suspects.set(machine, suspect);
    suspect.failedAt = now;
    suspect.jobs = [...new Set([...suspect.jobs, spec.number])].slice(-drainAt);
    const mayDrain = suspect.cancelTimer === undefined && suspect.jobs.length === drainAt;
    if (mayDrain && this.isAtFault(attempt, suspect)) this.drain(machine, suspect, failure);
    this.updatePreference();
    return suspect.cancelTimer !== undefined && suspect.pauses > 1;
  }

  /** Ends the pauses if jobs wait while nothing runs, since they need those very machines. */
  endIfStalled(): void {
    if (!this.isClosed) this.devices.review();
    if (this.isClosed || this.suspects.size === 0) return;
    const partition = this.context.partition();
    if (partition?.allocationCount !== 0) return;
    for (const [machine, suspect] of this.suspects) {
      if (suspect.cancelTimer === undefined) continue;
      if (![...partition.applications.rows()].some(({ asks }) => asks.size > 0)) return;
      this.reopen(machine, suspect);
    }
  }

  /** Leaves a machine as it is, because the user has drained, reopened or removed it. */
  forget(machine: string): void {
    this.working.delete(machine);
    this.clear(machine);
  }

  /** Drains and reopens no more machines. The next `openPool` ends their quarantine. */
  close(): void {
    this.isClosed = true;
    for (const { cancelTimer } of this.suspects.values()) cancelTimer?.();
  }

  /** The job has also failed on a machine that was working, so it is no evidence against others. */
  private acquit(job: number): void {
    for (const [machine, suspect] of this.suspects) {
      if (!suspect.jobs.includes(job)) continue;
      suspect.jobs = suspect.jobs.filter((other) => other !== job);
      if (suspect.cancelTimer !== undefined) this.reopen(machine, suspect);
    }
  }

  /** Whether few machines fail, and another job is doing well on one of the others. */
  private isAtFault({ machine, spec }: Attempt, { pauses }: Suspect): boolean {
    const partition = this.context.partition();
    if (!partition?.nodes.get(machine)?.schedulable) return false;
    const now = this.context.timers.now();
    const failing = [...this.suspects].filter(
      ([, { cancelTimer, failedAt }]) => cancelTimer || now - failedAt < longMs,
    );
    if (failing.length > partition.nodes.size / 2) return false;
    if (this.working.size > 0) return true;
    const names = new Set(failing.map(([name]) => name));
    for (const { id, allocations } of partition.applications.rows()) {
      for (const { nodeID, placedAt } of id === spec.id ? [] : allocations.rows())
        if (!names.has(nodeID) && (pauses === 0 || now - placedAt >= observationMs)) return true;
    }
    return false;
  }

  private drain(machine: string, suspect: Suspect, failure: string): void {
    const { outbox, timers, warn } = this.context;
    const { pauses } = suspect;
    const ms = pauseAfter(suspect.pauses++);
    suspect.cancelTimer = timers.after(ms, () => this.reopen(machine, suspect));
    outbox.send([nodeRequest(machine, "DRAIN_NODE")]);
    this.persist();
    const what = `machine ${JSON.stringify(machine)} is quarantined for ${renderDuration(ms)}`;
    if (pauses > 0) warn(`${what}, because jobs keep failing on it at once: ${failure}`);
  }

  private reopen(machine: string, suspect: Suspect): void {
    suspect.cancelTimer?.();
    suspect.cancelTimer = undefined;
    this.context.outbox.send([nodeRequest(machine, "DRAIN_TO_SCHEDULABLE")]);
    this.persist();
  }

  private clear(machine: string): void {
    const suspect = this.suspects.get(machine);
    if (suspect === undefined) return;
    this.suspects.delete(machine);
    this.updatePreference();
    suspect.cancelTimer?.();
    if (suspect.cancelTimer !== undefined) this.persist();
  }

  /** A machine on trial is not avoided, or it would never get the chance to recover. */
  private updatePreference(): void {
    const avoided = [...this.suspects].filter(([, it]) => it.jobs.length >= avoidAt && !it.pauses);
    const names = avoided.slice(-100).map(([name]) => name);
    this.preference = names.length === 0 ? undefined : encodePreference(names);
  }

  private persist(): void {
    const { machines } = this;
    this.context.outbox.persist([quarantineNote, machines.length === 0 ? null : machines]);
  }
}
