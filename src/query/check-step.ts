import type { UpdateResponse } from "../core/contract/response.js";
import { defaultPartition } from "../core/model/partition/partition.js";
import type { SchedulerState } from "../core/model/state.js";
import { askRules } from "./check-step/asks.js";
import { capacityRules } from "./check-step/capacity.js";
import { endRules } from "./check-step/ended.js";
import { lifecycleRules } from "./check-step/lifecycle.js";
import { releaseRules } from "./check-step/releases.js";
import { replacementRules } from "./check-step/replacements.js";
import type { StepRule } from "./check-step/step.js";

const rules: readonly StepRule[] = [
  ...capacityRules,
  ...releaseRules,
  ...replacementRules,
  ...endRules,
  ...askRules,
  ...lifecycleRules,
];

/**
 * Checks the invariants that span one call of `advance`. Returns one message per violation: the id
 * of the invariant, what is wrong, and then the partition unless it is `default`. Both states
 * should pass `checkInvariants`.
 *
 * It does not see the requests, so it accepts whatever a request could have caused:
 * - A recovered allocation, a resize or a reduction may exceed a capacity, quota or limit. An
 *   allocation counts as scheduled only after the first placeholder replacement of the call. A
 *   total that grew without a new or larger allocation is always reported.
 * - A member that was resized and replaced a placeholder in one call may have any size.
 * - A key that was reused within the call may be released once more.
 * - An ask or application may vanish where the profile does not report withdrawals (`askReleases`,
 *   `releaseAllTakesAsks`) or removals (`tellsRemoval`).
 */
export function checkStep(
  before: SchedulerState,
  response: UpdateResponse,
  after: SchedulerState,
): readonly string[] {
  const found: string[] = [];
  for (const partition of after.partitions) {
    const earlier = before.partitions.find((one) => one.name === partition.name);
    if (earlier === undefined) continue;
    const step = { before: earlier, after: partition, response, profile: after.profile };
    const where = partition.name === defaultPartition ? "" : ` in partition ${partition.name}`;
    for (const rule of rules) {
      for (const violation of rule(step)) found.push(`${violation}${where}`);
    }
  }
  return found;
}
