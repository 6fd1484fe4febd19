import type { NodeRequest } from "../../contract/input.js";
import { tell, type View } from "../../ledger/view.js";
import { partitionNameOf, type Refusal, reasonFor } from "./refusal.js";

/** Emits `acceptedNode`. */
export function emitAcceptedNode(view: View, request: NodeRequest): void {
  const { nodeID } = request;
  tell(view, { kind: "acceptedNode", partitionName: partitionNameOf(request), nodeID });
}

/** Emits `rejectedNode`. */
export function emitRejectedNode(view: View, request: NodeRequest, refused: Refusal): void {
  const { nodeID } = request;
  tell(view, {
    kind: "rejectedNode",
    partitionName: partitionNameOf(request),
    nodeID,
    code: refused.code,
    reason: reasonFor(`node ${nodeID}`, refused),
  });
}
