import type { dice } from "../batch/support/cluster.js";
import type { Scenario } from "./scenario.js";

/** Jobs that would overrun raise their limit in time. In a short seed, so do some other jobs. */
export function addExtensions(scenario: Scenario, { pick, oneIn }: ReturnType<typeof dice>): void {
  for (const job of scenario.firmStarts ? [] : scenario.jobs) {
    if (job.limit < job.runs) job.raisedLimit = job.runs;
    else if (job.limit && !scenario.streamsUntil && oneIn(2))
      job.raisedLimit = job.limit * pick(2, 20);
  }
}
