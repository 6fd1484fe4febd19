import type { ClaimWrite } from "../action.js";
import type { ClusterBook } from "../cluster-book.js";
import type { Pod } from "../entries.js";
import type { PlannedClaim } from "./device-cache.js";
import { hasSameDevices } from "./holds.js";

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
    // Each release stores a new list of consumers, so a later one voids this write.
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
