// This file turns flavors into resource types, so that quotas, placement and preemption need no
// notion of flavors.
//
// If `gpu` is a flavor resource, one that is configured to be counted per flavor, and `fast` is a
// flavor, then `gpu@fast` is a further resource type, called a charge. A `fast` node with 8 GPUs
// also has 8 of it, and a member of 2 GPUs also uses 2 of it from the moment it has such a node.
// Stored usage and outgoing messages never show a charge, and fair shares are measured in the
// resource itself.

import {
  type FlavorSettings,
  flavorNamesOf,
  flavorOfNode,
  flavorType,
} from "../model/partition/flavor.js";
import {
  type Amounts,
  addTo,
  amountIn,
  newAmounts,
  requestedOf,
  type Size,
  type Sum,
  type TypeNames,
} from "../model/resources/amounts.js";
import type { Quota } from "../model/resources/quota.js";
import {
  amountOf,
  type Resources,
  type ResourceType,
  typesOf,
} from "../model/resources/resources.js";
import type { QuotaAmounts } from "../model/resources/share.js";
import { keyedSum } from "./asks/demand.js";
import type { KeyedSum } from "./nodes/node-pool.js";

/** Stands for the flavor of asks that accept none. No node has it, so they fit nowhere. */
export const noFlavor = "(none)";

const noTypes: readonly number[] = [];

/** The flavors of a partition, and the sizes and quotas with their charges. */
export class Flavors {
  /** The names of the flavors, in order of preference. */
  readonly names: readonly string[];
  readonly isEmpty: boolean;
  /** The capacity of the cluster with its charges, which is root's maximum. */
  readonly capacity: Amounts = newAmounts();
  /** Maps the type of each charge to that of its resource: `gpu@fast` to `gpu`. */
  readonly resources = new Map<number, number>();
  /** Maps each flavor resource to its charges: one for each of `names`, then one for `noFlavor`. */
  private readonly charges = new Map<number, readonly number[]>();
  /** The type of each charge by its name, which `TypeNames` does not look up. */
  private readonly byName = new Map<ResourceType, number>();
  /** The cache of `sizeIn`: by the requested size, and then by the flavor or list of flavors. */
  private readonly sizes = new WeakMap<Size, Map<string, Size>>();

  constructor(
    private readonly types: TypeNames,
    readonly settings: FlavorSettings,
  ) {
    this.names = flavorNamesOf(settings);
    this.isEmpty = this.names.length === 0;
    for (const name of settings.flavorResources ?? []) {
      const resource = types.numberOf(name);
      const charges = [...this.names, noFlavor].map((each) => types.derive(flavorType(name, each)));
      this.charges.set(resource, charges);
      for (const charge of charges) {
        this.resources.set(charge, resource);
        this.byName.set(types.nameOf(charge), charge);
      }
    }
  }

  /** Returns the number of a resource type, which may be a charge such as `gpu@fast`. */
  numberOf(name: ResourceType): number {
    return this.byName.get(name) ?? this.types.numberOf(name);
  }

  /** The resource of a charge; any other type stands for itself. */
  resourceOf(type: number): number {
    return this.resources.get(type) ?? type;
  }

  isCharge(type: number): boolean {
    return !this.isEmpty && this.resources.has(type);
  }

  /** Lists the charges of a resource in all flavors; empty unless it is a flavor resource. */
  chargesOf(resource: number): readonly number[] {
    return this.charges.get(resource) ?? noTypes;
  }

  /** Returns the charge of a resource in a flavor; undefined unless it is a flavor resource. */
  findCharge(resource: number, flavor: string): number | undefined {
    // An unknown flavor has the index -1, which selects the last charge, that of `noFlavor`.
    return this.chargesOf(resource).at(this.names.indexOf(flavor));
  }

  /** Whether a sum includes a flavor resource. */
  appliesTo({ types }: Sum): boolean {
    return !this.isEmpty && types.some((type) => this.charges.has(type));
  }

  /** Returns a sum with its charges in some flavors: `gpu: 2` becomes `gpu: 2, gpu@fast: 2`. */
  charge(sum: Sum, flavors: readonly string[]): KeyedSum {
    const types = [...sum.types];
    const amounts = [...sum.amounts];
    for (const flavor of flavors) {
      for (const type of sum.types) {
        const charge = this.findCharge(type, flavor);
        if (charge === undefined) continue;
        types.push(charge);
        amounts.push(amountIn(sum, type));
      }
    }
    return keyedSum(types, amounts);
  }

  /**
   * Returns the size of a member in a flavor. The result is cached. For a request of `gpu: 2`:
   * - With the flavor `fast`, the size is `gpu: 2, gpu@fast: 2`.
   * - While no flavor is chosen, it stays `gpu: 2`. Its field `wanted` then has the charges of
   *   every flavor that the member accepts.
   *
   * A size without a flavor resource is returned as it is.
   *
   * @param accepted  the flavors that the member accepts; absent: all
   */
  sizeIn(size: Size, flavor: string | undefined, accepted?: readonly string[]): Size {
    if (!this.appliesTo(size)) return size;
    // The size may already have the charges of another flavor, so start from the plain request.
    const requested = requestedOf(size);
    const choice = flavor ?? `[${accepted ?? ""}]`;
    const sizes = this.sizes.get(requested) ?? new Map<string, Size>();
    const known = sizes.get(choice);
    if (known !== undefined) return known;
    // Without a flavor, the accepted list joins the key. An ask for `[fast]` may fail where one for
    // `[slow]` fits, so the scheduler must not treat the two alike.
    const { types, amounts, key } =
      flavor === undefined
        ? { ...requested, key: requested.key + choice }
        : this.charge(requested, [flavor]);
    const wanted =
      flavor === undefined ? this.charge(requested, accepted ?? this.names) : undefined;
    const sized = {
      types,
      amounts,
      key,
      resources: requested.resources,
      requested,
      flavor,
      wanted,
    };
    this.sizes.set(requested, sizes.set(choice, sized));
    return sized;
  }

  /** Returns the flavor that a node's attributes give it, and its capacity with the charges. */
  describeNode(
    capacity: Resources,
    attributes: Readonly<Record<string, string>>,
  ): { flavor: string; total: Amounts } {
    const flavor = flavorOfNode(this.settings, attributes);
    const total = newAmounts();
    addTo(total, this.sizeIn(this.types.sizeOf(capacity), flavor));
    return { flavor, total };
  }

  /**
   * Converts a quota to an array by type number, in which a type that the quota does not name is
   * undefined.
   */
  quotaOf(quota: Quota | null): (number | undefined)[] | null {
    if (quota === null) return null;
    const amounts: (number | undefined)[] = [];
    for (const type of typesOf(quota.max)) amounts[this.numberOf(type)] = amountOf(quota.max, type);
    return amounts;
  }

  /**
   * Converts a queue's guarantee to arrays by type number, once as given and once with the flavors
   * added up. For example, 4 of `gpu@fast` and 2 of `gpu@slow` add up to 6 of `gpu`.
   */
  guaranteeOf(quota: Quota | null): Guarantee {
    const guaranteed = this.quotaOf(quota);
    let summedGuarantee = guaranteed;
    for (const [resource, charges] of this.charges) {
      if (!guaranteed || charges.every((charge) => guaranteed[charge] === undefined)) continue;
      // A guarantee that names some flavors of a resource guarantees 0 of the rest.
      for (const charge of charges) guaranteed[charge] ??= 0;
      // The summed form is a copy that has `gpu: 6`, and undefined for `gpu@fast` and `gpu@slow`.
      summedGuarantee = this.withoutCharges(summedGuarantee ?? [], undefined);
      summedGuarantee[resource] = charges.reduce(
        (sum, charge) => sum + (guaranteed[charge] ?? 0),
        0,
      );
    }
    return { guaranteed, summedGuarantee };
  }

  withoutCharges<Amount>(amounts: readonly Amount[], none: Amount): Amount[] {
    return amounts.map((amount, type) => (this.isCharge(type) ? none : amount));
  }
}

/** The guarantee of a queue. */
export interface Guarantee {
  /** The guaranteed amounts by type number, with charges; null: the queue has no guarantee. */
  guaranteed: QuotaAmounts | null;
  /**
   * The guarantee with the flavors of each resource added up, against which fair shares are
   * measured. It is the same object as `guaranteed` if that names no flavor, and
   * `isGuaranteedByFlavor` relies on that.
   */
  summedGuarantee: QuotaAmounts | null;
}

/** Whether a resource is guaranteed flavor by flavor, as `gpu@fast`, and not as a whole. */
export function isGuaranteedByFlavor(
  { guaranteed, summedGuarantee }: Guarantee,
  resource: number,
): boolean {
  return (
    guaranteed !== summedGuarantee &&
    guaranteed?.[resource] === undefined &&
    summedGuarantee?.[resource] !== undefined
  );
}
