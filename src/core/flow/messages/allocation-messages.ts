import type { Mutable } from "../../base/mutable.js";
import type { NewAllocation } from "../../contract/response.js";
import type { MemberEntry } from "../../index/entries.js";
import { tell, type View } from "../../ledger/view.js";
import { findPartition } from "../../model/partition/partition.js";
import { partitionNameOf, type Refusal, reasonFor } from "./refusal.js";

/** Tells the shim, with the effect `newAllocation`, that a member has got a node. */
export function emitNewAllocation(view: View, member: MemberEntry): void {
  const { app, shape, size, node } = member;
  const effect: Mutable<NewAllocation> = {
    kind: "newAllocation",
    partitionName: app.partition.name,
    applicationID: app.submission.id,
    submission: app.submission.sequence,
    allocationKey: shape.key,
    nodeID: node?.id ?? "",
    resourcePerAlloc: size.resources,
    taskGroupName: shape.taskGroupName ?? "",
    placeholder: shape.placeholder,
    originator: shape.originator,
    arrival: shape.arrival,
  };
  if (size.flavor !== undefined) effect.flavor = size.flavor;
  tell(view, effect);
}

/** Tells the shim, with the effect `rejectedAllocation`, why an ask or allocation was rejected. */
export function emitRejectedAllocation(
  view: View,
  request: { applicationID: string; allocationKey: string; partitionName?: string },
  refused: Refusal,
): void {
  const { applicationID, allocationKey } = request;
  const app = findPartition(view, request.partitionName)?.applications.get(applicationID);
  tell(view, {
    kind: "rejectedAllocation",
    partitionName: partitionNameOf(request),
    applicationID,
    submission: app?.submission.sequence ?? null,
    allocationKey,
    code: refused.code,
    reason: reasonFor(`allocation ${allocationKey} of application ${applicationID}`, refused),
  });
}
