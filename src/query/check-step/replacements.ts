import type { Allocation } from "../../core/model/application/allocation.js";
import type { TaskGroup } from "../../core/model/application/task-group.js";
import { amountOf, isSame, typesOf } from "../../core/model/resources/resources.js";
import { type Step, type StepRule, type Survivor, survivorsOf } from "./step.js";

function* countersOnlyGrow(step: Step): Iterable<string> {
  for (const { before, after } of survivorsOf(step)) {
    for (const group of before.taskGroups.rows()) {
      const later = after.taskGroups.get(group.name);
      if (later !== undefined && !isBehind(later, group)) continue;
      yield `I-13 ${before.id} ${group.name} count, replaced or timedOut went back`;
    }
  }
}

/** Checks that a replaced placeholder is gone, and was no smaller than its member. */
function* replacementsDoNotGrow(step: Step): Iterable<string> {
  for (const survivor of survivorsOf(step)) {
    const { before, after } = survivor;
    for (const allocation of after.allocations.rows()) {
      if (allocation.placeholderCreatedAt === null || before.allocations.has(allocation.key))
        continue;
      const violation = checkReplacement(survivor, allocation);
      if (violation !== undefined) yield `I-14 ${after.id} ${allocation.key} ${violation}`;
    }
  }
}

/** The rules about placeholder replacement. */
export const replacementRules: readonly StepRule[] = [countersOnlyGrow, replacementsDoNotGrow];

function isBehind(later: TaskGroup, earlier: TaskGroup): boolean {
  return (
    later.count < earlier.count ||
    later.replaced < earlier.replaced ||
    later.timedOut < earlier.timedOut
  );
}

/**
 * Returns what is wrong with a completed replacement, or undefined. Confirmations precede
 * scheduling, so the replacement must have begun in an earlier call.
 */
function checkReplacement({ before, after }: Survivor, taken: Allocation): string | undefined {
  const ask = before.asks.get(taken.key);
  const placeholder = before.allocations.get(ask?.claim?.releases[0]?.allocationKey ?? "");
  if (ask === undefined || placeholder === undefined)
    return "replaced a placeholder that it did not wait for";
  if (after.allocations.get(placeholder.key)?.order === placeholder.order) {
    return `replaced ${placeholder.key}, which is still there`;
  }
  // It was resized in the same call.
  if (!isSame(ask.resources, taken.resources)) return undefined;
  const isLarger = typesOf(taken.resources).some(
    (type) => amountOf(taken.resources, type) > amountOf(placeholder.resources, type),
  );
  return isLarger ? `is larger than ${placeholder.key}, which it replaced` : undefined;
}
