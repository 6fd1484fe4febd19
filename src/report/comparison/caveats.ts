import { warnOfGap } from "../metrics/calibration.js";
import { type Contender, meanOf } from "./contender.js";

/** The setting that stands for the real cluster: `as-is`, or else the first. */
export function calibratedOf(contenders: readonly Contender[]): Contender | undefined {
  return contenders.find(({ settings }) => settings === "as-is") ?? contenders[0];
}

/** The warning if that setting does not reproduce the waits of its log. */
export function findCalibrationWarning(contenders: readonly Contender[]): string | undefined {
  const base = calibratedOf(contenders);
  if (base === undefined) return undefined;
  const mean = (side: "recorded" | "simulated"): number =>
    meanOf(base, ({ calibration }) => calibration?.[side].mean ?? null) ?? 0;
  const cause = base.runs.find(({ gapCause }) => gapCause)?.gapCause;
  return warnOfGap("The baseline", mean("recorded"), mean("simulated"), cause);
}

/** The reasons to distrust a comparison, which come before its findings. */
export function caveatsOf(contenders: readonly Contender[]): string[] {
  const runs = contenders.flatMap(({ runs }) => runs);
  const caveats = [findCalibrationWarning(contenders) ?? []].flat();
  if (runs.some(({ delay }) => delay === undefined) && runs.some(({ lost }) => lost > 0)) {
    caveats.push(
      "Results of an earlier release have only waits, which leave out the time lost after " +
        "interruptions. Repeat those runs to compare delays.",
    );
  }
  return caveats;
}
