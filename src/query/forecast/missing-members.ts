import { ascending } from "../../core/base/order.js";
import type { AllocationAsk } from "../../core/contract/input.js";
import type { Allocation } from "../../core/model/application/allocation.js";
import type { Application } from "../../core/model/application/application.js";
import { awaitsReplacement } from "../../core/model/application/ask.js";

/**
 * The asks a shim would send once a gang's placeholders are placed: one for each that has no
 * replacement yet.
 */
export function missingMembers(
  partitionName: string,
  { id: applicationID, asks, allocations }: Application,
): AllocationAsk[] {
  const waiting = new Map<string | null, number>();
  for (const ask of asks.rows()) {
    const { placeholder, taskGroupName } = ask.shape;
    if (placeholder) return [];
    if (!awaitsReplacement(ask)) waiting.set(taskGroupName, (waiting.get(taskGroupName) ?? 0) + 1);
  }
  const free = [...allocations.rows()].filter(isFree).sort(ascending(({ key }) => key));
  return free.flatMap(({ key, shape, resources: resourceAsk }): AllocationAsk[] => {
    const { taskGroupName, priority } = shape;
    const others = waiting.get(taskGroupName) ?? 0;
    waiting.set(taskGroupName, others - 1);
    if (others > 0 || taskGroupName === null) return [];
    const allocationKey = `member for ${key}`;
    const named = { partitionName, applicationID, allocationKey, taskGroupName };
    return [{ kind: "ask", ...named, resourceAsk, priority }];
  });
}

function isFree({ shape, released }: Allocation): boolean {
  return shape.placeholder && released === null;
}
