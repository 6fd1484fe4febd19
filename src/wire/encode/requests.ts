import type {
  AddApplication,
  AllocationAsk,
  NodeRequest,
  PlacedAllocation,
  Request,
} from "../../core/contract/input.js";
import { settle } from "../../protocol/input/records.js";
import { nodePartition } from "../enums.js";
import type { AddApplicationRequest, Allocation, NodeInfo } from "../request-messages.js";
import { encodeResource } from "./resource.js";

/** Writes a submission. */
export function encodeAdd({ kind: _, ...request }: AddApplication): AddApplicationRequest {
  const { executionTimeoutMilliSeconds, startDeadlineMilliSeconds, placeholderAsk } = request;
  return settle({
    ...request,
    executionTimeoutMilliSeconds: executionTimeoutMilliSeconds?.toString(),
    startDeadlineMilliSeconds: startDeadlineMilliSeconds?.toString(),
    placeholderAsk: placeholderAsk === undefined ? undefined : encodeResource(placeholderAsk),
  });
}

/** Writes a removal or a release, whose message has the fields of the request except `kind`. */
export function withoutKind<Plain extends Request>({
  kind: _,
  ...fields
}: Plain): Omit<Plain, "kind"> {
  return fields;
}

/** Writes an ask, which is an allocation without a node, or an allocation. */
export function encodeMember(request: AllocationAsk | PlacedAllocation): Allocation {
  if (request.kind === "allocation") {
    const { kind: _, flavors: _empty, resourcePerAlloc, ...placed } = request;
    return { ...placed, resourcePerAlloc: encodeResource(resourcePerAlloc) };
  }
  const { resourceAsk, tags } = request;
  const { allocationKey, applicationID, partitionName, priority, taskGroupName } = request;
  const { rank, placeholder, originator, preemptionPolicy, terminationGracePeriodMs } = request;
  return settle({
    allocationKey,
    applicationID,
    partitionName,
    resourcePerAlloc: encodeResource(resourceAsk),
    priority,
    taskGroupName,
    rank,
    placeholder,
    originator,
    preemptionPolicy,
    terminationGracePeriodMs,
    allocationTags: tags,
  } satisfies Record<keyof Omit<Allocation, "nodeID" | "stopsAt" | "placedAt">, unknown>);
}

/** Writes a node action. */
export function encodeNode(request: NodeRequest): NodeInfo {
  const { nodeID, action, partitionName, attributes, schedulableResource: total } = request;
  const placed = { ...attributes, [nodePartition]: partitionName ?? "" };
  return settle({
    nodeID,
    action: action === "DECOMMISSION" ? "DECOMISSION" : action,
    attributes: partitionName === undefined ? attributes : placed,
    schedulableResource: total === undefined ? undefined : encodeResource(total),
  } satisfies Record<keyof NodeInfo, unknown>);
}
