// Undoes the writes to ResourceClaims that no pod will use. A claim can be written for a pod that
// is then not bound: its gang has given up its nodes, or the scheduler's leader has died.
// Kubernetes's claim controller frees only the claims of pods that are gone, so such a *leftover*
// would keep its devices for as long as the pod is pending.
//
// Every allocated claim that changes is put into `leftovers` with a due time, five seconds later,
// so that after a change of leader its pod can first be placed there again. `reviewLeftovers` then
// drops the entry if the claim is in use, or else asks the API server to release the claim, and
// tracks that in `releases`.

import type { ClusterBook } from "../../cache/cluster-book.js";
import { hasSameDevices } from "../../cache/devices/holds.js";
import type { Pod } from "../../cache/entries.js";
import { isBinding } from "../../cache/pod-state.js";
import type { DeviceClaim } from "../../objects/devices/read-device-claim.js";
import { unplace } from "../faults/denials.js";

/** How long the devices of an abandoned plan are kept back in case its write is under way. */
const writeInFlightMs = 5000;

/**
 * Takes back the placement of each pod whose plan has other devices for a claim than the claim now
 * shows, for example because the write of an earlier attempt has arrived.
 */
export function unplaceOvertaken(book: ClusterBook, key: string): void {
  const { holds, planners, plans } = book.devices;
  const hold = holds.find(key);
  if (hold?.state !== "observed") return;
  for (const pod of planners.get(key)) {
    const planned = plans.get(pod)?.claims.find((each) => each.key === key);
    if (planned && !hasSameDevices(planned.allocation, hold.allocation)) unplace(book, pod);
  }
}

/**
 * Forgets the plans of the pods that are bound, gone or no longer placed, with the holds that only
 * those plans needed. Also forgets the abandoned holds whose time is up.
 */
export function dropEndedPlans(book: ClusterBook): void {
  const { plans, planners, holds, changed, leftovers } = book.devices;
  for (const [pod, { claims, isSent }] of plans) {
    if (isBinding(pod)) continue;
    plans.delete(pod);
    if (!pod.facts.hasEnded) changed.pods.add(pod);
    for (const { key } of claims) {
      planners.delete(key, pod);
      changed.claims.add(key);
      const hold = holds.find(key);
      // The write has arrived, but the pod has lost its node.
      if (hold?.state === "observed" && isSent && isUnplaced(pod)) leftovers.set(key, book.now);
      if (hold?.state !== "assumed" || planners.get(key).size > 0) continue;
      holds.remove(hold);
      if (isSent) holds.add({ ...hold, state: "abandoned", endsBy: book.now + writeInFlightMs });
    }
  }
  for (const [, abandoned] of holds.abandoned.entries())
    for (const hold of abandoned) if ((hold.endsBy ?? 0) <= book.now) holds.remove(hold);
}

/**
 * Records in `hold.leaving` which consumers of a claim will soon be removed from it without an
 * eviction. Pending pods can then count on its devices. This follows from the objects alone, so it
 * also holds for a write that arrives after its pod has lost its node, and for a new leader.
 */
export function markLeavingConsumers(book: ClusterBook, key: string): void {
  const { devices, pods, isOffline, now } = book;
  const hold = devices.holds.find(key);
  if (hold?.state !== "observed") return;
  for (const { apiGroup, resource, uid } of devices.claims.get(key)?.reservedFor ?? []) {
    if (apiGroup || resource !== "pods") continue;
    const pod = pods.get(uid);
    // A dry run reads exported objects, which need not include the pods of every namespace.
    if (pod === undefined && isOffline) continue;
    // A consumer is leaving if it is gone or done, because Kubernetes's controller then removes it.
    // It is also leaving if it has lost its node, because `reviewLeftovers` then removes it.
    if (pod && !isDone(pod) && !isUnplaced(pod)) hold.leaving?.delete(uid);
    else if (!hold.leaving?.has(uid)) {
      devices.expectRemoval(key, [uid], now);
      devices.changed.mayFit = true;
    }
  }
}

function isDone({ facts }: Pod): boolean {
  return facts.hasEnded || (facts.isLeaving && facts.nodeName === null);
}

/**
 * Forgets the releases that the watch has confirmed, and releases the leftover claims that are due,
 * or whose devices another claim needs before that.
 */
export function reviewLeftovers(book: ClusterBook): void {
  const { claims, leftovers, releases, changed } = book.devices;
  for (const [key, uids] of releases) {
    const claim = claims.get(key);
    if (claim !== undefined && !isReleased(claim, uids)) continue;
    releases.delete(key);
    changed.claims.add(key);
  }
  for (const [key, dueAt] of leftovers) {
    const claim = claims.get(key);
    const pods = claim && !releases.has(key) ? findUnplacedUsers(book, key, claim) : [];
    const [first] = pods;
    if (claim === undefined || !first?.application) leftovers.delete(key);
    else if (book.now < dueAt && !isNeeded(book, key)) book.timers.add(first.application, dueAt);
    // Unless it is extended, a claim that is allocated but reserved for no pod is released only if
    // its pod finds no node, because the allocation may be what keeps that pod off other nodes.
    // Otherwise the pod may yet use it.
    else if (claim.isExtended || claim.reservedFor.length > 0 || isBlocked(book, first))
      release(book, claim, first, pods);
  }
}

/** Whether another claim has got one of this claim's devices, or waits for it. */
function isNeeded({ devices: { holds } }: ClusterBook, key: string): boolean {
  const hold = holds.find(key);
  return hold !== undefined && !holds.rivalsOf(hold).next().done;
}

/**
 * Queues the write that removes `pods` from a claim, and lets pending pods count on its devices.
 *
 * @param first  the first of `pods`, for which the write is made
 */
function release(book: ClusterBook, claim: DeviceClaim, first: Pod, pods: readonly Pod[]): void {
  const { devices } = book;
  const key = `${claim.namespace}/${claim.name}`;
  const consumers = pods.map(({ facts }) => facts.uid);
  devices.leftovers.delete(key);
  devices.releases.set(key, consumers);
  devices.expectRemoval(key, consumers, book.now);
  devices.changed.claims.add(key);
  devices.changed.pods.add(first);
  devices.changed.mayFit = true;
  book.actions.push({ kind: "releaseDevices", pod: first.facts, claim, consumers });
}

/**
 * Whether a claim shows the release of these consumers. An extended claim is released only when it
 * is gone.
 */
function isReleased(claim: DeviceClaim, uids: readonly string[]): boolean {
  if (claim.isExtended || claim.reservedFor.some(({ uid }) => uids.includes(uid))) return false;
  return claim.allocation === undefined || claim.reservedFor.length > 0;
}

/** Lists the pods of this scheduler for which a claim was written, and that have no use for it. */
function findUnplacedUsers(book: ClusterBook, key: string, claim: DeviceClaim): readonly Pod[] {
  const { users, planners } = book.devices;
  if (claim.isExtended) {
    const owner = book.pods.get(claim.ownerUID ?? "");
    if (!owner?.application || planners.get(key).has(owner)) return [];
    const { nodeName, devices } = owner.facts;
    const usesOtherClaim = nodeName !== null && devices?.extendedClaimName !== claim.name;
    return usesOtherClaim || isUnplaced(owner) ? [owner] : [];
  }
  const unplaced = (pods: Iterable<Pod>): Pod[] => [...pods].filter(isUnplaced);
  if (claim.reservedFor.length > 0)
    return unplaced(claim.reservedFor.flatMap(({ uid }) => book.pods.get(uid) ?? []));
  // The claim has no consumers, but its allocation can still tie its users to certain nodes.
  const isPinned = claim.allocation?.nodeSelector !== undefined && planners.get(key).size === 0;
  return isPinned ? unplaced(users.get(key)) : [];
}

function isUnplaced({ application, facts, inCore, releaseType }: Pod): boolean {
  const isPending = facts.nodeName === null && !facts.hasEnded && !facts.isLeaving;
  return application !== null && isPending && inCore.as !== "allocation" && releaseType === null;
}

/** Whether the core has found no node for a pod, and is not preempting for it either. */
function isBlocked({ partition }: ClusterBook, { application, facts }: Pod): boolean {
  const ask = partition?.applications.get(application?.id ?? "")?.asks.get(facts.uid);
  return ask !== undefined && ask.claim?.kind !== "preemption";
}
