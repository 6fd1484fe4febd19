import type { Millis } from "../../core/base/time.js";
import type { JobRecord } from "../../sim/run/run-record.js";
import { areFarApart } from "../../sim/wait-gap.js";
import { renderShortDuration } from "../short-duration.js";
import { type Waiting, waitingOf } from "../waiting.js";
import { waitsOf } from "./size-classes.js";

/** Recorded and simulated waits of the same jobs. */
export interface Calibration {
  /** The number of jobs that have a recorded wait and started in the simulation. */
  readonly jobs: number;
  readonly recorded: Waiting;
  readonly simulated: Waiting;
}

/**
 * The warning for mean waits that are far apart; undefined if they are close.
 *
 * @param subject  what was simulated, such as "The baseline"
 */
export function warnOfGap(
  subject: string,
  recorded: Millis,
  simulated: Millis,
  cause: string | undefined,
): string | undefined {
  if (!areFarApart(recorded, simulated)) return undefined;
  const [real, model] = [recorded, simulated].map(renderShortDuration);
  const why =
    cause === undefined
      ? "No cause was found; check for limits, priorities, reservations and outages."
      : `Likely cause: ${cause}.`;
  return (
    `${subject} is far from the recorded waits (mean ${model} simulated, ${real} recorded), ` +
    `so its figures may not hold for the real cluster. ${why}`
  );
}

/** Compares the simulation with its log; undefined if the log records no waits. */
export function calibrationOf(all: readonly JobRecord[]): Calibration | undefined {
  const jobs = all.filter((job) => job.recordedWaitMs !== undefined && job.startedAt !== null);
  const recorded = waitingOf(jobs.map((job) => job.recordedWaitMs ?? 0));
  const simulated = waitingOf(waitsOf(jobs));
  if (recorded === null || simulated === null) return undefined;
  return { jobs: jobs.length, recorded, simulated };
}
