import type { Effect, Release } from "../core/contract/response.js";

/** Renders an effect as one line: kind, subject and reason. */
export function renderMessage(effect: Effect): string {
  return `${effect.kind} ${subjectOf(effect)}`;
}

function subjectOf(effect: Effect): string {
  switch (effect.kind) {
    case "acceptedConfig":
      return effect.checksum ?? "without a checksum";
    case "acceptedNode":
      return effect.nodeID;
    case "acceptedApplication":
      return effect.applicationID;
    case "rejectedConfig":
      return `${effect.path}: ${effect.reason}`;
    case "rejectedNode":
      return `${effect.nodeID}: ${effect.reason}`;
    case "rejectedApplication":
      return `${effect.applicationID}: ${effect.reason}`;
    case "rejectedAllocation":
      return `${effect.allocationKey} of ${effect.applicationID}: ${effect.reason}`;
    case "updatedApplication":
      return `${effect.applicationID} is ${effect.state}: ${effect.message}`;
    case "newAllocation":
      return `${effect.allocationKey} of ${effect.applicationID} on ${effect.nodeID}`;
    case "releasedAllocations":
    case "releasedAllocationAsks":
      return effect.releases.map(renderRelease).join(", ");
  }
}

function renderRelease({ allocationKey, applicationID, terminationType }: Release): string {
  return `${allocationKey} of ${applicationID} (${terminationType})`;
}
