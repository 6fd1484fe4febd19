import { compare } from "../../../core/base/order.js";
import {
  amountOf,
  plus,
  type Resources,
  resourcesOf,
  typesOf,
} from "../../../core/model/resources/resources.js";
import { type CompiledClaim, compileClaim, fewestOf } from "../../devices/compile-claim.js";
import type { Device, Pool } from "../../devices/pool.js";
import { type Selector, selectorCompiler, testAll } from "../../devices/selector.js";
import type { AlternativeSpec, ClaimSpec } from "../../objects/devices/read-device-claim.js";
import { classResourcePrefix, type DeviceClass } from "../../objects/devices/read-device-class.js";

const maxCachedClaims = 1000;

/** The DeviceClasses, and the resource names under which their devices are counted. */
export class ClassIndex {
  readonly byName = new Map<string, DeviceClass>();
  private readonly compileSelector = selectorCompiler();
  private selectors: readonly (readonly [DeviceClass, readonly Selector[]])[] = [];
  private readonly compiled = new Map<string, CompiledClaim | string>();
  private lastID = 0;
  /** How many devices belong to each combination of classes, by their joined names. */
  private readonly tally = new Map<string, number>();
  /**
   * What each pool has added to `tally`. It is stored, because a selector that becomes too costly
   * would give other results later.
   */
  private readonly talliedByPool = new Map<Pool, readonly string[]>();
  private charges = new Map<string, readonly string[]>();
  private classByExtendedName = new Map<string, string>();

  /** Forgets all pools. Call it after a change of `byName`. */
  reset(): void {
    const classes = [...this.byName.values()].sort(
      (a, b) => b.createdAt - a.createdAt || compare(a.name, b.name),
    );
    this.selectors = classes.map((each) => [each, each.selectors.map(this.compileSelector)]);
    this.compiled.clear();
    this.tally.clear();
    this.talliedByPool.clear();
  }

  /** Counts the devices of a pool. */
  add(pool: Pool): void {
    const keys = pool.devices.map((device) =>
      this.classesOf(device)
        .map(({ name }) => name)
        .join(),
    );
    for (const key of keys) this.tally.set(key, (this.tally.get(key) ?? 0) + 1);
    this.talliedByPool.set(pool, keys);
  }

  /** Undoes `add`. */
  remove(pool: Pool): void {
    for (const key of this.talliedByPool.get(pool) ?? []) {
      const count = (this.tally.get(key) ?? 0) - 1;
      if (count > 0) this.tally.set(key, count);
      else this.tally.delete(key);
    }
    this.talliedByPool.delete(pool);
  }

  /** The classes of the devices of a counted pool. */
  namesIn(pool: Pool): readonly string[] {
    return [...new Set(this.talliedByPool.get(pool))].flatMap((key) => key.split(","));
  }

  /** Derives the resource names from the counted devices. Returns whether they have changed. */
  deriveNames(): boolean {
    const before = JSON.stringify([...this.charges, ...this.classByExtendedName]);
    const combinations = [...this.tally.keys()].map((key) => key.split(","));
    const classes = this.selectors.map(([each]) => each);
    this.charges = new Map();
    this.classByExtendedName = new Map();
    for (const own of classes) {
      const ownSets = combinations.filter((names) => names.includes(own.name));
      const enclosingNames = classes
        .filter(({ name }) => ownSets.length > 0 && ownSets.every((names) => names.includes(name)))
        .flatMap(({ extendedResourceName }) => extendedResourceName || []);
      this.charges.set(own.name, [...new Set([resourceNameOf(own), ...enclosingNames])]);
      const newest = classes.find((each) => resourceNameOf(each) === resourceNameOf(own)) ?? own;
      if (own.extendedResourceName && ownSets.length > 0)
        this.classByExtendedName.set(own.extendedResourceName, newest.name);
    }
    return before !== JSON.stringify([...this.charges, ...this.classByExtendedName]);
  }

  /** The resources that one device of a class is charged as. */
  chargesOf(className: string): readonly string[] {
    return this.charges.get(className) ?? [];
  }

  /** What so many devices for a request are charged as. */
  chargeFor({ deviceClassName, adminAccess }: AlternativeSpec, count: number): Resources {
    const names = adminAccess ? [] : this.chargesOf(deviceClassName);
    return resourcesOf(names.map((name) => [name, count]));
  }

  /** The least that any alternative of a request takes of each resource. */
  leastFor(alternatives: readonly AlternativeSpec[]): Resources {
    const charges = alternatives.map((spec) => this.chargeFor(spec, fewestOf(spec)));
    const least = (type: string): number =>
      Math.min(...charges.map((each) => amountOf(each, type)));
    return resourcesOf(typesOf(charges.reduce(plus, {})).map((type) => [type, least(type)]));
  }

  /** The class that serves plain requests for a resource. It need not exist if it is named. */
  findServing(resourceName: string): string | undefined {
    return resourceName.startsWith(classResourcePrefix)
      ? resourceName.slice(classResourcePrefix.length)
      : this.classByExtendedName.get(resourceName);
  }

  /**
   * The devices by resource name. Never too few for what fits.
   *
   * @param podSlots  how often a device that can be shared counts
   */
  count(devices: readonly Device[], podSlots: number): Resources {
    const counts = new Map<string, number>();
    for (const device of devices) {
      const amount = device.facts.allowMultipleAllocations ? Math.max(1, podSlots) : 1;
      for (const name of new Set(this.classesOf(device).map(resourceNameOf)))
        counts.set(name, (counts.get(name) ?? 0) + amount);
    }
    return resourcesOf(counts);
  }

  /** The claim for the allocator, or what is wrong with it. */
  compile(spec: ClaimSpec): CompiledClaim | string {
    const key = JSON.stringify([spec.requests, spec.constraints, spec.unsupported]);
    const known = this.compiled.get(key);
    if (known !== undefined) return known;
    if (this.compiled.size >= maxCachedClaims) this.compiled.clear();
    const claim = compileClaim(++this.lastID, spec, this.byName, this.compileSelector);
    this.compiled.set(key, claim);
    return claim;
  }

  /** A device with a selector error counts, so that the node filter is asked and reports it. */
  private classesOf(device: Device): readonly DeviceClass[] {
    return this.selectors
      .filter(([, selectors]) => testAll(selectors, device) !== false)
      .map(([each]) => each);
  }
}

function resourceNameOf({ name, extendedResourceName }: DeviceClass): string {
  return extendedResourceName || classResourcePrefix + name;
}
