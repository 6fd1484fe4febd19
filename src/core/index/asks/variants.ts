// A *flavor* is a kind of node, such as a GPU model, with quotas of its own. The index treats the
// GPUs of the flavor `fast` as a further resource type, `gpu@fast`, which is called a *charge*.
//
// A *demand* is a list of pending asks that are allocated in one step. A pending ask has no flavor
// yet, so its demand cannot be checked against quotas or nodes. This file builds one *variant* of
// the demand per flavor instead. For example, an ask for 2 GPUs that accepts `fast` and `slow` has
// one variant with 2 `gpu@fast`, and one with 2 `gpu@slow`. The asks of a variant are *stand-ins*:
// temporary copies of the real asks, with the charges in their sizes. The scheduler tries the
// variants, and applies its decision to the real asks.
//
// All members of a gang take the same flavor, with one exception. A member that accepts exactly one
// flavor always takes that, its *own flavor* (`ownFlavorOf`), whatever the rest of its gang takes.

import { optional } from "../../base/optional.js";
import { ownFlavorOf } from "../../model/application/ask.js";
import type { ApplicationEntry, MemberEntry } from "../entries.js";
import { noFlavor } from "../flavors.js";
import { newMember } from "../new-entries.js";
import { type Demand, demandOfAsk, demandOfGang, totalOf, withRemainder } from "./demand.js";

/**
 * Whether a demand has yet to get a flavor: it is no variant, and needs a resource that has
 * flavors.
 */
export function needsFlavor({ app, base, sizes, remainder }: Demand): boolean {
  const { flavors } = app.partition;
  // Only a variant has a `base`, which is the demand that it was built from.
  if (flavors.isEmpty || base !== undefined) return false;
  // There are two ways to need a flavor:
  // - An ask needs a resource with flavors, and has no flavor yet. Only then is `wanted` set.
  // - The *remainder* needs such a resource. That is what a gang has declared in `minResources`,
  //   but has no asks for yet, such as the GPUs of the executors that a Spark driver will start.
  return (
    sizes.some(({ wanted }) => wanted) || (remainder !== undefined && flavors.appliesTo(remainder))
  );
}

/** The demand of which this is a variant, or else itself. */
export function baseOf(demand: Demand): Demand {
  return demand.base ?? demand;
}

/** The ask for which this stands in, or else itself. */
export function originalOf(ask: MemberEntry): MemberEntry {
  return ask.standsIn?.original ?? ask;
}

/**
 * The variants that a demand may take, best first. A demand that needs no flavor is its own only
 * variant. If no flavor is allowed, the one variant is for `noFlavor`, which no node has.
 */
export function variantsOf(demand: Demand): readonly Demand[] {
  if (!needsFlavor(demand)) return [demand];
  const { accepted, hasOnlyOwnFlavors } = choicesOf(demand);
  // A gang that already runs on `fast` nodes must add its next members there too, so `fixed` is
  // `["fast"]`. Asks that all have their own flavor are exempt.
  const fixed = hasOnlyOwnFlavors ? [] : fixedFlavorsOf(demand.app);
  // An empty `fixed` means that any accepted flavor will do.
  const allowed = fixed.length === 0 ? accepted : accepted.filter((name) => fixed.includes(name));
  return (allowed.length > 0 ? allowed : [noFlavor]).map((name) => variantIn(demand, name));
}

/**
 * Returns the variant of a demand in one flavor, whether or not its asks accept that flavor.
 * Without a flavor, or if the demand needs none, it returns the demand itself.
 */
export function variantIn(demand: Demand, flavor: string | undefined): Demand {
  if (flavor === undefined || !needsFlavor(demand)) return demand;
  const { variants } = choicesOf(demand);
  return variants.getOrInsertComputed(flavor, () => newVariant(demand, flavor));
}

/**
 * Lists the flavors that the next members of a gang must take, because the gang already uses them.
 * Empty if it is free to choose, or is no gang. The entries are normally all equal, and differ only
 * after nodes were relabelled.
 */
export function fixedFlavorsOf({ gangState, heldPlaces }: ApplicationEntry): string[] {
  if (gangState === null) return [];
  // 1. `gangState.flavors` has the flavors of the members that run, or have a node kept for them.
  // It leaves out members with their own flavor, because these do not bind the gang.
  const fixed = [...(gangState.flavors?.keys() ?? [])];
  // 2. A *held place* is capacity that is kept on a node for a member that has not asked yet. A
  // place that has a flavor binds the gang in two cases: it is kept for the gang's remainder, or it
  // is kept for a member that shares the gang's flavor, because it has no own flavor.
  for (const [{ size, shape }, { purpose }] of heldPlaces ?? [])
    if (size.flavor !== undefined && (purpose === "remainder" || ownFlavorOf(shape) === undefined))
      fixed.push(size.flavor);
  return fixed;
}

/** The flavors that a demand accepts, and the variants that have been needed. */
export interface FlavorChoices {
  /** The demand for which they were computed. A copy of that demand must compute its own. */
  readonly demand: Demand;
  /** The flavors that it may take, best first. */
  readonly accepted: readonly string[];
  /**
   * Whether each ask that needs a flavor has its own, so that the flavor of the gang does not
   * matter.
   */
  readonly hasOnlyOwnFlavors: boolean;
  /** The variants that have been built so far, by flavor. */
  readonly variants: Map<string, Demand>;
}

/**
 * Finds the flavors that a demand accepts, in order of preference, and caches them on the demand.
 */
function choicesOf(demand: Demand): FlavorChoices {
  // A demand that was copied with `...` still has the cache of its original, which does not count.
  if (demand.choices?.demand === demand) return demand.choices;
  const { names } = demand.app.partition.flavors;
  // 1. Find the asks that must agree on one flavor. Only a size that needs a resource with flavors
  // has `requested`, so a driver without GPUs has no say.
  const flavored = demand.asks.filter(({ size }) => size.requested !== undefined);
  // Of those, the asks without their own flavor share that of the gang.
  const sharing = flavored.filter(({ shape }) => ownFlavorOf(shape) === undefined);
  // If no ask shares it, the variant still needs a flavor, in which any remainder is charged. The
  // last ask with its own flavor then decides. If only the remainder needs a flavor, the demand's
  // first ask does.
  const deciding = sharing.length > 0 ? sharing : [flavored.at(-1) ?? demand.first];
  // 2. Keep the flavors that all of them accept, in the order of the first list. An ask without a
  // list accepts all `names`, which are the flavors of the partition.
  const lists = deciding.flatMap(({ shape: { flavors } }) => (flavors ? [flavors] : []));
  const accepted = [...lists, names].reduce((common, list) =>
    common.filter((name) => list.includes(name)),
  );
  // Without sharing asks, `lists` has at most the list of the one deciding ask. A list of length 1
  // is an own flavor.
  const hasOnlyOwnFlavors = sharing.length === 0 && lists[0]?.length === 1;
  demand.choices = { demand, accepted, hasOnlyOwnFlavors, variants: new Map() };
  return demand.choices;
}

/** Builds the variant of a demand in a flavor, by replacing each ask with its stand-in. */
function newVariant(base: Demand, flavor: string): Demand {
  const { app, subgang, remainder } = base;
  if (!base.isGang)
    return Object.assign(demandOfAsk(standIn(base.first, flavor)), { base, flavor });
  const gang = demandOfGang(
    app,
    base.asks.map((ask) => standIn(ask, flavor)),
  );
  // The remainder gets the charges of the flavor too. `withRemainder` takes the total that the
  // demand must reach, which is that of the asks plus the remainder.
  const rest = remainder && app.partition.flavors.charge(remainder, [flavor]);
  const whole = rest ? withRemainder(gang, totalOf([{ size: gang.total }, { size: rest }])) : gang;
  // `subgang` names the part of a gang with nested groups that these asks start.
  return Object.assign(whole, { base, flavor }, optional("subgang", subgang));
}

/**
 * Creates the stand-in of an ask for a flavor. A member that is no longer pending needs none, and
 * is returned as it is. So is an ask with a claim, which is capacity that is kept for it on a node.
 */
export function standIn(original: MemberEntry, flavor: string): MemberEntry {
  const { app, shape, size, status, claim } = original;
  if (status !== "pending" || claim !== null) return original;
  const ask = newMember(
    app,
    shape,
    app.partition.flavors.sizeIn(size, ownFlavorOf(shape) ?? flavor),
  );
  ask.status = status;
  // `asked` is the cached view for node filters. If the original has one, both share it.
  ask.asked = original.asked;
  ask.standsIn = { original, flavor };
  return ask;
}

/** Whether the cluster has any nodes in the flavor of a variant. */
export function hasNodes({ app, total, flavor = noFlavor }: Demand): boolean {
  const { flavors } = app.partition;
  // For each type that the variant needs, such as `gpu`, look up the cluster's capacity of its
  // charge, `gpu@fast`. That is above 0 only if a `fast` node has GPUs. A type without flavors has
  // no charge. The index -1 then gives undefined, which counts as no capacity.
  return total.types.some((type) => flavors.capacity[flavors.findCharge(type, flavor) ?? -1]);
}
