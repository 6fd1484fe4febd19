import type { Dice } from "./focused/parts.js";
import { minute, type Scenario } from "./scenario.js";

/** Submits other jobs under the ids of most jobs, at instants at which nothing else happens. */
export function addDuplicates({ jobs, events }: Scenario, { int, pick, oneIn }: Dice): void {
  for (const [i, { id, at, every }] of jobs.entries()) {
    if (every || oneIn(4)) continue;
    const after = pick(0, 31, int(0, 20 * minute)) + (i + 1) / 1000;
    events.push({ at: at + after, kind: "reuse", job: id, by: pick("owner", "stranger") });
  }
}
