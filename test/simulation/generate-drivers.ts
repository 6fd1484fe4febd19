// Turns some jobs into jobs like Spark's: a small driver asks for larger workers once it runs, one
// call at a time, and ends only after they have run.
import type { Dice } from "./focused/parts.js";
import { type JobSpec, minute, type Scenario, type Size } from "./scenario.js";

export const driverFeatureOdds = { drivers: 30 };

export function addDrivers({ jobs, events }: Scenario, random: Dice): void {
  const isEdited = ({ id }: JobSpec) => events.some((e) => e.kind === "edit" && e.job === id);
  for (const job of jobs) {
    const [{ size }] = job.groups;
    if (job.every || job.requiredNode || !size.gpu || isEdited(job) || random.oneIn(2)) continue;
    Object.assign(job, drawDriver(random, { ...size, gpu: Math.max(2, size.gpu) }));
  }
  if (random.oneIn(2)) for (const { driver } of jobs) if (driver) driver.forgetsPlaceholders = true;
}

/** The fields of a job with workers of a size, in one of the ways to declare it. */
export function drawDriver({ int, pick }: Dice, size: Size) {
  const groups = [
    { count: 1, size: { ...size, gpu: pick(1, 1, size.gpu - 1) } },
    { count: int(1, 3), size },
  ];
  const driver = { after: pick(10, 20, 2 * minute), every: pick(1, 1, 30) };
  const disruption = pick("member", "member", undefined);
  const statedGpu = size.gpu - pick(0, 1, 1);
  return {
    groups,
    ...pick(
      { driver: { ...driver, after: pick(20, 20 * minute, 80 * minute) }, gang: undefined },
      { driver, gang: { disruption: disruption ?? "gang", surplus: pick(undefined, 1) } },
      { driver: { ...driver, statedGpu }, gang: { disruption, placeholdersFor: 1 } },
    ),
  };
}
