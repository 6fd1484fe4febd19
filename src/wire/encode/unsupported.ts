import type { Request } from "../../core/contract/input.js";
import { areExact, noResources, type Resources } from "../../core/model/resources/resources.js";

/** The requests that have a wire message. */
export type Encodable = Exclude<
  Request,
  { kind: "configure" | "releaseAsk" | "updateGang" | "updateApplication" }
>;

/** The fields of an ask that the wire lacks, and that must have their default. */
export type UnsupportedAskField = "flavors" | "maxAllocations" | "executionTimeoutMilliSeconds";

/** A field or value that the wire cannot express. */
export interface Unsupported {
  readonly field: string;
  readonly why: string;
}

/** The first field that encoding would lose. */
export function findUnsupported(request: Encodable): Unsupported | undefined {
  if ("flavors" in request && request.flavors?.length)
    return { field: "flavors", why: "the wire has no flavors" };
  switch (request.kind) {
    case "addApplication":
      return inexactIn("placeholderAsk", request.placeholderAsk);
    case "ask":
      if ((request.maxAllocations ?? 1) !== 1) return { field: "maxAllocations", why: "must be 1" };
      if ((request.executionTimeoutMilliSeconds ?? 0) !== 0) {
        return { field: "executionTimeoutMilliSeconds", why: "asks have no timeout on the wire" };
      }
      return inexactIn("resourceAsk", request.resourceAsk);
    case "allocation":
      if (request.nodeID === "")
        return { field: "nodeID", why: "without a node it would be an ask" };
      return inexactIn("resourcePerAlloc", request.resourcePerAlloc);
    case "node":
      if (request.windows) return { field: "windows", why: "the wire has no windows" };
      if ((request.existingAllocations ?? []).length > 0) {
        return {
          field: "existingAllocations",
          why: "send them as separate requests after the node",
        };
      }
      return inexactIn("schedulableResource", request.schedulableResource);
    default:
      return undefined;
  }
}

function inexactIn(field: string, resources: Resources = noResources): Unsupported | undefined {
  return areExact(resources)
    ? undefined
    : { field, why: "amounts must be integers up to 2^53 - 1" };
}
