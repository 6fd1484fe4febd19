import type {
  Effect,
  NewAllocation,
  Release,
  UpdatedApplication,
} from "../../core/contract/response.js";
import type { Allocation, AllocationRelease } from "../request-messages.js";
import type { ResponseEnvelope } from "../response-messages.js";
import { nonEmpty, ofKind } from "./lists.js";
import { encodeResource } from "./resource.js";

type Kind = Effect["kind"];

/** The call whose response carries an effect; null if there is none. */
export const callOf = {
  acceptedConfig: null,
  rejectedConfig: null,
  acceptedNode: "node",
  rejectedNode: "node",
  acceptedApplication: "application",
  rejectedApplication: "application",
  updatedApplication: "application",
  newAllocation: "allocation",
  rejectedAllocation: "allocation",
  releasedAllocationAsks: "allocation",
  releasedAllocations: "allocation",
} as const satisfies { [K in Kind]: ResponseEnvelope["call"] | null };

/** One message with effects of one call. */
export function encodeTogether(
  call: ResponseEnvelope["call"],
  effects: readonly Effect[],
): ResponseEnvelope {
  const of = <K extends Kind>(kind: K) => ofKind(effects, kind);
  switch (call) {
    case "application": {
      const accepted = of("acceptedApplication").map(({ applicationID }) => ({ applicationID }));
      const rejected = of("rejectedApplication").map(({ applicationID, reason }) => {
        return { applicationID, reason };
      });
      const updated = of("updatedApplication").map(encodeUpdated);
      return { call, message: nonEmpty({ accepted, rejected, updated }) };
    }
    case "allocation": {
      const rejectedAllocations = of("rejectedAllocation").map((refused) => {
        const { allocationKey, applicationID, reason } = refused;
        return { allocationKey, applicationID, reason };
      });
      const released = [...of("releasedAllocationAsks"), ...of("releasedAllocations")]
        .flatMap(({ releases }) => releases)
        .map(encodeRelease);
      const placed = of("newAllocation").map(encodeNew);
      return { call, message: nonEmpty({ new: placed, rejectedAllocations, released }) };
    }
    case "node": {
      const accepted = of("acceptedNode").map(({ nodeID }) => ({ nodeID }));
      const rejected = of("rejectedNode").map(({ nodeID, reason }) => ({ nodeID, reason }));
      return { call, message: nonEmpty({ accepted, rejected }) };
    }
  }
}

function encodeUpdated({ applicationID, state, at, message }: UpdatedApplication) {
  const stateTransitionTimestamp = String(BigInt(at) * 1_000_000n);
  return { applicationID, state, stateTransitionTimestamp, message };
}

function encodeNew(placed: NewAllocation): Allocation {
  const { allocationKey, applicationID, partitionName, nodeID, resourcePerAlloc } = placed;
  const { taskGroupName, placeholder, originator } = placed;
  return {
    allocationKey,
    applicationID,
    partitionName,
    nodeID,
    resourcePerAlloc: encodeResource(resourcePerAlloc),
    taskGroupName,
    placeholder,
    originator,
  };
}

function encodeRelease(release: Release): AllocationRelease {
  const { applicationID, partitionName, allocationKey, terminationType } = release;
  const message = messageOf(release);
  return { applicationID, partitionName, allocationKey, terminationType, message };
}

function messageOf({ message, preemption }: Release): string {
  if (preemption === undefined) return message;
  const { rule, queue, ask } = preemption;
  const preemptor = ask === null ? "" : `application ${ask.applicationID}, `;
  return `${message} (${preemptor}queue ${queue}, rule ${rule})`;
}
