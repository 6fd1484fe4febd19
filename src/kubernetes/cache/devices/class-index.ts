// With dynamic resource allocation, a pod claims devices by DeviceClass. But the scheduler core and
// its quotas only count named resources. This file translates classes into such names.
//
// The resource name of a class is its `extendedResourceName`, or else
// `deviceclass.resource.kubernetes.io/<class>`. A node has each device once under the name of each
// class that selects it (`count`). A request is charged, which means counted against its node and
// its queue, under the name of its class. It is also charged under the extended resource name of
// each class that contains all devices of its own.
//
// For example, the class `gpu` has the name `nvidia.com/gpu` and selects all GPUs, and the class
// `a100` selects some of them. A claim for one `a100` is then charged as one `a100` and as one
// `nvidia.com/gpu`, so it cannot bypass a quota on GPUs.
//
// Which class contains which follows from the devices that exist. So the owner of this index calls
// `reset` after a change of `byName`, `add` and `remove` for each changed pool, and then
// `deriveNames`.

import { addCount } from "../../../constraints/placed-pods.js";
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

/** The DeviceClasses, with their compiled selectors and resource names. */
export class ClassIndex {
  readonly byName = new Map<string, DeviceClass>();
  private readonly compileSelector = selectorCompiler();
  /** The newest class comes first. */
  private selectors: readonly (readonly [DeviceClass, readonly Selector[]])[] = [];
  /** The cached results of `compile`, by the JSON of the claim. */
  private readonly compiled = new Map<string, CompiledClaim | string>();
  private lastID = 0;
  /** How many devices belong to each combination of classes, by a key such as `a100,gpu`. */
  private readonly tally = new Map<string, number>();
  /**
   * What each pool has added to `tally`. It is stored, because a selector that becomes too costly
   * would give other results later.
   */
  private readonly talliedByPool = new Map<Pool, readonly string[]>();
  /** The results of `chargesOf`, by class name. */
  private charges = new Map<string, readonly string[]>();
  private classByExtendedName = new Map<string, string>();

  reset(): void {
    const classes = [...this.byName.values()].sort(
      (a, b) => b.createdAt - a.createdAt || compare(a.name, b.name),
    );
    this.selectors = classes.map((each) => [each, each.selectors.map(this.compileSelector)]);
    this.compiled.clear();
    this.tally.clear();
    this.talliedByPool.clear();
  }

  /** Records to which classes each device of a pool belongs. */
  add(pool: Pool): void {
    const keys = pool.devices.map((device) =>
      this.classesOf(device)
        .map(({ name }) => name)
        .join(),
    );
    for (const key of keys) addCount(this.tally, key, 1);
    this.talliedByPool.set(pool, keys);
  }

  remove(pool: Pool): void {
    for (const key of this.talliedByPool.get(pool) ?? []) addCount(this.tally, key, -1);
    this.talliedByPool.delete(pool);
  }

  /** The names of the classes that select a device of an added pool. A name may repeat. */
  namesIn(pool: Pool): readonly string[] {
    return [...new Set(this.talliedByPool.get(pool))].flatMap((key) => key.split(","));
  }

  /**
   * Derives `charges` and `classByExtendedName` from the added pools. Returns whether either has
   * changed.
   */
  deriveNames(): boolean {
    const before = JSON.stringify([...this.charges, ...this.classByExtendedName]);
    const combinations = [...this.tally.keys()].map((key) => key.split(","));
    const classes = this.selectors.map(([each]) => each);
    this.charges = new Map();
    this.classByExtendedName = new Map();
    for (const own of classes) {
      // The combinations of classes that occur among the devices of this class.
      const ownSets = combinations.filter((names) => names.includes(own.name));
      // A class that is in all of them contains every device of this one. With the combinations
      // `a100,gpu` and `gpu`, that is so of `gpu` for `a100`, but not the reverse. A class without
      // devices has no combinations, and counts as contained in none.
      const enclosingNames = classes
        .filter(({ name }) => ownSets.length > 0 && ownSets.every((names) => names.includes(name)))
        .flatMap(({ extendedResourceName }) => extendedResourceName || []);
      this.charges.set(own.name, [...new Set([resourceNameOf(own), ...enclosingNames])]);
      // If several classes have the same extended resource name, the newest serves it. The name is
      // served only if one of those classes has a device.
      const newest = classes.find((each) => resourceNameOf(each) === resourceNameOf(own)) ?? own;
      if (own.extendedResourceName && ownSets.length > 0)
        this.classByExtendedName.set(own.extendedResourceName, newest.name);
    }
    return before !== JSON.stringify([...this.charges, ...this.classByExtendedName]);
  }

  /** The resource names that one device of a class is charged as. Empty for an unknown class. */
  chargesOf(className: string): readonly string[] {
    return this.charges.get(className) ?? [];
  }

  /**
   * What `count` devices for a request are charged as. Admin access is free, because it takes a
   * device from no other claim.
   */
  chargeFor({ deviceClassName, adminAccess }: AlternativeSpec, count: number): Resources {
    const names = adminAccess ? [] : this.chargesOf(deviceClassName);
    return resourcesOf(names.map((name) => [name, count]));
  }

  /**
   * The least that a request is charged of each resource, whichever of its alternatives
   * (`firstAvailable`) is chosen.
   */
  leastFor(alternatives: readonly AlternativeSpec[]): Resources {
    const charges = alternatives.map((spec) => this.chargeFor(spec, fewestOf(spec)));
    const least = (type: string): number =>
      Math.min(...charges.map((each) => amountOf(each, type)));
    return resourcesOf(typesOf(charges.reduce(plus, {})).map((type) => [type, least(type)]));
  }

  /**
   * Finds the class that serves a plain request in a container's `resources`; undefined if none
   * does. A resource name with the prefix for classes names its class, even if that does not exist.
   */
  findServing(resourceName: string): string | undefined {
    return resourceName.startsWith(classResourcePrefix)
      ? resourceName.slice(classResourcePrefix.length)
      : this.classByExtendedName.get(resourceName);
  }

  /**
   * Counts the devices of a node by resource name. The counts may be too high but never too low,
   * because the node filter later checks the particular devices.
   *
   * @param podSlots  how many pods the node can run. A device that can be shared counts that often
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

  /** Compiles a claim for the allocator, or returns what is wrong with it. */
  compile(spec: ClaimSpec): CompiledClaim | string {
    const key = JSON.stringify([spec.requests, spec.constraints, spec.unsupported]);
    const known = this.compiled.get(key);
    if (known !== undefined) return known;
    if (this.compiled.size >= maxCachedClaims) this.compiled.clear();
    const claim = compileClaim(++this.lastID, spec, this.byName, this.compileSelector);
    this.compiled.set(key, claim);
    return claim;
  }

  /**
   * The classes that select a device. A class whose selector fails on the device counts too, so
   * that the core goes on to ask the node filter, which reports the error.
   */
  private classesOf(device: Device): readonly DeviceClass[] {
    return this.selectors
      .filter(([, selectors]) => testAll(selectors, device) !== false)
      .map(([each]) => each);
  }
}

function resourceNameOf({ name, extendedResourceName }: DeviceClass): string {
  return extendedResourceName || classResourcePrefix + name;
}
