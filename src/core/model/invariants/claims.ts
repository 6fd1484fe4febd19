// Checks that the claims of asks agree with the allocations that they wait for.
//
// The core only requests a release, and the allocation stays until the shim confirms it. Meanwhile
// the two sides point at each other: if ask A has evicted V, then the `claim.releases` of A lists
// V, and the `makesRoomFor` of V names A.

import type { Allocation } from "../application/allocation.js";
import type { Application } from "../application/application.js";
import type { Ask } from "../application/ask.js";
import type { Claim, MemberName } from "../application/claim.js";
import type { Partition } from "../partition/partition.js";
import type { Profile } from "../profile/profile.js";
import { amountOf, typesOf } from "../resources/resources.js";
import type { Checked, Rule } from "./rule.js";

/** Checks that every allocation whose release an ask awaits exists, and names that ask. */
function* awaitedReleasesReferBack(partition: Checked): Iterable<string> {
  for (const { app, ask, claim } of claimsIn(partition, partition.active)) {
    const own = { applicationID: app.id, allocationKey: ask.key };
    for (const name of claim.releases) {
      const released = findAllocation(partition, name);
      if (isSameMember(released?.makesRoomFor, own)) continue;
      const flaw = released === undefined ? "is not allocated" : "makes room for another";
      yield `I-11 ${app.id} ${ask.key} waits for ${name.allocationKey}, which ${flaw}`;
    }
  }
}

/** Checks the other direction: the ask that an allocation makes room for awaits its release. */
function* releasesHaveClaimant(partition: Checked): Iterable<string> {
  for (const app of partition.active) {
    for (const { key, makesRoomFor: name } of app.allocations.rows()) {
      if (name === null) continue;
      const ask = partition.applications.get(name.applicationID)?.asks.get(name.allocationKey);
      const own = { applicationID: app.id, allocationKey: key };
      if (ask?.claim?.releases.some((release) => isSameMember(release, own))) continue;
      yield `I-11 ${app.id} ${key} makes room for ${name.allocationKey}, which does not wait`;
    }
  }
}

/**
 * Checks that an ask which replaces a placeholder has exactly one suitable placeholder. It must
 * have a target node only if the profile chooses that before the release.
 */
function* replacementsMatch(partition: Checked, profile: Profile): Iterable<string> {
  const choosesNodeEarly = profile.choices.takeoverNode === "before-release";
  for (const { app, ask, claim } of claimsIn(partition, partition.active)) {
    if (claim.kind !== "takeover") continue;
    for (const flaw of flawsOfReplacement(app, ask, claim))
      yield `I-11 ${app.id} ${ask.key} ${flaw}`;
    const hasNoNode = claim.nodeID === null && !claim.counted;
    if (choosesNodeEarly ? hasValidTargetNode(app, claim) : hasNoNode) continue;
    yield `I-11 ${app.id} ${ask.key} is bound for ${claim.nodeID}, counted: ${claim.counted}`;
  }
}

/**
 * Checks that each claim for a reservation or a preemption names a node, and that no whole node is
 * kept for two asks. Only asks that can run on no other node may share one.
 */
function* reservationsMatch(partition: Checked): Iterable<string> {
  const reservedOn = new Map<string, Ask>();
  for (const { app, ask, claim } of claimsIn(partition, partition.active)) {
    if (claim.kind === "takeover") continue;
    const { nodeID } = claim;
    // Only a replacement may count its ask in a node's usage.
    if (nodeID === null || claim.counted) {
      yield `C-256 ${app.id} ${ask.key} keeps no room`;
      continue;
    }
    // A node may have several nominations, because none keeps all of it.
    if (claim.nominated) continue;
    const other = reservedOn.get(nodeID);
    reservedOn.set(nodeID, ask);
    if (other === undefined || (requiresNode(other) && requiresNode(ask))) continue;
    yield `C-256 ${nodeID} is kept for ${other.key} and ${ask.key}`;
  }
}

function requiresNode({ shape }: Ask): boolean {
  return shape.requiredNode !== null;
}

function* releaseTypesAreValid(partition: Checked): Iterable<string> {
  for (const app of partition.active) {
    for (const allocation of app.allocations.rows()) {
      const flaw = flawOfRelease(allocation);
      if (flaw !== undefined) yield `I-12 ${app.id} ${allocation.key} ${flaw}`;
    }
  }
}

function* askOrAllocation(partition: Checked): Iterable<string> {
  for (const app of partition.active) {
    for (const key of app.asks.keys()) {
      if (app.allocations.has(key)) yield `I-22 ${app.id} ${key} is both asked for and allocated`;
    }
  }
}

/** The invariants of reservations, replacements and requested releases. */
export const claims: readonly Rule[] = [
  awaitedReleasesReferBack,
  releasesHaveClaimant,
  replacementsMatch,
  reservationsMatch,
  releaseTypesAreValid,
  askOrAllocation,
];

/** Yields each claim of `apps` with its ask; by default, of all applications of the partition. */
export function* claimsIn(
  partition: Partition,
  apps: Iterable<Application> = partition.applications.rows(),
): Iterable<{ readonly app: Application; readonly ask: Ask; readonly claim: Claim }> {
  for (const app of apps) {
    for (const ask of app.asks.rows()) if (ask.claim !== null) yield { app, ask, claim: ask.claim };
  }
}

function findAllocation(partition: Partition, name: MemberName): Allocation | undefined {
  return partition.applications.get(name.applicationID)?.allocations.get(name.allocationKey);
}

function isSameMember(name: MemberName | null | undefined, other: MemberName): boolean {
  return name?.applicationID === other.applicationID && name.allocationKey === other.allocationKey;
}

function flawsOfReplacement(app: Application, ask: Ask, { releases }: Claim): string[] {
  const [name, ...others] = releases;
  const key = name?.allocationKey;
  const placeholder = key === undefined ? undefined : app.allocations.get(key);
  if (others.length > 0) return [`waits for ${releases.length} placeholders`];
  if (placeholder === undefined) return [`waits for ${key}, which is not allocated`];
  const { shape } = placeholder;
  const flaws: [boolean, string][] = [
    [ask.shape.placeholder, "is itself a placeholder"],
    [!shape.placeholder, `waits for ${key}, which is no placeholder`],
    [shape.taskGroupName !== ask.shape.taskGroupName, `waits for ${key} of another task group`],
    [placeholder.released === null, `waits for ${key}, which is not released`],
    [isLarger(ask, placeholder), `is larger than ${key}`],
  ];
  return flaws.filter(([found]) => found).map(([, flaw]) => flaw);
}

function isLarger(ask: Ask, placeholder: Allocation): boolean {
  return typesOf(ask.resources).some(
    (type) => amountOf(ask.resources, type) > amountOf(placeholder.resources, type),
  );
}

/**
 * Whether a replacement has a target node, and is counted there correctly. On the placeholder's
 * node it must not be `counted`, because the placeholder still holds the capacity. On any other
 * node it must be, because nothing else holds it.
 */
function hasValidTargetNode(app: Application, { nodeID, counted, releases }: Claim): boolean {
  const placeholder = app.allocations.get(releases[0]?.allocationKey ?? "");
  // `flawsOfReplacement` reports a missing placeholder.
  if (placeholder === undefined) return true;
  return nodeID !== null && counted === (nodeID !== placeholder.nodeID);
}

function flawOfRelease({ released, makesRoomFor, shape }: Allocation): string | undefined {
  // The core never requests `UNKNOWN_TERMINATION_TYPE` or `STOPPED_BY_RM`. The first is therefore
  // always wrong. The second is right only if the shim has reported the pod as stopping.
  const isStopping = shape.stopsAt !== undefined;
  if ((released === "STOPPED_BY_RM" && !isStopping) || released === "UNKNOWN_TERMINATION_TYPE") {
    return `waits for a confirmation of ${released}`;
  }
  // Only a replacement or a preemption makes room for a particular ask.
  const isForAsk = released === "PLACEHOLDER_REPLACED" || released === "PREEMPTED_BY_SCHEDULER";
  if (makesRoomFor !== null && !isForAsk) {
    return `makes room for ${makesRoomFor.allocationKey} and is released as ${released}`;
  }
  const isReplaced = released === "PLACEHOLDER_REPLACED";
  return isReplaced && !shape.placeholder ? "is replaced and no placeholder" : undefined;
}
