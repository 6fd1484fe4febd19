import { quote } from "../../query/render-amount.js";
import { indexOf } from "../job/job-requests.js";
import type { JobSpec } from "../job/job-spec.js";
import type { Attempt } from "../job/member.js";
import { taskGroupOf } from "../job/task-groups.js";
import { partTypesOf } from "../machines/device-parts.js";
import { type Device, deviceName, devicesOf } from "../machines/withheld-devices.js";

/** This many quick failures in a row raise a suspicion. */
export const suspectAt = 3;

/**
 * A device, or for members without devices a machine, on which nothing has worked since a failure.
 */
export interface Hardware {
  /** Such as `gpu 2 of "m1"` or `machine "m1"`. */
  readonly name: string;
  readonly machine: string;
  readonly device: Device | undefined;
  /** The latest failure, and up to `suspectAt` before it, oldest first. */
  failures: readonly Attempt[];
  /** The error of the latest failure. */
  error: string;
  /** Whether all jobs stay off it, because a member that failed here has worked elsewhere. */
  isQuarantined?: boolean;
  /** Whether a member has worked here since, or the administrator has resumed the machine. */
  isCleared?: boolean;
  /**
   * Counts the pauses between trials, and so sets their length. It is above 0 only while the
   * hardware is suspect or quarantined.
   */
  pauses: number;
  /**
   * The current pause; absent during a trial. Once it `isDue`, the next waiting job is the trial.
   */
  pause?: { readonly cancel: () => void; isDue: boolean } | undefined;
}

/** What has failed where. It only keeps the record, and `Quarantine` acts on it. */
export class FailingPlaces {
  readonly byName = new Map<string, Hardware>();
  /** The last success on each device or machine, by its name, whether it is failing or not. */
  readonly lastSuccesses = new Map<string, Attempt>();
  /** The attempts with a part of each device, by its name. Some may have ended. */
  private readonly sharers = new Map<string, Attempt[]>();
  private readonly byMember = new WeakMap<JobSpec, Map<string, Map<Hardware, Attempt>>>();

  /** The attempt's hardware that is failing. */
  of(attempt: Attempt): Hardware[] {
    return [...hardwareOf(attempt).keys()].flatMap((name) => this.byName.get(name) ?? []);
  }

  on(machine: string): Hardware[] {
    return [...this.byName.values()].filter((it) => it.machine === machine);
  }

  /** The last failure of a member, or of its gang, on each device or machine. */
  failuresOf(member: Pick<Attempt, "spec" | "key">): ReadonlyMap<Hardware, Attempt> {
    return this.byMember.get(member.spec)?.get(memberOf(member)) ?? new Map();
  }

  /** Notes which attempts share a device. */
  recordStart(attempt: Attempt): void {
    const { each } = taskGroupOf(attempt.spec, indexOf(attempt.key));
    for (const resource of partTypesOf(each)) {
      const index = attempt.devices[resource]?.[0] ?? 0;
      const name = deviceName(attempt.machine, { resource, index });
      const running = this.sharers
        .get(name)
        ?.filter((it) => it.endedAt === undefined && !it.isLost);
      const all = [...(running ?? []), attempt];
      for (const it of all) it.hasSharedDevice ||= all.length > 1;
      this.sharers.set(name, all);
    }
  }

  recordSuccess(attempt: Attempt): void {
    for (const name of hardwareOf(attempt).keys()) this.lastSuccesses.set(name, attempt);
  }

  /**
   * Records a failure against the attempt's hardware, and returns that hardware. Leaves out any
   * that was cleared after this member failed there before, since the member is then the cause.
   */
  recordFailure(attempt: Attempt, error: string): Hardware[] {
    const { machine, spec } = attempt;
    const own = new Map(this.failuresOf(attempt));
    this.byMember.getOrInsert(spec, new Map()).set(memberOf(attempt), own);
    return [...hardwareOf(attempt)].flatMap(([name, device]) => {
      if ([...own.keys()].some((it) => it.name === name && it.isCleared)) return [];
      const fresh: Hardware = { name, machine, device, failures: [], error, pauses: 0 };
      const hardware = this.byName.get(name) ?? fresh;
      hardware.failures = [...hardware.failures.slice(-suspectAt), attempt];
      hardware.error = error;
      this.byName.set(name, hardware);
      own.set(hardware, attempt);
      return hardware;
    });
  }
}

/**
 * Whether these failures are enough for a suspicion. Those of a single member or gang never are.
 */
export function isStreak(failures: readonly Attempt[]): boolean {
  return failures.length >= suspectAt && new Set(failures.map(memberOf)).size > 1;
}

/** An attempt's devices by name or, if it has none, the name of its machine. */
function hardwareOf(attempt: Attempt): Map<string, Device | undefined> {
  const devices = devicesOf(attempt);
  return devices.size > 0 ? devices : new Map([[`machine ${quote(attempt.machine)}`, undefined]]);
}

/** Identifies a member across its attempts. A whole gang counts as one member. */
function memberOf({ spec, key }: Pick<Attempt, "spec" | "key">): string {
  return `${spec.number}.${spec.gang ? "" : indexOf(key)}`;
}
