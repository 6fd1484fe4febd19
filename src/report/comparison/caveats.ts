import { warnOfGap } from "../metrics/calibration.js";
import type { Comparison } from "./compare-runs.js";
import { type Contender, isFromEarlierRelease } from "./contender.js";

/**
 * The runs that stand for the real cluster: those of `as-is`, or else of the first setting.
 * Perturbed runs are a last resort, because jobs that ran back to back overlap in them.
 */
export function calibratedOf(contenders: readonly Contender[]): Contender | undefined {
  const base = contenders.find(({ settings }) => settings === "as-is") ?? contenders[0];
  return base && { ...base, runs: base.exactRuns ?? base.runs };
}

/** The warning if the setting that stands for the real cluster is far from the recorded waits. */
export function findCalibrationWarning(contenders: readonly Contender[]): string | undefined {
  const [run] = calibratedOf(contenders)?.runs ?? [];
  return run && warnOfGap("The baseline", run.calibration, run.queues ?? [], run.gapCause);
}

/** The note on a log without waits. It ends with the missing quotas only if no setting has any. */
export function findComparisonNote(contenders: readonly Contender[]): string | undefined {
  const base = calibratedOf(contenders)?.runs[0]?.calibrationNote;
  const notes = contenders.flatMap(({ runs }) => runs[0]?.calibrationNote ?? []);
  return notes.find((note) => note !== base && base?.startsWith(note)) ?? base;
}

/** The reasons to distrust a comparison, which come before its findings. */
export function caveatsOf({ contenders, mixesReleases }: Comparison): string[] {
  const note = findComparisonNote(contenders);
  const caveats = [findCalibrationWarning(contenders) ?? note ?? []].flat();
  const runs = contenders.flatMap((contender) => contender.runs);
  if (mixesReleases || (runs.some(isFromEarlierRelease) && !runs.every(isFromEarlierRelease))) {
    caveats.push(
      "Some results are from an earlier release, which may have read or scheduled the workload " +
        "differently. Repeat those runs before you attribute a change to a setting.",
    );
  }
  if (hasUnknownDelays(contenders)) {
    caveats.push(
      "Results of an earlier release have only waits, which leave out the time lost after " +
        "interruptions. Repeat those runs to compare delays.",
    );
  }
  return caveats;
}

/** Whether work was lost, and results of an earlier release do not say whose. */
export function hasUnknownDelays(contenders: readonly Contender[]): boolean {
  const runs = contenders.flatMap(({ runs }) => runs);
  return runs.some(isFromEarlierRelease) && runs.some(({ lost }) => lost > 0);
}
