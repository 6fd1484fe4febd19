import { tagWithSweep } from "../job/job-asks.js";
import type { JobContext } from "../job/job-context.js";
import type { JobController } from "../job/job-controller.js";
import { indexOf } from "../job/job-requests.js";
import type { JobSpec } from "../job/job-spec.js";
import type { Attempt } from "../job/member.js";
import { nodeRequest } from "../machines/machines.js";
import { type DeviceMark, wholeMachine } from "../machines/withheld-devices.js";
import { encodePreference } from "./avoid-machines.js";
import { BarredSweep, backlogMs } from "./barred-sweep.js";
import { FailingPlaces, type Hardware, isStreak, suspectAt } from "./failing-places.js";
import { allSweepsOf, sweepOf, sweepTagOf } from "./sweeps.js";

/** The key that stores the machines in quarantine, which the next `openPool` reopens. */
export const quarantineKey = "quarantined";

/** A later failure raises no suspicion. */
const quickFailureMs = 60_000;
/** A member that has run for this long clears its own hardware. */
const workedMs = 2 * 60_000;
/** After this long, it also counts against the hardware on which it has failed, as a success does. */
const proofMs = 10 * 60_000;

/**
 * Keeps jobs off a broken device or machine, which is always free and so would fail the whole backlog.
 * Exits cannot tell it from a bug in a script, so each step needs more evidence:
 *
 *   a quick failure                            the hardware is chosen last
 *   three in a row, within one backlog         suspect: that sweep gets it only for a trial per minute
 *   a member that failed there then works      quarantined: all jobs get it only for trials
 *   on other hardware
 *
 * A member that works on the hardware ends all three.
 */
export class Quarantine {
  private readonly failing = new FailingPlaces();
  private readonly sweeps = new Set<BarredSweep>();
  /** The failures that have used no retry. */
  private readonly failedTrials = new WeakSet<Attempt>();
  /** By machine, the last two jobs that have failed since anything worked on it. */
  private readonly failedJobs = new Map<string, number[]>();
  /** The machines that it has drained. */
  readonly machines = new Set<string>();
  private cancelCheck: (() => void) | undefined;
  private isClosed = false;

  constructor(
    private readonly context: Pick<
      JobContext,
      "outbox" | "timers" | "partition" | "warn" | "withheld"
    >,
    private readonly activeJobs: () => Iterable<JobController>,
  ) {}

  /** The value of `avoidTag` for first attempts, which tests whether jobs fail elsewhere too. */
  get preference(): string | undefined {
    const names = [...this.failedJobs].flatMap(([name, jobs]) => (jobs.length > 1 ? name : []));
    return names.length === 0 ? undefined : encodePreference(names.slice(-100));
  }

  /** The sweeps of a job that stay off some hardware. */
  barring(spec: JobSpec): BarredSweep[] {
    return [...this.sweeps].filter((it) => it.places.size > 0 && it.includes(spec));
  }

  /** The value of `sweepTag` for an ask, if it needs one. */
  tagOf(spec: JobSpec, key: string): string | undefined {
    if (this.barring(spec).length === 0) return undefined;
    return sweepTagOf(sweepOf(spec), this.failing.failuresOf({ spec, key }).size > 0);
  }

  /** Records an exit. For a failed trial, which uses no retry, returns the hardware that was tried. */
  recordExit(attempt: Attempt, failure: string | null): Hardware | undefined {
    const { machine, spec, placedAt, stopReason, isRetryable } = attempt;
    const { timers, withheld, partition } = this.context;
    if (this.isClosed || stopReason !== undefined || !isRetryable) return undefined;
    const ranMs = timers.now() - placedAt;
    if (failure === null) this.failing.recordSuccess(attempt);
    if (failure === null || ranMs >= workedMs) {
      this.recordWork(attempt, failure === null);
      return undefined;
    }
    const isLate = ranMs >= quickFailureMs && !this.failing.of(attempt).some((it) => it.pauses);
    const isOpen = partition()?.nodes.get(machine)?.schedulable || this.machines.has(machine);
    if (isLate || !isOpen || withheld.isOccupied(attempt)) return undefined;
    const jobs = new Set(this.failedJobs.get(machine)).add(spec.number);
    this.failedJobs.set(machine, [...jobs].slice(-2));
    const before = this.failing.failuresOf(attempt);
    const tried = this.failing
      .recordFailure(attempt, failure)
      .filter((it) => this.bar(it, attempt));
    this.publish(machine);
    // Never twice in a row on the same hardware, so that every job ends.
    const hardware = tried.find((it) => !this.failedTrials.has(before.get(it) ?? attempt));
    if (hardware) this.failedTrials.add(attempt);
    return hardware;
  }

  /** Ends the pauses and bars that have lost their reason. If nothing runs, all have. */
  review(): void {
    const restricted = [...this.failing.byName.values()].filter(({ pauses }) => pauses > 0);
    if (this.isClosed || restricted.length === 0) return;
    const isIdle = this.context.partition()?.allocationCount === 0;
    for (const sweep of this.sweeps) {
      sweep.review(() => this.running);
      // During the first pause, its jobs may still be arriving.
      const isNew = [...sweep.places.keys()].some(
        (it) => it.pauses === 1 && it.pause?.isDue === false,
      );
      const goesOn = isNew || this.someJob((it) => sweep.goesOnWith(it));
      if (isIdle || !goesOn || sweep.places.size === 0) this.sweeps.delete(sweep);
    }
    for (const hardware of restricted) {
      if (!hardware.isQuarantined && this.sweepsBarredFrom(hardware).length === 0)
        hardware.pauses = 0;
      const isDue =
        (hardware.pause?.isDue || isIdle) && (!hardware.isQuarantined || this.hasBacklog);
      if (isDue || hardware.pauses === 0) this.endPause(hardware);
    }
    for (const machine of new Set(restricted.map((it) => it.machine))) this.publish(machine);
    if (!isIdle) this.cancelCheck ??= this.context.timers.after(30_000, () => this.checkRunning());
  }

  /**
   * Forgets a machine's failures, and leaves its state to the caller.
   *
   * @param why  the failures of its devices outlast a machine that is only `closed`
   */
  forget(machine: string, why: "closed" | "resumed" | "removed"): void {
    if (this.machines.delete(machine)) this.persist();
    this.failedJobs.delete(machine);
    for (const [name, success] of this.failing.lastSuccesses)
      if (success.machine === machine) this.failing.lastSuccesses.delete(name);
    for (const hardware of this.failing.on(machine))
      if (why !== "closed" || !hardware.device) this.drop(hardware, why === "resumed");
    this.publish(machine);
  }

  /** Closes and reopens nothing more. The next `openPool` ends each quarantine. */
  close(): void {
    this.isClosed = true;
    this.cancelCheck?.();
  }

  /** Keeps the attempt's sweep off some hardware, if its failures call for that. True for a failed trial. */
  private bar(hardware: Hardware, attempt: Attempt): boolean {
    const { spec } = attempt;
    // Tries that a person submits one after another put no backlog at risk.
    const recent = hardware.failures.filter(
      ({ endedAt = 0 }) => endedAt >= spec.submittedAt - backlogMs,
    );
    if (!hardware.isQuarantined && !isStreak(recent)) return false;
    const own = recent.filter((it) => it.spec.user === spec.user).map((it) => sweepOf(it.spec));
    const id = new Set(own).size >= suspectAt ? allSweepsOf(spec) : sweepOf(spec);
    const sweep =
      [...this.sweeps].find((it) => id.startsWith(it.id)) ??
      new BarredSweep(id, spec, this.context, this.failing);
    sweep.lastFailed = spec;
    sweep.error = hardware.error;
    if (!sweep.places.has(hardware)) sweep.places.set(hardware, attempt);
    sweep.review(() => this.running);
    if (hardware.isQuarantined || sweep.places.has(hardware)) this.startPause(hardware);
    if (!sweep.places.has(hardware)) return false;
    if (!this.sweeps.has(sweep)) {
      this.sweeps.add(sweep);
      for (const job of this.activeJobs()) if (sweep.includes(job.spec)) tagWithSweep(job);
    }
    return hardware.isQuarantined || (recent.length > suspectAt && this.hasBacklog);
  }

  private checkRunning(): void {
    this.cancelCheck = undefined;
    for (const attempt of this.running) {
      const ranMs = this.context.timers.now() - attempt.placedAt;
      if (ranMs >= workedMs) this.recordWork(attempt, ranMs >= proofMs);
    }
    this.review();
  }

  /** Clears the attempt's hardware. If it `isProof`, quarantines that on which its member has failed. */
  private recordWork(attempt: Attempt, isProof: boolean): void {
    const { machine, spec, key, placedAt, endedAt } = attempt;
    if (endedAt !== undefined) this.failedJobs.delete(machine);
    for (const hardware of this.failing.of(attempt)) {
      // A member that was running all along does not show that new ones can start.
      if (hardware.pauses > 0 && hardware.failures.every((it) => it.placedAt > placedAt)) continue;
      this.drop(hardware, true);
      this.publish(machine);
    }
    if (!isProof) return;
    for (const [hardware, failed] of this.failing.failuresOf(attempt)) {
      if (
        hardware.isQuarantined ||
        !isStreak(hardware.failures) ||
        indexOf(failed.key) !== indexOf(key)
      )
        continue;
      this.endPause(hardware);
      Object.assign(hardware, { isQuarantined: true, pauses: 1 });
      this.startPause(hardware);
      this.publish(hardware.machine);
      this.context.warn(
        `${hardware.name} is quarantined, because jobs keep failing on it at once, and ${spec.id} then worked elsewhere: ${hardware.error}`,
      );
    }
  }

  /** Ten seconds, and then a minute. In a quarantine, it doubles up to 30 minutes. */
  private startPause(hardware: Hardware): void {
    if (hardware.pause) return;
    const { name, pauses, isQuarantined, error } = hardware;
    const minutes = isQuarantined ? Math.min(2 ** (pauses - 1), 30) : 1;
    const cancel = this.context.timers.after(pauses === 0 ? 10_000 : minutes * 60_000, () => {
      hardware.pause = { cancel, isDue: true };
      this.review();
    });
    hardware.pause = { cancel, isDue: false };
    hardware.pauses += 1;
    if (pauses === 1 && !isQuarantined)
      this.context.warn(`${name} is suspect, because ${this.markOf(hardware).why}: ${error}`);
  }

  private endPause(hardware: Hardware): void {
    hardware.pause?.cancel();
    hardware.pause = undefined;
  }

  private drop(hardware: Hardware, isCleared: boolean): void {
    this.endPause(hardware);
    Object.assign(hardware, { isCleared, failures: [] });
    this.failing.byName.delete(hardware.name);
    for (const { places } of this.sweeps) places.delete(hardware);
  }

  private get running(): Attempt[] {
    return [...this.activeJobs()]
      .flatMap(({ attempts }) => [...attempts.values()])
      .filter(({ stopReason }) => !stopReason);
  }

  private get hasBacklog(): boolean {
    return this.someJob(({ application }) => Boolean(application?.asks.size));
  }

  private someJob(test: (job: JobController) => boolean): boolean {
    for (const job of this.activeJobs()) if (test(job)) return true;
    return false;
  }

  private sweepsBarredFrom(hardware: Hardware): BarredSweep[] {
    return [...this.sweeps].filter(({ places }) => places.has(hardware));
  }

  /** Tells the scheduler the state of a machine's hardware. */
  private publish(machine: string): void {
    const failing = this.failing.on(machine).filter(({ device, pauses }) => device || pauses > 0);
    this.context.withheld.setSuspects(
      machine,
      failing.map((it) => this.markOf(it)),
    );
    const isDrained = failing.some((it) => !it.device && it.isQuarantined && it.pause);
    if (isDrained === this.machines.has(machine)) return;
    if (isDrained) this.machines.add(machine);
    else this.machines.delete(machine);
    this.context.outbox.send([
      nodeRequest(machine, isDrained ? "DRAIN_NODE" : "DRAIN_TO_SCHEDULABLE"),
    ]);
    this.persist();
  }

  private markOf(hardware: Hardware): DeviceMark {
    const { device = wholeMachine, failures, isQuarantined, pause, pauses } = hardware;
    const why = `jobs keep failing on it at once, most recently ${failures.at(-1)?.spec.id}`;
    if (isQuarantined && pause) return { ...device, cause: "quarantined", why };
    const barred = this.sweepsBarredFrom(hardware).flatMap(({ id }) =>
      pause ? [sweepTagOf(id, true), sweepTagOf(id, false)] : sweepTagOf(id, true),
    );
    return { ...device, cause: "suspect", barred, ...(pauses > 0 && { why }) };
  }

  private persist(): void {
    const { machines } = this;
    this.context.outbox.persist([quarantineKey, machines.size === 0 ? null : [...machines]]);
  }
}
