// A plain request such as `nvidia.com/gpu: 2` becomes a claim, the pod's extended claim, on a node
// that has the resource as devices. The devices of one resource are numbered, and each container
// gets a range of them. An init container ends before later containers start, so they reuse its
// range. Each stretch between the ends of ranges becomes one request. For example, an init
// container with 1 GPU and a container with 2 give two requests of 1: the init container gets the
// first, and the container both.

import { amountOf } from "../../core/model/resources/resources.js";
import type { ContainerRequests } from "../objects/pods/pod-resources.js";

/** An entry of a pod's `status.extendedResourceClaimStatus.requestMappings`. */
export interface RequestMapping {
  readonly containerName: string;
  readonly resourceName: string;
  readonly requestName: string;
}

/** The claim for the extended resource requests of a pod. */
export interface ExtendedClaim {
  /** The `spec` of the ResourceClaim, as raw JSON. */
  readonly spec: object;
  readonly requestMappings: readonly RequestMapping[];
}

/**
 * Builds an extended claim.
 *
 * @param classNames  the class of each resource that the claim is for
 */
export function extendedClaimOf(
  containers: readonly ContainerRequests[],
  classNames: readonly (readonly [resourceName: string, className: string])[],
): ExtendedClaim {
  const requests: object[] = [];
  const requestMappings: RequestMapping[] = [];
  for (const [resourceName, deviceClassName] of classNames) {
    let running = 0;
    const ranges = containers.map(({ name, keepsRunning, amounts }) => {
      const [from, to] = [running, running + amountOf(amounts, resourceName)];
      if (keepsRunning) running = to;
      return { name, from, to };
    });
    let start = 0;
    for (const end of new Set(ranges.map(({ to }) => to).sort((a, b) => a - b))) {
      if (end === 0) continue;
      const requestName = `request-${requests.length}`;
      requests.push({ name: requestName, exactly: { deviceClassName, count: end - start } });
      for (const { name: containerName, from, to } of ranges)
        if (from <= start && end <= to)
          requestMappings.push({ containerName, resourceName, requestName });
      start = end;
    }
  }
  return { spec: { devices: { requests } }, requestMappings };
}
