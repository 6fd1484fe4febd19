// Works out what a pod needs of dynamically allocated devices. The core knows only amounts of
// resources, so each device is *charged*: it is added to the pod's requests under the resource
// names of its DeviceClass. For example, a pod with 4 cores and a claim for two devices of a class
// that serves `nvidia.com/gpu` is counted as 4 cores and 2 `nvidia.com/gpu`.
//
// A pod gets devices through the ResourceClaims that it names, or through *extended* resources:
// plain requests that a DeviceClass serves.

import {
  amountOf,
  noResources,
  plus,
  type Resources,
  resourcesOf,
  typesOf,
} from "../../../core/model/resources/resources.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { ClaimNeed, PodNeeds } from "../../cache/devices/device-cache.js";
import type { Pod } from "../../cache/entries.js";
import { fewestOf } from "../../devices/compile-claim.js";
import type { AlternativeSpec, DeviceClaim } from "../../objects/devices/read-device-claim.js";
import { classResourcePrefix } from "../../objects/devices/read-device-class.js";
import { interner } from "../../objects/parsing/intern.js";
import { quote } from "../../objects/parsing/quote.js";
import type { ClaimReference } from "../../objects/pods/pod-devices.js";
import type { SharedClaims } from "./shared-claims.js";

const sharedResources = interner<Resources>();

/** The keys, as `namespace/name`, of the claims that a pod names, without duplicates. */
export function claimKeysOf({ facts: { namespace, devices } }: Pod): readonly string[] {
  return [...new Set(devices?.claims?.flatMap(({ name }) => (name ? `${namespace}/${name}` : [])))];
}

/** Resolves the claims and extended resource requests of a pod; undefined if it needs no device. */
export function findNeeds(book: ClusterBook, pod: Pod, shared: SharedClaims): PodNeeds | undefined {
  // `resources` may already include the devices of an earlier call, which must not count twice.
  const { devices, resources, resourcesWithoutDevices: own = resources } = pod.facts;
  const { classes } = book.devices.inventory;
  const extended = typesOf(own).flatMap((type) => {
    const isRequested = devices?.extended?.some(({ amounts }) => amountOf(amounts, type) > 0);
    const className = isRequested ? classes.findServing(type) : undefined;
    return className === undefined ? [] : [[type, className] as const];
  });
  if (extended.length === 0 && devices?.claims === undefined) return undefined;
  const needs = new NeedsBuilder(book, pod, shared, own);
  for (const reference of devices?.claims ?? []) needs.addClaim(reference);
  for (const [type, className] of extended) needs.addExtended(type, className);
  return needs.build(extended);
}

class NeedsBuilder {
  private readonly claims: ClaimNeed[] = [];
  /** By resource name: the pod's own requests plus the devices that are charged so far. */
  private readonly counts: Map<string, number>;
  private readonly uncertain = new Set<string>();
  /** Everything about the pod's devices that limits its choice of nodes. It becomes the key. */
  private readonly keyParts: unknown[] = [];
  private generated = noResources;
  private problem: string | undefined;

  constructor(
    private readonly book: ClusterBook,
    private readonly pod: Pod,
    private readonly shared: SharedClaims,
    own: Resources,
  ) {
    this.counts = new Map(Object.entries(own));
  }

  /**
   * Adds a claim that the pod names, and charges its devices, unless another pod that shares the
   * claim is charged for them.
   */
  addClaim({ alias, name, isGenerated }: ClaimReference): void {
    const { claims, inventory, holds, users } = this.book.devices;
    // The subject names the claim in messages and in the key. A generated name differs for each
    // pod, so the alias is used instead, and equal pods get equal keys.
    const subject = `ResourceClaim ${quote(isGenerated ? alias : (name ?? alias))}`;
    if (name === null) return this.refuse(`${subject} has not been created from its template yet`);
    const key = `${this.pod.facts.namespace}/${name}`;
    const claim = claims.get(key);
    if (claim === undefined) return this.refuse(`ResourceClaim ${quote(name)} does not exist`);
    // A pod may name one claim under several aliases.
    if (this.claims.some((each) => each.key === key)) return;
    const fault = this.findFault(key, claim, isGenerated);
    if (fault !== undefined) this.refuse(`ResourceClaim ${quote(name)} ${fault}`);
    const allocation = holds.find(key)?.allocation;
    // A claim that already has devices needs no search, so an empty stand-in will do.
    const found = inventory.classes.compile(claim.spec);
    if (typeof found === "string" && !allocation) this.refuse(`${subject}: ${found}`);
    const compiled = typeof found === "string" ? { id: 0, requests: [], longSearches: 0 } : found;
    this.claims.push({ key, subject, spec: claim.spec, compiled, isGenerated });
    this.keyParts.push(subject, compiled.id);
    // Two pods with equal requests can use different nodes if a claim is allocated, or is shared
    // with other pods.
    if (allocation || users.get(key).size > 1)
      this.keyParts.push(key, allocation?.nodeSelector, this.shared.findHolderID(key));
    if (!this.shared.isCharged(key, this.pod)) return;
    const charge = (amounts: Resources): void => {
      this.add(amounts);
      if (isGenerated) this.generated = plus(this.generated, amounts);
    };
    for (const request of claim.spec.requests) {
      if (allocation === undefined) charge(this.countUnallocated(request));
      else
        for (const spec of request) {
          const results = allocation.devices.results.filter((each) => each.request === spec.name);
          charge(inventory.classes.chargeFor(spec, results.length));
        }
    }
  }

  /**
   * Adds an extended resource. One such as `nvidia.com/gpu` is already counted among the pod's
   * requests. One that only names a class (`deviceclass.resource.kubernetes.io/...`) is replaced by
   * the resources that a claim for that class is charged as.
   */
  addExtended(type: string, className: string): void {
    if (!type.startsWith(classResourcePrefix)) return;
    const names = this.book.devices.inventory.classes.chargesOf(className);
    if (names.length === 0) return this.refuse(`DeviceClass ${quote(className)} does not exist`);
    const { resources, resourcesWithoutDevices = resources } = this.pod.facts;
    const amount = amountOf(resourcesWithoutDevices, type);
    this.add({ [type]: -amount });
    this.add(resourcesOf(names.map((name) => [name, amount])));
  }

  build(extended: PodNeeds["extended"]): PodNeeds {
    const { claimsByPod, claims, releases } = this.book.devices;
    const { uid, devices } = this.pod.facts;
    // ganger creates a claim for a pod's extended resources, and an earlier attempt to bind the pod
    // may have left one. The pod waits while that is being released, and is tied to its nodes until
    // then.
    if (extended.length > 0)
      for (const key of claimsByPod.get(uid)) {
        if (releases.has(key) || claims.get(key)?.isTerminating)
          this.refuse("the devices of an earlier attempt are being released");
        this.keyParts.push(key, claims.get(key)?.allocation?.nodeSelector);
      }
    const plain = extended.length > 0 ? [extended, devices?.extended] : [];
    return {
      claims: this.claims,
      keys: claimKeysOf(this.pod),
      extended,
      problem: this.problem,
      key: JSON.stringify([...this.keyParts, ...plain]),
      resources: sharedResources(resourcesOf(this.counts)),
      generated: sharedResources(this.generated),
      uncertain: [...this.uncertain],
    };
  }

  /** Why the pod cannot use an existing claim, as the end of a sentence; undefined if it can. */
  private findFault(key: string, claim: DeviceClaim, isGenerated: boolean): string | undefined {
    if (claim.isTerminating) return "is being deleted";
    if (isGenerated && claim.ownerUID !== this.pod.facts.uid) return "was made for another pod";
    if (this.book.devices.releases.has(key)) return "is being released after an earlier attempt";
    return this.shared.hasPlace(key, this.pod) ? undefined : "is shared by too many pods";
  }

  /**
   * Returns the least that any alternative of a request takes, and records the resources of which
   * the request may take more.
   */
  private countUnallocated(alternatives: readonly AlternativeSpec[]): Resources {
    const { classes } = this.book.devices.inventory;
    const least = classes.leastFor(alternatives);
    for (const spec of alternatives)
      for (const [type, amount] of Object.entries(classes.chargeFor(spec, fewestOf(spec))))
        if (spec.count === "all" || amount > amountOf(least, type)) this.uncertain.add(type);
    return least;
  }

  private add(amounts: Resources): void {
    for (const [type, amount] of Object.entries(amounts))
      this.counts.set(type, (this.counts.get(type) ?? 0) + amount);
  }

  private refuse(problem: string): void {
    this.problem ??= problem;
  }
}
