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

/** The keys of the claims that a pod names. */
export function claimKeysOf({ facts: { namespace, devices } }: Pod): readonly string[] {
  return [...new Set(devices?.claims?.flatMap(({ name }) => (name ? `${namespace}/${name}` : [])))];
}

/** Resolves the claims and extended resource requests of a pod; undefined if it needs no device. */
export function findNeeds(book: ClusterBook, pod: Pod, shared: SharedClaims): PodNeeds | undefined {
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
  private readonly counts: Map<string, number>;
  private readonly uncertain = new Set<string>();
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

  addClaim({ alias, name, isGenerated }: ClaimReference): void {
    const { claims, inventory, holds, users } = this.book.devices;
    const subject = `ResourceClaim ${quote(isGenerated ? alias : (name ?? alias))}`;
    if (name === null) return this.refuse(`${subject} has not been created from its template yet`);
    const key = `${this.pod.facts.namespace}/${name}`;
    const claim = claims.get(key);
    if (claim === undefined) return this.refuse(`ResourceClaim ${quote(name)} does not exist`);
    if (this.claims.some((each) => each.key === key)) return;
    const fault = this.findFault(key, claim, isGenerated);
    if (fault !== undefined) this.refuse(`ResourceClaim ${quote(name)} ${fault}`);
    const allocation = holds.find(key)?.allocation;
    const found = inventory.classes.compile(claim.spec);
    if (typeof found === "string" && !allocation) this.refuse(`${subject}: ${found}`);
    const compiled = typeof found === "string" ? { id: 0, requests: [], longSearches: 0 } : found;
    this.claims.push({ key, subject, spec: claim.spec, compiled, isGenerated });
    this.keyParts.push(subject, compiled.id);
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

  /** A request by the name of a class is charged like a claim for that class. */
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
    // An earlier attempt to bind the pod may have left a claim for its extended resources.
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

  private findFault(key: string, claim: DeviceClaim, isGenerated: boolean): string | undefined {
    if (claim.isTerminating) return "is being deleted";
    if (isGenerated && claim.ownerUID !== this.pod.facts.uid) return "was made for another pod";
    if (this.book.devices.releases.has(key)) return "is being released after an earlier attempt";
    return this.shared.hasPlace(key, this.pod) ? undefined : "is shared by too many pods";
  }

  /** Counts the least that a request takes, and notes of what it may take more. */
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
