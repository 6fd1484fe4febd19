import type { dice } from "../batch/support/cluster.js";
import { minute, type Scenario } from "./scenario.js";

/** Raises the minimums of some gangs with or without `growsTogether`, and has them ask for the new members. */
export function addGrowth(
  { jobs, events }: Scenario,
  { int, pick, oneIn }: ReturnType<typeof dice>,
): void {
  for (const { id, at, every, gang, driver } of jobs) {
    if (!gang || gang.workersAfter || gang.placeholdersFor || driver || every) continue;
    if (at < 120 * minute && !oneIn(3))
      events.push({
        at: at + pick(1, 31, int(0, 20 * minute)),
        kind: "edit",
        job: id,
        gang: at % 2 === 0 ? { growsTogether: true } : {},
        newMembers: pick(1, 2, 2),
      });
  }
}
