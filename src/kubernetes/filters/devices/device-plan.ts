// Chooses particular devices for the ResourceClaims of pods, without writing anything. A
// `DevicePlan` lays tentative choices over the allocations in the book, so that later attempts find
// those devices taken.
//
// A hold is "freed" if each of its pods is gone or leaving, or is being tried as a victim. Its
// devices then count as free, although its claim is deallocated only later. The field `held` means
// something else: the devices that are kept for the replacements of lost gang members.
//
// For example, a node has two GPUs, and a running pod has the first. A new pod gets the second. A
// further pod fails, unless the core tries the running pod as a victim, which frees its hold.

import { hashOf } from "../../../core/base/hash.js";
import type { Site } from "../../../core/contract/host.js";
import { amountOf } from "../../../core/model/resources/resources.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { ClaimNeed, PodNeeds } from "../../cache/devices/device-cache.js";
import type { Hold } from "../../cache/devices/holds.js";
import type { Application, Pod } from "../../cache/entries.js";
import { allocate, type Choice, isCostly, type Solution } from "../../devices/allocate.js";
import { nodeSelectorOf } from "../../devices/encode-allocation.js";
import { extendedClaimOf } from "../../devices/extended-claim.js";
import { type Device, deviceID, reaches } from "../../devices/pool.js";
import { hasRoom, type Share, shareIn, type Usage } from "../../devices/usage.js";
import { type DeviceAllocation, readClaimSpec } from "../../objects/devices/read-device-claim.js";
import { quote } from "../../objects/parsing/quote.js";
import type { NodeFacts } from "../../objects/read-node.js";
import { type HeldDevices, lostOnNode } from "./held-devices.js";
import { isFreedByVictims } from "./nominees.js";

/** Whether the devices of a hold may be given to another claim. */
export type IsFreed = (hold: Hold) => boolean;

/** A node on which claims are solved. */
export interface Target {
  readonly node: NodeFacts;
  readonly isFreed: IsFreed;
  readonly held: readonly HeldDevices[];
}

/** The devices that were found for some pods on one node. */
export interface Attempt extends Solution {
  readonly nodeName: string;
  /** The claims that had no allocation. `choices` has their devices, in the same order. */
  readonly fresh: readonly ClaimNeed[];
  /** The keys of the pods' claims that were allocated already. */
  readonly reused: readonly string[];
}

const nothingFreed: IsFreed = () => false;
const unused: readonly Share[] = Object.freeze([]);

/**
 * Returns what a pod is batched by: the application of its gang, or else the pod itself. The pods
 * of a batch have their claims solved together, and their bindings wait for each other. Only the
 * submission of a gang has a `plan`, which is unrelated to `DevicePlan`.
 */
export function batchOf(pod: Pod): Application | Pod {
  return pod.application?.submission?.plan ? pod.application : pod;
}

/** Tentative allocations of devices. */
export class DevicePlan {
  /** By claim key: the nodes that can use each claim that this plan has allocated. */
  private readonly chosen = new Map<string, Pick<DeviceAllocation, "nodeSelector">>();
  /** By device ID: the shares that this plan has given away. */
  private readonly taken = new Map<string, readonly Share[]>();
  /** The keys of the allocated claims that pods of this plan use, and that must therefore stay. */
  private readonly reused = new Set<string>();

  constructor(private readonly book: ClusterBook) {}

  /**
   * Solves the claims of some pods together, or returns why that is impossible. The plan stays as
   * it is.
   */
  tryPods(pods: readonly Pod[], { node, isFreed, held }: Target): Attempt | string {
    const { holds, inventory } = this.book.devices;
    const fresh: ClaimNeed[] = [];
    const existing: ClaimNeed[] = [];
    for (const pod of pods) {
      const claims = claimsOn(this.book, pod, node);
      if (typeof claims === "string") return claims;
      for (const claim of claims) {
        const known = holds.find(claim.key)?.allocation ?? this.chosen.get(claim.key);
        if (known?.nodeSelector && !reaches(known, node))
          return `${claim.subject} is allocated on another node`;
        if (known !== undefined) existing.push(claim);
        else if (!fresh.some(({ key }) => key === claim.key)) fresh.push(claim);
      }
    }
    const reused = existing.map(({ key }) => key);
    // A hold occupies its devices unless it is freed, with two exceptions:
    // - An abandoned hold does not block a new attempt for the very same claim.
    // - A freed hold still counts if a pod of this attempt or plan uses its claim. That pod will
    //   keep the claim allocated, even after its other pods are gone.
    const isKept = (hold: Hold): boolean =>
      hold.state === "abandoned"
        ? !fresh.some(({ key }) => key === hold.key) && !isFreed(hold)
        : this.reused.has(hold.key) || reused.includes(hold.key) || !isFreed(hold);
    const taken = this.takenWith(held, pods, isKept);
    const contested = existing.find(({ key }) => this.isContested(key, node, isKept, taken));
    if (contested !== undefined)
      return `${contested.subject}: its devices are promised to another claim`;
    const usage: Usage = (device) => sharesOf(this.book, device, isKept, taken.get(device.id));
    const compiled = fresh.map((claim) => claim.compiled);
    const result = allocate(compiled, inventory.stockOn(node.name), usage);
    // The short search of a costly claim may miss a solution, so its pod is tried in full later.
    if ("reason" in result && compiled.some(isCostly)) this.book.devices.awaitsSearchBudget = true;
    if ("reason" in result) return `${fresh[result.claim]?.subject}: ${result.reason}`;
    return { choices: result.choices, rank: result.rank, nodeName: node.name, fresh, reused };
  }

  /**
   * Whether other claims rely on the release of a claim's observed allocation, because they have
   * been given its devices. A new pod would keep the claim allocated, and so break that promise.
   */
  private isContested(
    key: string,
    node: NodeFacts,
    isKept: (hold: Hold) => boolean,
    taken: ReadonlyMap<string, readonly Share[]>,
  ): boolean {
    const { holds, inventory } = this.book.devices;
    const own = holds.find(key);
    // Only an allocation that the claim already shows can be waiting for its release.
    if (own?.state !== "observed") return false;
    const isOther = (hold: Hold): boolean => hold.key !== key && isKept(hold);
    const usage: Usage = (device) => sharesOf(this.book, device, isOther, taken.get(device.id));
    return own.allocation.devices.results.some((result) => {
      const id = deviceID(result);
      const device = inventory.stockOn(node.name).devices.find((each) => each.id === id);
      return device && !result.adminAccess && !hasRoom(device, shareIn(result), usage);
    });
  }

  /**
   * Returns the shares in `taken`, plus those in `held`. The applications of `pods` are exempt: a
   * replacement may take its own gang's devices.
   */
  private takenWith(
    held: readonly HeldDevices[],
    pods: readonly Pod[],
    isKept: (hold: Hold) => boolean,
  ): ReadonlyMap<string, readonly Share[]> {
    if (held.length === 0) return this.taken;
    const taken = new Map(this.taken);
    const others = held.filter(({ app }) => !pods.some((pod) => pod.application === app));
    const byKey = new Map(others.flatMap(({ holds }) => holds.map((hold) => [hold.key, hold])));
    for (const [key, { allocation }] of byKey) {
      const current = this.book.devices.holds.find(key);
      // The lost pod's claim is still allocated, so its devices are counted already.
      if (current && isKept(current)) continue;
      for (const result of allocation.devices.results) {
        const id = deviceID(result);
        if (!result.adminAccess) taken.set(id, [...(taken.get(id) ?? []), shareIn(result)]);
      }
    }
    return taken;
  }

  /**
   * Like `tryPods`, but prefers the devices that no other pod may want.
   *
   * For example, a gang has lost a pod that had GPU 0, and its replacement has just been placed on
   * the node. GPU 0 is then no longer in `held`, but the replacement may choose its devices after
   * these pods. So the first try avoids the devices of all lost pods, and a second only those in
   * `held`.
   */
  choose(pods: readonly Pod[], target: Target): Attempt | string {
    // `lost` includes `held`. If it has nothing more, a second try would be the same as the first.
    const lost = lostOnNode(this.book, target.node.name);
    const attempt = this.preferFree(pods, { ...target, held: lost });
    const isFinal = typeof attempt !== "string" || lost.length === target.held.length;
    return isFinal ? attempt : this.preferFree(pods, target);
  }

  /**
   * Solves the claims with devices that are free now, so that the pods need not wait. Uses freed
   * devices only if that is the sole solution, or one of a better rank.
   */
  private preferFree(pods: readonly Pod[], target: Target): Attempt | string {
    const atOnce = this.tryPods(pods, { ...target, isFreed: nothingFreed });
    if (typeof atOnce !== "string" && atOnce.rank === 0) return atOnce;
    const later = this.tryPods(pods, target);
    if (typeof atOnce === "string") return later;
    return typeof later !== "string" && later.rank < atOnce.rank ? later : atOnce;
  }

  /**
   * Chooses devices for pods that are placed on a node or nominated to it, and lets further
   * attempts see them. Returns whether all have got theirs.
   */
  assumePods(pods: Iterable<Pod>, target: Target): boolean {
    // A nominated pod waits for its victims, so as a last resort their devices count as free.
    const willBeFreed: IsFreed = (hold) =>
      target.isFreed(hold) || isFreedByVictims(this.book, hold);
    let isComplete = true;
    for (const batch of Map.groupBy(pods, batchOf).values()) {
      let attempt = this.choose(batch, target);
      if (typeof attempt === "string")
        attempt = this.choose(batch, { ...target, isFreed: willBeFreed });
      if (typeof attempt === "string") isComplete = false;
      else this.assume(attempt);
    }
    return isComplete;
  }

  private assume({ fresh, choices, reused, nodeName }: Attempt): void {
    for (const key of reused) this.reused.add(key);
    for (const [i, { key }] of fresh.entries()) {
      const own: readonly Choice[] = choices[i] ?? [];
      this.chosen.set(key, { nodeSelector: nodeSelectorOf(own, nodeName) });
      for (const { alternative, device, share } of own) {
        if (!alternative.spec.adminAccess)
          this.taken.set(device.id, [...(this.taken.get(device.id) ?? []), share]);
      }
    }
  }
}

/**
 * Lists the shares of a device that are in use: `others`, and those of the holds that `counts`
 * accepts.
 */
export function sharesOf(
  { devices }: ClusterBook,
  { id }: Device,
  counts: (hold: Hold) => boolean,
  others: readonly Share[] = unused,
): readonly Share[] {
  const uses = devices.holds.byDevice.get(id);
  if (uses.size === 0) return others;
  const shares = [...others];
  for (const { hold, share } of uses) if (counts(hold)) shares.push(share);
  return shares;
}

/**
 * Lists the pods that need devices, that the core has put on a node to which they are not bound,
 * and whose devices have not been chosen yet.
 */
export function tentativePodsOn({ pods, devices }: ClusterBook, site: Site): readonly Pod[] {
  const found: Pod[] = [];
  for (const { key } of site.members) {
    const pod = pods.get(key);
    if (!pod || !devices.needs.has(pod) || devices.plans.has(pod)) continue;
    if (pod.facts.nodeName !== site.id && !pod.facts.isPlaceholder) found.push(pod);
  }
  return found;
}

/** Lists the claims that a pod needs on a node, or returns what is wrong with them. */
export function claimsOn(
  book: ClusterBook,
  pod: Pod,
  node: NodeFacts,
): readonly ClaimNeed[] | string {
  const needs = book.devices.needs.get(pod);
  if (needs === undefined) return [];
  const extended = findExtendedClaim(book, pod, needs, node);
  if (typeof extended === "string") return extended;
  const claims = extended ? [...needs.claims, extended] : needs.claims;
  // For a bound pod, the core asks where its replacement would fit if the pod were moved. The
  // replacement would get new claims in place of those made from templates. The suffix `/next`
  // gives them keys that have no allocation, so that devices are sought anew.
  return pod.facts.nodeName === null
    ? claims
    : claims.map((claim) => (claim.isGenerated ? { ...claim, key: `${claim.key}/next` } : claim));
}

/** Caches `findExtendedClaim` for a pod's needs, by the subject, which names the resources. */
const extendedClaims = new WeakMap<PodNeeds, Map<string, ClaimNeed | string>>();

/**
 * Returns the claim that ganger would create for a pod's extended resources, such as
 * `nvidia.com/gpu`, that a node has only as devices. Undefined if none is needed. A string says why
 * it cannot be allocated.
 */
function findExtendedClaim(
  { devices }: ClusterBook,
  { facts }: Pod,
  needs: PodNeeds,
  { allocatable, allocatableWithoutDevices = allocatable }: NodeFacts,
): ClaimNeed | string | undefined {
  if (needs.extended.length === 0) return undefined;
  // What the node offers as a plain amount, through a device plugin, needs no claim.
  const wanted = needs.extended.filter(([name]) => amountOf(allocatableWithoutDevices, name) === 0);
  if (wanted.length === 0) return undefined;
  const subject = `the claim for ${wanted.map(([name]) => quote(name)).join(" and ")}`;
  const known = extendedClaims.get(needs) ?? new Map<string, ClaimNeed | string>();
  if (known.has(subject)) return known.get(subject);
  const extended = extendedClaimOf(facts.devices?.extended ?? [], wanted);
  const spec = readClaimSpec(extended.spec);
  const compiled = devices.inventory.classes.compile(spec);
  // The name is derived, so that a new leader finds the claim, and one name never has two specs.
  const hash = (hashOf(facts.uid + JSON.stringify(extended)) >>> 0).toString(36);
  // A name may have 253 characters, and no dot before a hyphen.
  const prefix = facts.name.slice(0, 200).replace(/\.$/, "");
  const key = `${facts.namespace}/${prefix}-extended-resources-${hash}`;
  const claim =
    typeof compiled === "string"
      ? `${subject}: ${compiled}`
      : { key, subject, spec, compiled, isGenerated: true, extended };
  extendedClaims.set(needs, known.set(subject, claim));
  return claim;
}

/**
 * Returns the test of whether a hold is freed for an attempt on a node. The core tries a victim by
 * taking it off its node for the moment.
 *
 * @param isPresent  whether a pod of another node is still on that node
 */
export function freedOn(book: ClusterBook, site: Site, isPresent: (pod: Pod) => boolean): IsFreed {
  const { devices, pods, now } = book;
  const isRemoved = (uid: string): boolean => {
    const pod = pods.get(uid);
    if (pod?.inCore.as !== "allocation") return false;
    if (pod.inCore.nodeName !== site.id) return !isPresent(pod);
    return !site.members.some(({ key }) => key === uid);
  };
  return (hold) => {
    const isEndExpected = now < (hold.endsBy ?? 0);
    const consumers = devices.consumersOf(hold);
    // A claim without consumers only awaits its deallocation.
    if (consumers.length === 0) return isEndExpected;
    return consumers.every((uid) => (isEndExpected && hold.leaving?.has(uid)) || isRemoved(uid));
  };
}
