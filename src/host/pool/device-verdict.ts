// Whether repeated failures on a device are the fault of the device or of the jobs. Only exits are
// known, so the answer comes from what the same sweep does on other devices:
//
//   it works there                      quarantined: no job gets the device
//   it is too early to tell, or the     suspect: only that sweep stays off the device
//   sweep has had no other device
//   it fails there too                  the device stays open
import type { Millis } from "../../core/base/time.js";
import { indexOf } from "./job-requests.js";
import type { Attempt } from "./member.js";
import { drainAt, longMs, quickFailureMs } from "./quarantine-policy.js";
import { sweepOf } from "./sweeps.js";
import type { Device } from "./withheld-devices.js";

/** A device on which nothing has worked since a quick failure. */
export interface FailingDevice {
  readonly machine: string;
  readonly device: Device;
  /** The latest. */
  failures: readonly Attempt[];
  verdict?: "quarantined" | "suspect" | undefined;
}

/** What happens in the rest of the pool. */
export interface Evidence {
  readonly now: Millis;
  /** The devices that have failed lately. */
  readonly failing: readonly FailingDevice[];
  /** The running members, and the last successes, except where their sweep keeps failing. */
  readonly others: readonly Attempt[];
}

/**
 * Judges a device that has failed `drainAt` times in a row.
 *
 * @param mayClose  false if too many devices of its machine fail for a quarantine
 */
export function judgeDevice(
  { machine, device, failures, verdict }: FailingDevice,
  { now, failing, others }: Evidence,
  mayClose: boolean,
): FailingDevice["verdict"] {
  const members = new Set(failures.map(memberOf));
  const sweeps = new Set(failures.map(({ spec }) => sweepOf(spec)));
  const isOfSweep = ({ spec }: Attempt): boolean => sweeps.has(sweepOf(spec));
  const since = failures[0]?.placedAt ?? now;
  const isSibling = (other: Attempt): boolean =>
    failures.some((it) => memberOf(it) === memberOf(other) && other.placedAt <= it.placedAt);
  const witnesses = others.filter(
    (it) => device.resource in it.devices && (it.endedAt ?? now) >= since && !isSibling(it),
  );
  const elsewhere = failing.filter(
    (it) => it.verdict !== "quarantined" && !it.failures.every((one) => failures.includes(one)),
  );
  const peers = witnesses.filter(isOfSweep);
  const hasWorked = peers.some((it) => it.endedAt !== undefined || now - it.placedAt >= longMs);
  // Unrelated jobs share no mistake, so any job that has outlasted them counts against the device.
  const isOddOneOut =
    (verdict === "quarantined" || (sweeps.size > 1 && sweeps.size === members.size)) &&
    !elsewhere.some((it) => it.machine === machine) &&
    witnesses.some((it) => it.endedAt || it.placedAt <= Math.max(since, now - quickFailureMs));
  if (mayClose && (hasWorked || isOddOneOut)) return "quarantined";
  const awaitsOtherDevice =
    witnesses.some((it) => it.machine === machine && it.endedAt === undefined) &&
    !elsewhere.some((it) => it.failures.filter(isOfSweep).length === drainAt);
  return peers.length > 0 || awaitsOtherDevice ? "suspect" : undefined;
}

/** Whether the latest failures on a device are all of this sweep. */
export function failsSweep({ failures }: FailingDevice, sweep: number): boolean {
  return failures.filter(({ spec }) => sweepOf(spec) === sweep).length === drainAt;
}

/** The same for all attempts of a member, or of a gang. */
export function memberOf({ spec, key }: Attempt): string {
  return `${spec.number}.${spec.gang ? "" : indexOf(key)}`;
}
