import { optional } from "../../core/base/optional.js";
import { applicationState } from "../../protocol/application-state.js";
import { atMost } from "../../protocol/at-most.js";
import { anyID, text } from "../../protocol/input/scalars.js";
import type { HeardEffect } from "../decoded-effect.js";
import { allOf, listOf, message, wireInt64 } from "../message.js";
import { allocation, release } from "./allocations.js";

const id = anyID.default("");
const messageText = text(atMost.text).default("");

/** The state is a free string on the wire. Unknown ones, like YuniKorn's Expired, are skipped. */
const updated = message({
  applicationID: id,
  state: id,
  stateTransitionTimestamp: wireInt64.default(0),
  message: messageText,
}).transform(({ stateTransitionTimestamp: nanoseconds, ...rest }) => {
  const { data: state } = applicationState.safeParse(rest.state);
  return state === undefined ? [] : [{ ...rest, state, at: Math.round(nanoseconds / 1_000_000) }];
});

/** Reads an ApplicationResponse, in the order in which a shim does. */
export const applicationResponse = message({
  accepted: listOf(message({ applicationID: id })),
  rejected: listOf(message({ applicationID: id, reason: messageText })),
  updated: listOf(updated),
}).transform((response): readonly HeardEffect[] => [
  ...allOf("acceptedApplication", response.accepted),
  ...allOf("rejectedApplication", response.rejected),
  ...allOf("updatedApplication", response.updated.flat()),
]);

const placed = allocation.transform((given) => ({
  allocationKey: given.allocationKey,
  applicationID: given.applicationID,
  ...optional("partitionName", given.partitionName),
  nodeID: given.nodeID,
  resourcePerAlloc: given.resourcePerAlloc,
  taskGroupName: given.taskGroupName ?? "",
  placeholder: given.placeholder ?? false,
  originator: given.originator ?? false,
}));

const released = release.transform(({ allocationKey = "", message: why = "", ...rest }) => ({
  applicationID: rest.applicationID,
  ...optional("partitionName", rest.partitionName),
  allocationKey,
  // Only a shim sends this type.
  terminationType:
    rest.terminationType === "SCHEDULING_FAILED_ON_RM"
      ? "UNKNOWN_TERMINATION_TYPE"
      : rest.terminationType,
  message: why,
}));

/** Reads an AllocationResponse, in the order in which a shim does. */
export const allocationResponse = message({
  new: listOf(placed),
  rejectedAllocations: listOf(
    message({ allocationKey: id, applicationID: id, reason: messageText }),
  ),
  released: listOf(released),
}).transform((response): readonly HeardEffect[] => [
  ...allOf("newAllocation", response.new),
  ...allOf("rejectedAllocation", response.rejectedAllocations),
  ...(response.released.length === 0
    ? []
    : allOf("releasedAllocations", [{ releases: response.released }])),
]);

/** Reads a NodeResponse. */
export const nodeResponse = message({
  accepted: listOf(message({ nodeID: id })),
  rejected: listOf(message({ nodeID: id, reason: messageText })),
}).transform((response): readonly HeardEffect[] => [
  ...allOf("acceptedNode", response.accepted),
  ...allOf("rejectedNode", response.rejected),
]);
