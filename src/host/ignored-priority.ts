import { describe } from "../core/base/fail.js";
import type { AllocationAsk, Request } from "../core/contract/input.js";
import type { MemberShape } from "../core/model/application/ask.js";
import { findPartition } from "../core/model/partition/partition.js";
import type { SchedulerState } from "../core/model/state.js";

/** A warning and its detail, if a known ask was sent again with another priority. */
export function findIgnoredPriority(
  requests: readonly Request[],
  before: SchedulerState,
  after: SchedulerState,
): readonly [message: string, detail: string] | undefined {
  for (const request of requests) {
    if (request?.kind !== "ask" || request.priority === undefined) continue;
    const known = findShape(before, request);
    if (known === undefined || known.priority === request.priority) continue;
    if (findShape(after, request)?.arrival !== known.arrival) continue;
    const message =
      "ask: the priority of a known ask is ignored; use updateApplication, or release it first";
    return [message, ` (application ${describe(request.applicationID)})`];
  }
  return undefined;
}

function findShape(state: SchedulerState, ask: AllocationAsk): MemberShape | undefined {
  const app = findPartition(state, ask.partitionName)?.applications.get(ask.applicationID);
  return (app?.asks.get(ask.allocationKey) ?? app?.allocations.get(ask.allocationKey))?.shape;
}
