import type { ExtendedClaim } from "../../devices/extended-claim.js";
import type { DeviceAllocation, DeviceClaim } from "../../objects/devices/read-device-claim.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";
import type { ClusterBook } from "../cluster-book.js";
import type { Pod } from "../entries.js";
import type { PlannedClaim } from "./device-cache.js";
import { hasSameDevices } from "./holds.js";

/** Allocates a ResourceClaim, unless it is allocated, and reserves it for pods. */
export interface ReserveDevices {
  readonly kind: "reserveDevices";
  /** The first of the consumers. */
  readonly pod: PodFacts;
  readonly nodeName: string;
  /** In the namespace of the pod. */
  readonly claimName: string;
  /** The version that the write is conditional on; null: it must be created from `extended`. */
  readonly claim: DeviceClaim | null;
  readonly allocation: DeviceAllocation;
  readonly consumers: readonly Pick<PodFacts, "name" | "uid">[];
  /** Set for the claim of a pod's extended resource requests, which the pod's status must name. */
  readonly extended?: ExtendedClaim | undefined;
}

/**
 * Removes consumers from a ResourceClaim, and deallocates it if none is left. The claim of a pod's
 * extended resource requests is deleted.
 */
export interface ReleaseDevices {
  readonly kind: "releaseDevices";
  readonly pod: PodFacts;
  /** The version that the write is conditional on. */
  readonly claim: DeviceClaim;
  /** Their UIDs. */
  readonly consumers: readonly string[];
}

/** A write to a ResourceClaim. */
export type ClaimWrite = ReserveDevices | ReleaseDevices;

/** Whether the cache shows all the writes that a pod needs for a claim. */
export function isWritten(book: ClusterBook, { facts }: Pod, planned: PlannedClaim): boolean {
  const claim = book.devices.claims.get(planned.key);
  return (
    claim?.reservedFor.some(({ uid }) => uid === facts.uid) === true &&
    (planned.extended === undefined || facts.devices?.extendedClaimName === claim.name)
  );
}

/** What is left to do of a write, for the latest version of its claim; undefined: nothing. */
export function findRemainder(book: ClusterBook, write: ClaimWrite): ClaimWrite | undefined {
  const { claims, releases, plans, holds } = book.devices;
  if (write.kind === "releaseDevices") {
    const key = `${write.claim.namespace}/${write.claim.name}`;
    const claim = claims.get(key);
    const pod = book.pods.get(write.pod.uid)?.facts ?? write.pod;
    return claim && releases.get(key) === write.consumers ? { ...write, pod, claim } : undefined;
  }
  const key = `${write.pod.namespace}/${write.claimName}`;
  const held = holds.find(key)?.allocation;
  if (!held || !hasSameDevices(held, write.allocation) || releases.has(key)) return undefined;
  const consumers = write.consumers.filter(({ uid }) => {
    const pod = book.pods.get(uid);
    const plan = pod && plans.get(pod);
    if (!pod || !plan?.isSent || plan.binding !== book.bindings.get(pod)) return false;
    const planned = plan.claims.find((each) => each.key === key);
    return planned && hasSameDevices(planned.allocation, held) && !isWritten(book, pod, planned);
  });
  return consumers.length > 0
    ? { ...write, consumers, allocation: held, claim: claims.get(key) ?? null }
    : undefined;
}
