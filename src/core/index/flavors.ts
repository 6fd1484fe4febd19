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

// In the index, `gpu@fast` is a resource type like any other, called a charge. A `fast` node with 8
// GPUs also has 8 of it, and a member of 2 GPUs also uses 2 of it from the moment it has a node. So
// quotas, the planner and the search for victims need no notion of flavors. Rows and effects never
// show a charge, and shares are measured in the resource itself. Source: K-01, K-07.

/** Stands for the flavor of a demand that accepts none. No node has it. */
export const noFlavor = "(none)";

const noTypes: readonly number[] = [];

/** The flavors of a partition, and the sizes and quotas with their charges. */
export class Flavors {
  /** In order of preference. */
  readonly names: readonly string[];
  readonly isEmpty: boolean;
  /** The capacity of the cluster with its charges, which is root's maximum. */
  readonly capacity: Amounts = newAmounts();
  /** The resource of each charge. */
  readonly resources = new Map<number, number>();
  /** By resource, one for each flavor and then one for `noFlavor`. */
  private readonly charges = new Map<number, readonly number[]>();
  private readonly byName = new Map<ResourceType, number>();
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

  /** The number of a type that may be a charge. */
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

  chargesOf(resource: number): readonly number[] {
    return this.charges.get(resource) ?? noTypes;
  }

  /** Undefined unless the type is a flavor resource. An unknown flavor counts as `noFlavor`. */
  findCharge(resource: number, flavor: string): number | undefined {
    return this.chargesOf(resource).at(this.names.indexOf(flavor));
  }

  /** Whether a sum has a flavor resource. */
  appliesTo({ types }: Sum): boolean {
    return !this.isEmpty && types.some((type) => this.charges.has(type));
  }

  /** A sum with its charges in some flavors. */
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
   * The size of a member in a flavor. Without one, its key names the flavors that it accepts, so
   * that asks with different lists are in different classes.
   */
  sizeIn(size: Size, flavor: string | undefined, accepted?: readonly string[]): Size {
    if (!this.appliesTo(size)) return size;
    const requested = requestedOf(size);
    const choice = flavor ?? `[${accepted ?? ""}]`;
    const sizes = this.sizes.get(requested) ?? new Map<string, Size>();
    const known = sizes.get(choice);
    if (known !== undefined) return known;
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

  /** The flavor of a node, and its capacity with the charges. */
  describeNode(
    capacity: Resources,
    attributes: Readonly<Record<string, string>>,
  ): { flavor: string; total: Amounts } {
    const flavor = flavorOfNode(this.settings, attributes);
    const total = newAmounts();
    addTo(total, this.sizeIn(this.types.sizeOf(capacity), flavor));
    return { flavor, total };
  }

  /** Converts a quota to interned types. */
  quotaOf(quota: Quota | null): (number | undefined)[] | null {
    if (quota === null) return null;
    const amounts: (number | undefined)[] = [];
    for (const type of typesOf(quota.max)) amounts[this.numberOf(type)] = amountOf(quota.max, type);
    return amounts;
  }

  /** A guarantee that names one flavor guarantees 0 of the others. Source: K-03. */
  guaranteeOf(quota: Quota | null): Guarantee {
    const guaranteed = this.quotaOf(quota);
    let summedGuarantee = guaranteed;
    for (const [resource, charges] of this.charges) {
      if (!guaranteed || charges.every((charge) => guaranteed[charge] === undefined)) continue;
      for (const charge of charges) guaranteed[charge] ??= 0;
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
  guaranteed: QuotaAmounts | null;
  /** The guarantee with the flavors of each resource added up, for shares. Source: K-07. */
  summedGuarantee: QuotaAmounts | null;
}

/** Whether a resource is guaranteed flavor by flavor. */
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
