import {
  amountOf,
  excessOf,
  plus,
  type Resources,
  resourcesOf,
  typesOf,
} from "../../../core/model/resources/resources.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import { findWorkerClaims, leaderWorkerSetOf } from "../../cache/devices/worker-claims.js";
import type { PlaceholderSlot } from "../../cache/submission.js";
import { quote } from "../../objects/parsing/quote.js";
import type { Report } from "../../objects/parsing/read-amounts.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";

/**
 * Adds claimed devices to the size of a member that does not exist yet, because operators leave
 * claims out of the sizes that they declare. A worker of a LeaderWorkerSet has the claims that its
 * set shows. Any other member is expected to have those of an existing pod.
 *
 * @param stated  a declared size, which overrides that expectation for the resources that it names
 */
export function withClaimsOf(
  book: ClusterBook,
  facts: PodFacts,
  size: Resources,
  stated: Resources,
): Pick<PlaceholderSlot, "size" | "claimsLike"> {
  const pod = book.pods.get(facts.uid);
  const known = findWorkerClaims(book.devices, facts)?.counts;
  const counts = known ?? (pod && book.devices.needs.get(pod)?.generated) ?? {};
  const types = typesOf(counts).filter((type) => amountOf(counts, type) > 0);
  const unstated = types.filter((type) => amountOf(stated, type) === 0);
  const added = known
    ? excessOf(known, size)
    : resourcesOf(unstated.map((type) => [type, amountOf(counts, type)]));
  const total = plus(size, added);
  const isAlike =
    types.length > 0 && types.every((type) => amountOf(total, type) >= amountOf(counts, type));
  return { size: total, ...(isAlike && { claimsLike: facts.uid }) };
}

/** Warns if the missing workers of a leader may have claims for which nothing is held. */
export function warnOfUnknownClaims(
  { devices, isOffline }: ClusterBook,
  pods: readonly PodFacts[],
  slots: readonly PlaceholderSlot[],
  warn: Report,
): void {
  const [leader] = pods;
  const key = leader && pods.length === 1 ? leaderWorkerSetOf(leader) : undefined;
  if (leader === undefined || key === undefined || slots.length === 0) return;
  const known = findWorkerClaims(devices, leader);
  for (const fault of known?.faults ?? []) warn(`No devices are held for ${fault}.`);
  const { classes } = devices.inventory;
  const hasDevices = ({ size }: PlaceholderSlot): boolean =>
    typesOf(size).some((type) => amountOf(size, type) > 0 && classes.findServing(type));
  if (known !== undefined || classes.byName.size === 0 || slots.some(hasDevices)) return;
  const remedy = isOffline ? "export leaderworkersets too" : "let ganger watch leaderworkersets";
  warn(
    `ganger cannot read the LeaderWorkerSet ${quote(key)}, so this leader starts without devices ` +
      `for its workers. If they have resource claims, ${remedy}, or name the devices' resource ` +
      `in the gang's minResources or minResource${isOffline ? "" : ", and recreate the leader"}.`,
  );
}

/** Whether an operator may wait for this pod to run before it creates the rest of its group. */
export function mayPrecedeGroup({ isOriginator, isLeader, isExclusive }: PodFacts): boolean {
  return isOriginator || isLeader === true || isExclusive === true;
}
