// A broken GPU or machine fails each job at once, so it is always free, and would fail the whole
// *backlog* of waiting jobs. This file keeps jobs off such *hardware*: a device or, for jobs
// without devices, a machine. The pool sees only exits, which cannot tell broken hardware from a
// bug in a script. So each step that affects more jobs needs more evidence:
//
// 1. After a quick failure, a device is chosen last.
// 2. After three in a row that are not all of one member or gang (a *streak*), the hardware is
//    *suspect*, and the failing sweep (`sweepOf`) is *barred* from it.
// 3. If a member that failed there then works on other hardware, the hardware is *quarantined*, and
//    all jobs stay off it.
//
// A member that works on the hardware *clears* it, which ends all three. To give it that chance,
// steps 2 and 3 alternate between a *pause*, in which the jobs stay off, and a *trial*, in which
// the hardware is open to them. A member that fails a trial uses no retry.
//
// For example, three of 100 runs fail on GPU 3 within seconds. The other runs then stay off GPU 3,
// except for a trial after 10 seconds and then every minute. One of the three is retried and
// succeeds on GPU 0, so GPU 3 is quarantined.
//
// `recordExit` takes in the evidence, `review` lifts what has lost its reason, and `publish` tells
// the scheduler.

import { tagWithSweep } from "../job/job-asks.js";
import type { JobContext } from "../job/job-context.js";
import type { JobController } from "../job/job-controller.js";
import { indexOf } from "../job/job-requests.js";
import type { JobSpec } from "../job/job-spec.js";
import type { Attempt } from "../job/member.js";
import { publicErrorOf } from "../job/public-error.js";
import { nodeRequest } from "../machines/machines.js";
import { type DeviceMark, wholeMachine } from "../machines/withheld-devices.js";
import { encodePreference } from "./avoid-machines.js";
import { BarredSweep, backlogMs } from "./barred-sweep.js";
import { FailingPlaces, type Hardware, isStreak, suspectAt } from "./failing-places.js";
import { allSweepsOf, sweepOf, sweepTagOf } from "./sweeps.js";

/** The key that stores the machines in quarantine, which the next `openPool` reopens. */
export const quarantineKey = "quarantined";

/**
 * A failure is *quick* within this time of the attempt's start. A later one raises no suspicion.
 */
const quickFailureMs = 60_000;
/** A member that has run for this long clears its own hardware. */
const workedMs = 2 * 60_000;
/**
 * A member that has run for this long counts as a success against the hardware on which it failed.
 */
const proofMs = 10 * 60_000;

/** Keeps jobs off the devices and machines on which they keep failing. */
export class Quarantine {
  /** The evidence. A job's controller records each start in it. */
  readonly failing = new FailingPlaces();
  private readonly sweeps = new Set<BarredSweep>();
  private readonly failedTrials = new WeakSet<Attempt>();
  /** By machine, the numbers of the last two jobs that have failed since anything worked on it. */
  private readonly failedJobs = new Map<string, number[]>();
  /** The machines that are drained because they are quarantined. */
  readonly machines = new Set<string>();
  private cancelCheck: (() => void) | undefined;
  private isClosed = false;

  constructor(
    private readonly context: Pick<
      JobContext,
      "outbox" | "timers" | "partition" | "warn" | "withheld"
    >,
    private readonly activeJobs: () => IteratorObject<JobController>,
  ) {}

  /**
   * The ask tag that makes a first attempt prefer other machines than those on which two jobs in a
   * row have failed, which tests whether jobs fail elsewhere too. Undefined if there are none. It
   * names at most 100, to bound its size.
   */
  get preference(): string | undefined {
    const names = [...this.failedJobs].flatMap(([name, jobs]) => (jobs.length > 1 ? name : []));
    return names.length === 0 ? undefined : encodePreference(names.slice(-100));
  }

  barring(spec: JobSpec): BarredSweep[] {
    return [...this.sweeps].filter((it) => it.places.size > 0 && it.includes(spec));
  }

  /**
   * The tag by which the node filter keeps an ask off the hardware that its sweep is barred from.
   * Undefined if the job is in no barred sweep.
   */
  tagOf(spec: JobSpec, key: string): string | undefined {
    if (this.barring(spec).length === 0) return undefined;
    return sweepTagOf(sweepOf(spec), this.failing.failuresOf({ spec, key }).size > 0);
  }

  /**
   * Records an exit as evidence. If it is a failed trial, returns the hardware that was tried, and
   * the caller restarts the member without using a retry.
   *
   * @param failure  the error; null for a success
   */
  recordExit(attempt: Attempt, failure: string | null): Hardware | undefined {
    const { machine, spec, placedAt, stopReason, isRetryable } = attempt;
    const { timers, withheld, partition } = this.context;
    // An attempt that the pool has stopped, or that has thrown a `NonRetryableError`, says nothing
    // about its hardware.
    if (this.isClosed || stopReason !== undefined || !isRetryable) return undefined;
    const ranMs = (attempt.endedAt ?? timers.now()) - placedAt;
    // A success, or a long run even if it ends in a failure, shows that the hardware works.
    if (failure === null) this.failing.recordSuccess(attempt);
    if (failure === null || ranMs >= workedMs) {
      this.recordWork(attempt, failure === null);
      return undefined;
    }
    // A failure that was not quick counts only if some of its hardware is suspect or quarantined
    // already.
    const isLate = ranMs >= quickFailureMs && !this.failing.of(attempt).some((it) => it.pauses);
    // A failure on a machine that takes no work is ignored, unless its own quarantine has closed
    // it. So is one on a device that a process outside the pool has occupied, because that explains
    // the failure.
    const isOpen = partition()?.nodes.get(machine)?.schedulable || this.machines.has(machine);
    if (isLate || !isOpen || withheld.isOccupied(attempt)) return undefined;
    const jobs = new Set(this.failedJobs.get(machine)).add(spec.number);
    this.failedJobs.set(machine, [...jobs].slice(-2));
    // `before` must be read before this failure is recorded. The filter also sets the bars.
    const before = this.failing.failuresOf(attempt);
    const tried = this.failing
      .recordFailure(attempt, failure)
      .filter((it) => this.bar(it, attempt));
    this.publish(machine);
    // The same hardware never excuses a member from using a retry twice in a row, or a job with a
    // bug might never end. Without a previous failure, the lookup falls back to `attempt`, which is
    // not in the set yet, and so is excused.
    const hardware = tried.find((it) => !this.failedTrials.has(before.get(it) ?? attempt));
    if (hardware) this.failedTrials.add(attempt);
    return hardware;
  }

  /**
   * Ends the pauses that are due, and the bars that have lost their reason. If nothing runs, no
   * other hardware will become free, so no job is left waiting for any.
   */
  review(): void {
    const restricted = [...this.failing.byName.values()].filter(({ pauses }) => pauses > 0);
    if (this.isClosed || restricted.length === 0) return;
    const isIdle = this.context.partition()?.allocationCount === 0;
    for (const sweep of this.sweeps) {
      sweep.review(() => this.running);
      // Even without an active job, a bar lasts through the first pause of any of its hardware,
      // because more of the sweep's jobs may be arriving.
      const isNew = [...sweep.places.keys()].some(
        (it) => it.pauses === 1 && it.pause?.isDue === false,
      );
      const goesOn = isNew || this.activeJobs().some((it) => sweep.goesOnWith(it));
      if (isIdle || !goesOn || sweep.places.size === 0) this.sweeps.delete(sweep);
    }
    for (const hardware of restricted) {
      if (!hardware.isQuarantined && this.sweepsBarredFrom(hardware).length === 0)
        hardware.pauses = 0;
      // In a quarantine, a pause lasts until a job waits that can be the trial.
      const isDue =
        (hardware.pause?.isDue || isIdle) && (!hardware.isQuarantined || this.hasBacklog);
      if ((isDue && !this.wouldEvict(hardware)) || hardware.pauses === 0) this.endPause(hardware);
    }
    for (const machine of new Set(restricted.map((it) => it.machine))) this.publish(machine);
    // A long run is evidence before it exits, so look at the running members every 30 seconds.
    if (!isIdle) this.cancelCheck ??= this.context.timers.after(30_000, () => this.checkRunning());
  }

  /**
   * Forgets a machine's failures. The caller decides whether the node is schedulable.
   *
   * @param why  `closed`: the node's state is set for another reason, such as a drain, and the
   *   failures of its devices stay. `resumed`: the administrator has reopened it, which clears them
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

  /** Stops judging hardware. The next `openPool` ends each quarantine. */
  close(): void {
    this.isClosed = true;
    this.cancelCheck?.();
  }

  /**
   * Bars a failed attempt's sweep from some hardware, if the failures there call for that, and
   * starts a pause. Returns true if the attempt counts as a failed trial.
   */
  private bar(hardware: Hardware, attempt: Attempt): boolean {
    const { spec } = attempt;
    // Failures that ended more than `backlogMs` before this job was submitted do not count: a
    // person who submits one try after another puts no backlog at risk.
    const recent = hardware.failures.filter(
      ({ endedAt = 0 }) => endedAt >= spec.submittedAt - backlogMs,
    );
    if (!hardware.isQuarantined && !isStreak(recent)) return false;
    // All jobs of the user are barred if three different sweeps of that user have failed here.
    // `startsWith` finds an existing bar of either kind.
    const own = recent.filter((it) => it.spec.user === spec.user).map((it) => sweepOf(it.spec));
    const id = new Set(own).size >= suspectAt ? allSweepsOf(spec) : sweepOf(spec);
    const sweep =
      [...this.sweeps].find((it) => id.startsWith(it.id)) ??
      new BarredSweep(id, spec, this.context, this.failing);
    sweep.lastFailed = spec;
    sweep.error = hardware.error;
    sweep.publicError = publicErrorOf(attempt, hardware.error);
    // The review removes the new bar again if the script is the likelier cause, or if the job fits
    // nowhere else. Quarantined hardware pauses even then.
    if (!sweep.places.has(hardware)) sweep.places.set(hardware, attempt);
    sweep.review(() => this.running);
    if (hardware.isQuarantined || sweep.places.has(hardware)) this.startPause(hardware);
    if (!sweep.places.has(hardware)) return false;
    if (!this.sweeps.has(sweep)) {
      this.sweeps.add(sweep);
      for (const job of this.activeJobs()) if (sweep.includes(job.spec)) tagWithSweep(job);
    }
    // In a quarantine, each failure is a failed trial. On suspect hardware, the first three raised
    // the suspicion, and are no trials. A later one is, if other jobs are waiting.
    return hardware.isQuarantined || (recent.length > suspectAt && this.hasBacklog);
  }

  /**
   * Whether a sweep that preempts is barred from this hardware, and another job runs on it. The bar
   * then stays, or the sweep would evict that job for each attempt, and fail again.
   */
  private wouldEvict(hardware: Hardware): boolean {
    const sweeps = this.sweepsBarredFrom(hardware);
    const isBarred = (spec: JobSpec): boolean => sweeps.some((it) => it.includes(spec));
    return (
      sweeps.length > 0 &&
      this.activeJobs().some(({ progress, spec }) => progress.hasEvicted && isBarred(spec)) &&
      this.running.some((it) => !isBarred(it.spec) && this.failing.of(it).includes(hardware))
    );
  }

  private checkRunning(): void {
    this.cancelCheck = undefined;
    for (const attempt of this.running) {
      const ranMs = this.context.timers.now() - attempt.placedAt;
      if (ranMs >= workedMs) this.recordWork(attempt, ranMs >= proofMs);
    }
    this.review();
  }

  /**
   * Clears the hardware of an attempt that has worked.
   *
   * @param isProof  the attempt has succeeded or run for `proofMs`. Hardware with a streak, on
   *   which the same member has failed, is then quarantined
   */
  private recordWork(attempt: Attempt, isProof: boolean): void {
    const { machine, spec, key, placedAt, endedAt } = attempt;
    if (endedAt !== undefined) this.failedJobs.delete(machine);
    for (const hardware of this.failing.of(attempt)) {
      // Suspect or quarantined hardware is not cleared by a member that started before all the
      // failures there, because that does not show that new members can start.
      if (hardware.pauses > 0 && hardware.failures.every((it) => it.placedAt > placedAt)) continue;
      if (this.wouldEvict(hardware)) continue;
      this.drop(hardware, true);
      this.publish(machine);
    }
    if (!isProof) return;
    for (const [hardware, failed] of this.failing.failuresOf(attempt)) {
      // A gang's failures include those of all its ranks, but only the rank that failed there
      // proves anything. A member that has shared the device may have run out of memory.
      if (
        hardware.isQuarantined ||
        failed.hasSharedDevice ||
        !isStreak(hardware.failures) ||
        indexOf(failed.key) !== indexOf(key)
      )
        continue;
      this.endPause(hardware);
      // With `pauses` at 1, the first pause of the quarantine lasts one minute.
      Object.assign(hardware, { isQuarantined: true, pauses: 1 });
      this.startPause(hardware);
      this.publish(hardware.machine);
      this.context.warn(
        `${hardware.name} is quarantined, because jobs keep failing on it at once, and ${spec.id} then worked elsewhere: ${hardware.error}`,
      );
    }
  }

  /**
   * Starts a pause, unless one is running. For suspect hardware, the first lasts ten seconds and
   * each later one a minute. In a quarantine, they double from one minute up to 30.
   */
  private startPause(hardware: Hardware): void {
    if (hardware.pause) return;
    const { name, pauses, isQuarantined, error } = hardware;
    const minutes = isQuarantined ? Math.min(2 ** (pauses - 1), 30) : 1;
    // The timer only marks the pause as due. `review` decides when it ends and the trial begins.
    const cancel = this.context.timers.after(pauses === 0 ? 10_000 : minutes * 60_000, () => {
      hardware.pause = { cancel, isDue: true };
      this.review();
    });
    hardware.pause = { cancel, isDue: false };
    hardware.pauses += 1;
    // Warn once, at the second pause, when a trial has failed too.
    if (pauses === 1 && !isQuarantined)
      this.context.warn(`${name} is suspect, because ${this.markOf(hardware).why}: ${error}`);
  }

  private endPause(hardware: Hardware): void {
    hardware.pause?.cancel();
    hardware.pause = undefined;
  }

  /**
   * Forgets the failures of some hardware, and lifts its pause and its bars.
   *
   * @param isCleared  the hardware is taken to work, so a member that fails there again is to blame
   */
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
    return this.activeJobs().some(({ application }) => Boolean(application?.asks.size));
  }

  private sweepsBarredFrom(hardware: Hardware): BarredSweep[] {
    return [...this.sweeps].filter(({ places }) => places.has(hardware));
  }

  /**
   * Tells the scheduler the state of a machine's hardware: it marks the failing devices, and drains
   * a quarantined machine for the length of each pause.
   */
  private publish(machine: string): void {
    // A device is marked from its first failure, so that it is chosen last. A whole machine is
    // marked only once it is suspect or quarantined.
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

  /**
   * The mark that tells the node filter which asks may use some hardware. During a pause, a
   * quarantine keeps off all asks, and a suspicion those of the barred sweeps. During a trial, only
   * their members that have failed before stay off, so that the trial goes to a fresh one.
   */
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
