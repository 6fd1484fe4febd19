import type { Millis } from "../../core/base/time.js";
import { amountOf } from "../../core/model/resources/resources.js";
import { renderDuration } from "../../query/render-amount.js";
import type { JobContext } from "./job-context.js";
import { indexOf } from "./job-requests.js";
import type { JobSpec } from "./job-spec.js";
import type { Attempt } from "./member.js";
import { drainAt, longMs, pauseAfter, quickFailureMs } from "./quarantine-policy.js";
import { type Device, type DeviceMark, devicesOf } from "./withheld-devices.js";

/** A device on which nothing has worked since a quick failure. */
interface Suspect {
  readonly machine: string;
  readonly device: Device;
  /** The latest. */
  failures: readonly Attempt[];
  pauses: number;
  /** Set while it is withheld. Once the pause is due to end, the next waiting job is its trial. */
  pause?: { readonly why: string; readonly cancel: () => void; isDue: boolean } | undefined;
}

/**
 * The part of the quarantine that takes out a single device, such as a GPU that looks free and
 * fails every job.
 *
 * After one quick failure, a device is chosen last. After three in a row it is withheld, if a
 * comparable member has meanwhile done well on another device. So a sweep whose other runs work
 * closes the GPU, and a sweep with a typo beside an unrelated long job does not.
 */
export class DeviceQuarantine {
  /** This and the next are by `deviceName`. */
  private readonly suspects = new Map<string, Suspect>();
  private readonly lastSuccesses = new Map<string, Attempt>();

  constructor(
    private readonly context: Pick<JobContext, "timers" | "partition" | "warn" | "withheld">,
    private readonly running: () => Iterable<Attempt>,
  ) {}

  /**
   * Records an exit. Returns true for a failed trial.
   *
   * @param wasDrained  its machine is on trial, so the other devices have had no chance to fail lately
   */
  recordExit(attempt: Attempt, failure: string | null, wasDrained: boolean): boolean {
    const { machine, placedAt, endedAt = placedAt } = attempt;
    const devices = devicesOf(attempt);
    if (devices.size === 0) return false;
    if (failure === null || endedAt - placedAt >= longMs) {
      for (const name of devices.keys()) {
        this.clear(name);
        this.lastSuccesses.set(name, attempt);
      }
      this.publish(machine);
      return false;
    }
    const known = [...devices.keys()].flatMap((name) => this.suspects.get(name) ?? []);
    if (endedAt - placedAt >= quickFailureMs && !known.some(({ pauses }) => pauses > 0))
      return false;
    if (known.length === 0) this.acquit(attempt);
    const own = [...devices].map(([name, device]): [string, Suspect] => {
      const suspect = this.suspects.get(name) ?? { machine, device, failures: [], pauses: 0 };
      suspect.failures = [...suspect.failures, attempt].slice(-drainAt);
      this.suspects.set(name, suspect);
      this.lastSuccesses.delete(name);
      return [name, suspect];
    });
    const total = this.context.partition()?.nodes.get(machine)?.total ?? {};
    for (const [name, suspect] of own) {
      const { resource } = suspect.device;
      const failing = this.suspectsOn(machine).filter(
        (it) => it.device.resource === resource && (wasDrained || this.isFailing(it)),
      );
      // If most devices fail, the jobs or the whole machine are the likelier cause.
      if (failing.length > amountOf(total, resource) / 2) for (const it of failing) this.reopen(it);
      else if (!suspect.pause && this.isAtFault(attempt, suspect, failing))
        this.withhold(name, suspect, attempt, failure);
    }
    this.publish(machine);
    return own.some(([, { pause, pauses }]) => pause && pauses > 1);
  }

  /** Gives devices a trial if jobs wait, and either their pause is over or nothing runs. */
  review(): void {
    for (const suspect of this.suspects.values()) {
      const isIdle = this.context.partition()?.allocationCount === 0;
      if (suspect.pause && (suspect.pause.isDue || isIdle) && this.hasBacklog) this.reopen(suspect);
    }
  }

  /** Returns a machine's devices, and forgets what has happened on them. */
  forget(machine: string): void {
    for (const [name, it] of [...this.suspects, ...this.lastSuccesses])
      if (it.machine === machine) this.clear(name);
    this.publish(machine);
  }

  /** The member has also failed on devices that were working, so it is no evidence against others. */
  private acquit(attempt: Attempt): void {
    for (const suspect of this.suspects.values()) {
      const others = suspect.failures.filter((it) => memberOf(it) !== memberOf(attempt));
      if (others.length < suspect.failures.length) this.reopen(suspect);
      suspect.failures = others;
    }
  }

  private get hasBacklog(): boolean {
    return [...(this.context.partition()?.applications.rows() ?? [])].some(
      ({ asks }) => asks.size > 0,
    );
  }

  private isFailing(suspect: Suspect | undefined): boolean {
    const failedAt = suspect?.failures.at(-1)?.endedAt ?? -Infinity;
    return suspect?.pause !== undefined || this.context.timers.now() - failedAt < quickFailureMs;
  }

  private isAtFault(
    attempt: Attempt,
    { device, failures, pauses }: Suspect,
    failing: readonly Suspect[],
  ): boolean {
    const members = new Set(failures.map(memberOf));
    if (failures.length < drainAt) return false;
    // One job may be the cause itself. Its trials go on only to protect a backlog, or its retries.
    if (members.size === 1 && !(pauses > 0 && (attempt.spec.retries > 0 || this.hasBacklog)))
      return false;
    const now = this.context.timers.now();
    const kinds = new Set(failures.map(({ spec }) => kindOf(spec)));
    // Unrelated jobs that fail here, and nowhere else, are comparable to any job.
    const areUnrelated =
      kinds.size === members.size &&
      failing.every((it) => it.pause || it.failures.includes(attempt));
    const since = failures[0]?.placedAt ?? now;
    const working = [...this.lastSuccesses.values(), ...this.running()].filter(
      (other) =>
        other.devices[device.resource] !== undefined &&
        hasDoneWell(other, since, now) &&
        ![...devicesOf(other).keys()].some((name) => this.isFailing(this.suspects.get(name))) &&
        !(other.spec.gang && failures.some(({ spec }) => spec === other.spec)) &&
        (areUnrelated || kinds.has(kindOf(other.spec))),
    );
    // In a large pool, a few members of a bad sweep are always slow to fail.
    const failingElsewhere = [...this.suspects.values()].filter(
      (it) => !it.pause && this.isFailing(it) && !it.failures.includes(attempt),
    );
    return (
      working.length >= Math.max(1, new Set(failingElsewhere.map((it) => it.failures.at(-1))).size)
    );
  }

  private withhold(name: string, suspect: Suspect, { spec }: Attempt, failure: string): void {
    const ms = pauseAfter(suspect.pauses++);
    const why = `jobs keep failing on it at once, most recently ${spec.id}`;
    const cancel = this.context.timers.after(ms, () => {
      if (suspect.pause) suspect.pause.isDue = true;
      this.review();
    });
    suspect.pause = { why, cancel, isDue: false };
    this.context.warn(
      `${name} is quarantined for ${renderDuration(ms)}, because ${why}: ${failure}`,
    );
  }

  private reopen(suspect: Suspect): void {
    if (suspect.pause === undefined) return;
    suspect.pause.cancel();
    suspect.pause = undefined;
    this.publish(suspect.machine);
  }

  private clear(name: string): void {
    this.suspects.get(name)?.pause?.cancel();
    this.suspects.delete(name);
    this.lastSuccesses.delete(name);
  }

  private suspectsOn(machine: string): Suspect[] {
    return [...this.suspects.values()].filter((it) => it.machine === machine);
  }

  private publish(machine: string): void {
    const markOf = ({ device, pause }: Suspect): DeviceMark =>
      pause ? { ...device, cause: "quarantined", why: pause.why } : { ...device, cause: "suspect" };
    this.context.withheld.setSuspects(machine, this.suspectsOn(machine).map(markOf));
  }
}

/** Whether a member has succeeded since the failures began, or has run for longer than they took. */
function hasDoneWell({ placedAt, endedAt }: Attempt, since: Millis, now: Millis): boolean {
  return endedAt === undefined
    ? placedAt <= since || now - placedAt >= quickFailureMs
    : endedAt >= since;
}

/** The same for all attempts of a member, or of a gang. */
function memberOf({ spec, key }: Attempt): string {
  return `${spec.number}.${spec.gang ? "" : indexOf(key)}`;
}

/** The same for the runs of a sweep: one user's jobs whose commands differ only in numbers. */
function kindOf({ user, data, name, id }: JobSpec): string {
  return `${user} ${(data ?? name ?? id).replaceAll(/\d[\d.]*(e-?\d+)?/g, "")}`;
}
