import type { JobRecord } from "../../sim/run/run-record.js";
import { type Waiting, waitingOf } from "../waiting.js";
import { waitsOf } from "./size-classes.js";

/** Recorded and simulated waits of the same jobs. */
export interface Calibration {
  /** The number of jobs that have a recorded wait and started in the simulation. */
  readonly jobs: number;
  readonly recorded: Waiting;
  readonly simulated: Waiting;
}

/** Compares the simulation with its log; undefined if the log records no waits. */
export function calibrationOf(all: readonly JobRecord[]): Calibration | undefined {
  const jobs = all.filter((job) => job.recordedWaitMs !== undefined && job.startedAt !== null);
  const recorded = waitingOf(jobs.flatMap((job) => job.recordedWaitMs ?? []));
  const simulated = waitingOf(waitsOf(jobs));
  if (recorded === null || simulated === null) return undefined;
  return { jobs: jobs.length, recorded, simulated };
}
