import type { AllocationAsk } from "../../contract/input.js";
import type { ApplicationEntry, NodeEntry, PartitionEntry } from "../../index/entries.js";
import type { View } from "../../ledger/view.js";
import { type Resources, type ResourceType, typesIn } from "../../model/resources/resources.js";
import { type Refusal, refusal } from "../messages/refusal.js";

/**
 * Rejects new resource types beyond the cap. Types that an application, a node or the configuration
 * already names always pass.
 */
export function refuseTypes(
  view: View,
  { total, configuredTypes, requestedTypes }: PartitionEntry,
  named: readonly ResourceType[],
): Refusal | undefined {
  const isKnown = (type: number) =>
    requestedTypes.has(type) || (total[type] ?? 0) > 0 || configuredTypes.has(type);
  return refuseFresh(view, requestedTypes.size, named, isKnown);
}

/**
 * Rejects new node resource types beyond the cap.
 *
 * @param node  the node being updated, if it exists
 */
export function refuseNodeTypes(
  view: View,
  { total }: PartitionEntry,
  capacity: Resources,
  node?: NodeEntry,
): Refusal | undefined {
  const isElsewhere = (type: number) => (total[type] ?? 0) > (node?.total[type] ?? 0);
  const others = total.filter((_, type) => isElsewhere(type));
  return refuseFresh(view, others.length, typesIn(capacity), isElsewhere);
}

/** Rejects a new task group beyond the cap. */
export function refuseTaskGroup(
  view: View,
  { members, groups, askSets, submission, gangState }: ApplicationEntry,
  { allocationKey, taskGroupName = "" }: AllocationAsk,
): Refusal | undefined {
  if (taskGroupName === "" || groups.has(taskGroupName) || members.has(allocationKey)) {
    return undefined;
  }
  if (submission.gang !== undefined && gangState?.hasGroup(taskGroupName)) return undefined;
  const most = view.profile.caps.taskGroups;
  if (groups.size + askSets.size < most) return undefined;
  const known = new Set(groups.keys());
  for (const { group } of askSets.values()) if (group !== null) known.add(group);
  if (known.has(taskGroupName) || known.size < most) return undefined;
  const detail = `more than ${most} in one application: ${taskGroupName}`;
  return refusal("TOO_MANY_TASK_GROUPS", detail);
}

function refuseFresh(
  { names, profile }: View,
  known: number,
  types: readonly ResourceType[],
  isKnown: (type: number) => boolean,
): Refusal | undefined {
  const most = profile.caps.resourceTypes;
  if (known + types.length <= most) return undefined;
  const fresh = types.filter((type) => {
    const number = names.find(type);
    return number === undefined || !isKnown(number);
  });
  if (fresh.length === 0 || known + fresh.length <= most) return undefined;
  return refusal("TOO_MANY_RESOURCE_TYPES", `more than ${most} in one partition: ${fresh[0]}`);
}
