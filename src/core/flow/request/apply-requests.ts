import { argumentError } from "../../base/fail.js";
import type { Request } from "../../contract/input.js";
import type { View } from "../../ledger/view.js";
import { addApplication, removeApplication } from "./applications.js";
import { configure } from "./configure.js";
import { applyForeign, isForeign, refuseForeignAsk, releaseForeign } from "./foreign.js";
import { applyAllocation, applyAsk } from "./members.js";
import { applyNode } from "./nodes.js";
import { releaseAllocation, releaseAsk } from "./releases.js";

/** Applies the requests in the order given; each is complete before the next. Source: G-96. */
export function applyRequests(view: View, requests: readonly Request[]): void {
  for (const request of requests) apply(view, request);
}

function apply(view: View, request: Request): void {
  switch (request.kind) {
    case "configure":
      return configure(view, request);
    case "addApplication":
      return addApplication(view, request);
    case "removeApplication":
      return removeApplication(view, request);
    case "ask":
      if (isForeign(request.tags)) return refuseForeignAsk(view, request);
      return applyAsk(view, request);
    case "allocation":
      if (isForeign(request.allocationTags)) return applyForeign(view, request);
      return applyAllocation(view, request);
    case "releaseAsk":
      return releaseAsk(view, request);
    case "releaseAllocation":
      if (request.applicationID === "") return releaseForeign(view, request);
      return releaseAllocation(view, request);
    case "node":
      return applyNode(view, request);
    default: {
      const { kind }: { kind: unknown } = request satisfies never;
      throw argumentError("advance", "request.kind", "a known kind of request", kind);
    }
  }
}
