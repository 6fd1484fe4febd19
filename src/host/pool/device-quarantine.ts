import { amountOf } from "../../core/model/resources/resources.js";
import { renderDuration } from "../../query/render-amount.js";
import {
  type Evidence,
  type FailingDevice,
  failsSweep,
  judgeDevice,
  memberOf,
} from "./device-verdict.js";
import { tagWithSweep } from "./job-asks.js";
import type { JobContext } from "./job-context.js";
import type { JobController } from "./job-controller.js";
import { attemptOf } from "./job-requests.js";
import type { JobSpec } from "./job-spec.js";
import type { Attempt } from "./member.js";
import { drainAt, longMs, pauseAfter, quickFailureMs } from "./quarantine-policy.js";
import { sweepOf, sweepTagOf } from "./sweeps.js";
import { type DeviceMark, deviceName, devicesOf } from "./withheld-devices.js";

interface Suspect extends FailingDevice {
  /** Of the latest failure. */
  error: string;
  /** The sweeps that stay off it during a pause. */
  readonly sweeps: Set<number>;
  pauses: number;
  /** Absent during a trial. Once it is due to end, the next waiting job is the trial. */
  pause?: { readonly cancel: () => void; isDue: boolean } | undefined;
}

/**
 * The part of the quarantine that takes out a single device, such as a GPU that looks free and
 * fails every job. After one quick failure, a device is chosen last. After three in a row,
 * `judgeDevice` decides which jobs stay off it, with the pauses and trials of a machine.
 */
export class DeviceQuarantine {
  /** This and the next are by `deviceName`. */
  private readonly suspects = new Map<string, Suspect>();
  private readonly lastSuccesses = new Map<string, Attempt>();

  constructor(
    private readonly context: Pick<JobContext, "timers" | "partition" | "warn" | "withheld">,
    private readonly activeJobs: () => Iterable<JobController>,
  ) {}

  /** Whether some device bars the sweep of this job. */
  bars(spec: JobSpec): boolean {
    for (const { sweeps } of this.suspects.values()) if (sweeps.has(sweepOf(spec))) return true;
    return false;
  }

  /** Whether one of the attempt's devices may explain its failure. */
  explains(attempt: Attempt): boolean {
    return this.suspectsOf(attempt).some(({ pause }) => pause);
  }

  /**
   * Records an exit. Returns true for a failed trial.
   *
   * @param wasDrained  its machine is on trial, so the other devices have had no chance to fail lately
   */
  recordExit(attempt: Attempt, failure: string | null, wasDrained: boolean): boolean {
    const { machine, spec, placedAt, endedAt = placedAt } = attempt;
    const devices = devicesOf(attempt);
    if (devices.size === 0) return false;
    if (failure === null || endedAt - placedAt >= longMs) {
      for (const name of devices.keys()) {
        this.clear(name);
        this.lastSuccesses.set(name, attempt);
      }
      this.judge(machine, []);
      return false;
    }
    const known = this.suspectsOf(attempt);
    // A late failure starts no suspicion, but it shows that a sweep fails here too.
    const isLate = endedAt - placedAt >= quickFailureMs && !known.some(({ pauses }) => pauses > 0);
    if (isLate && !this.bars(spec)) return false;
    if (known.length === 0) this.acquit(attempt);
    const isTrial = known.some(({ pauses }) => pauses > 0);
    for (const [name, device] of devices) {
      const fresh: Suspect = {
        machine,
        device,
        failures: [],
        error: "",
        sweeps: new Set(),
        pauses: 0,
      };
      const suspect = this.suspects.get(name) ?? fresh;
      suspect.failures = [...suspect.failures, attempt].slice(-drainAt);
      suspect.error = failure;
      this.suspects.set(name, suspect);
      this.lastSuccesses.delete(name);
    }
    // If no device of the machine is left, the quarantine of the machine takes over.
    const own = this.suspectsOf(attempt);
    const blamed = wasDrained ? this.suspectsOn(machine) : own;
    this.judge(
      machine,
      own.filter((it) => !isLate && this.shareOf(it, blamed) < 1),
    );
    // Without proof against the device, a job that is not part of a sweep is allowed to fail.
    return (
      isTrial &&
      own.some((it) => it.pause && (it.verdict === "quarantined" || this.goesOn(sweepOf(spec))))
    );
  }

  /** Gives devices a trial if jobs wait, and either their pause is over or nothing runs. */
  review(): void {
    const isIdle = this.context.partition()?.allocationCount === 0;
    const judged = [...this.suspects.values()].filter(({ verdict }) => verdict);
    for (const suspect of judged) {
      const { pause, pauses, sweeps } = suspect;
      if (pause && (pause.isDue || isIdle) && this.hasBacklog) this.reopen(suspect);
      // A sweep that was cancelled may come back corrected. At first, its runs may still be arriving.
      if (pauses > 1) for (const sweep of sweeps) if (!this.goesOn(sweep)) sweeps.delete(sweep);
    }
    for (const machine of new Set(judged.map((it) => it.machine))) this.publish(machine);
  }

  /** Returns a machine's devices, and forgets what has happened on them. */
  forget(machine: string): void {
    for (const [name, it] of [...this.suspects, ...this.lastSuccesses])
      if (it.machine === machine) this.clear(name);
    this.publish(machine);
  }

  /** Judges the devices that have just failed, and those that wait for evidence. */
  private judge(machine: string, failed: readonly Suspect[]): void {
    const due = [...this.suspects.values()].filter(
      (it) => it.pause || (failed.includes(it) && this.keepsFailing(it)),
    );
    const failing = [...this.suspects.values()].filter((it) => this.isFailing(it));
    let evidence: Evidence | undefined;
    for (const suspect of due) {
      // If most devices fail, the jobs or the whole machine are the likelier cause.
      const mayClose = this.shareOf(suspect, failing) <= 1 / 2;
      if (suspect.pause && suspect.verdict === "quarantined" && mayClose) continue;
      evidence ??= { now: this.context.timers.now(), failing, others: this.listOthers() };
      const verdict = judgeDevice(suspect, evidence, mayClose);
      if (verdict === undefined) this.dismiss(suspect);
      else if (verdict !== suspect.verdict || failed.includes(suspect))
        this.withhold(suspect, verdict);
    }
    this.publish(machine);
  }

  private keepsFailing({ failures, pauses }: Suspect): boolean {
    if (failures.length < drainAt) return false;
    // One job may be the cause itself. Its trials go on only to protect its retries, or other jobs.
    return (
      new Set(failures.map(memberOf)).size > 1 ||
      (pauses > 0 &&
        (failures.some(({ spec }) => spec.retries > 0 || this.goesOn(sweepOf(spec))) ||
          this.hasBacklog))
    );
  }

  private isFailing({ verdict, failures }: Suspect): boolean {
    const failedAt = failures.at(-1)?.endedAt ?? -Infinity;
    const memoryMs = failures.length === drainAt ? longMs : quickFailureMs;
    return verdict !== undefined || this.context.timers.now() - failedAt < memoryMs;
  }

  private listOthers(): Attempt[] {
    const running = [...this.activeJobs()]
      .flatMap(({ attempts }) => [...attempts.values()])
      .filter(({ endedAt, stopReason }) => endedAt === undefined && !stopReason);
    return [...this.lastSuccesses.values(), ...running].filter(
      (other) =>
        !this.suspectsOf(other).some(
          (it) => this.isFailing(it) && failsSweep(it, sweepOf(other.spec)),
        ),
    );
  }

  /** The member has also failed on devices that were working, so it is no evidence against others. */
  private acquit(attempt: Attempt): void {
    for (const suspect of this.suspects.values()) {
      const others = suspect.failures.filter((it) => memberOf(it) !== memberOf(attempt));
      if (others.length < suspect.failures.length) this.dismiss(suspect);
      suspect.failures = others;
    }
  }

  /** Whether a member of the sweep runs, or waits for capacity. */
  private goesOn(sweep: number): boolean {
    for (const job of this.activeJobs())
      if (sweepOf(job.spec) === sweep && (job.attempts.size || job.application?.asks.size))
        return true;
    return false;
  }

  private get hasBacklog(): boolean {
    for (const job of this.activeJobs()) if (job.application?.asks.size) return true;
    return false;
  }

  private hasUntriedRun(sweep: number): boolean {
    for (const job of this.activeJobs()) {
      if (sweepOf(job.spec) !== sweep) continue;
      for (const { key } of job.application?.asks.rows() ?? [])
        if (attemptOf(key) === 1) return true;
    }
    return false;
  }

  private withhold(suspect: Suspect, verdict: Suspect["verdict"]): void {
    const { machine, device, failures, error } = suspect;
    suspect.verdict = verdict;
    for (const { spec } of failures) suspect.sweeps.add(sweepOf(spec));
    for (const job of this.activeJobs())
      if (suspect.sweeps.has(sweepOf(job.spec))) tagWithSweep(job);
    suspect.pause ??= {
      isDue: false,
      cancel: this.context.timers.after(pauseAfter(suspect.pauses++), () => {
        if (suspect.pause) suspect.pause.isDue = true;
        this.review();
      }),
    };
    this.publish(machine);
    const { why } = this.markOf(suspect);
    const pause = renderDuration(pauseAfter(suspect.pauses - 1));
    const what = `${deviceName(machine, device)} is ${verdict} for ${pause}`;
    if (why) this.context.warn(`${what}, because ${why}: ${error}`);
  }

  private reopen(suspect: Suspect): void {
    suspect.pause?.cancel();
    suspect.pause = undefined;
  }

  private dismiss(suspect: Suspect): void {
    this.reopen(suspect);
    // A suspicion that has ended before its first trial leaves no trace.
    if (suspect.verdict === "suspect" && suspect.pauses === 1) suspect.pauses = 0;
    suspect.verdict = undefined;
    suspect.sweeps.clear();
    this.publish(suspect.machine);
  }

  private clear(name: string): void {
    this.suspects.get(name)?.pause?.cancel();
    this.suspects.delete(name);
    this.lastSuccesses.delete(name);
  }

  /** Which part of the devices of this machine and resource is among `all`. */
  private shareOf({ machine, device: { resource } }: Suspect, all: readonly Suspect[]): number {
    const total = amountOf(this.context.partition()?.nodes.get(machine)?.total ?? {}, resource);
    return (
      all.filter((it) => it.machine === machine && it.device.resource === resource).length / total
    );
  }

  private suspectsOf(attempt: Attempt): Suspect[] {
    return [...devicesOf(attempt).keys()].flatMap((name) => this.suspects.get(name) ?? []);
  }

  private suspectsOn(machine: string): Suspect[] {
    return [...this.suspects.values()].filter((it) => it.machine === machine);
  }

  private publish(machine: string): void {
    this.context.withheld.setSuspects(
      machine,
      this.suspectsOn(machine).map((it) => this.markOf(it)),
    );
  }

  private markOf({ device, failures, verdict, sweeps, pause, pauses }: Suspect): DeviceMark {
    const why = `jobs keep failing on it at once, most recently ${failures.at(-1)?.spec.id}`;
    if (pause && verdict === "quarantined") return { ...device, cause: verdict, why };
    // Each trial goes to a new run, or one bad run at the head of the queue would fail them all.
    const barred = [...sweeps].flatMap((sweep) => [
      ...(pause ? [sweepTagOf(sweep, true)] : []),
      ...(pause || this.hasUntriedRun(sweep) ? [sweepTagOf(sweep, false)] : []),
    ]);
    const mark = { ...device, cause: "suspect", barred } as const;
    // As with a machine, the first pause is only an observation.
    if (!pause || pauses === 1 || sweeps.size === 0) return mark;
    return { ...mark, why: `${why}, so jobs like it wait for another ${device.resource}` };
  }
}
