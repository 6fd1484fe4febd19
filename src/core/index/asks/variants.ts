// A pending ask has no flavor yet, so its demand cannot be checked against quotas or nodes. Its
// variants are checked instead. For example, an ask for 2 GPUs that accepts `fast` and `slow` has
// one variant with 2 `gpu@fast`, and one with 2 `gpu@slow`. The stand-ins have these charges in
// their sizes. The scheduler tries the variants, and applies its decision to the real asks.
//
// All members of a gang take the same flavor, with one exception. A member that accepts exactly one
// flavor always takes that, its *own flavor* (`ownFlavorOf`), whatever the rest of its gang takes.

import { optional } from "../../base/optional.js";
import { ownFlavorOf } from "../../model/application/ask.js";
import type { ApplicationEntry, MemberEntry } from "../entries.js";
import { noFlavor } from "../flavors.js";
import { newMember } from "../new-entries.js";
import { type Demand, demandOfAsk, demandOfGang, totalOf, withRemainder } from "./demand.js";

/** Whether a demand has yet to get a flavor. */
export function needsFlavor({ app, base, sizes, remainder }: Demand): boolean {
  const { flavors } = app.partition;
  if (flavors.isEmpty || base !== undefined) return false;
  // The remainder may need a flavor although no ask does, as for the GPUs of the executors that a
  // Spark driver will start.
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
  const fixed = hasOnlyOwnFlavors ? [] : fixedFlavorsOf(demand.app);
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
  const fixed = [...(gangState.flavors?.keys() ?? [])];
  // A held place binds the gang too.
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
  readonly variants: Map<string, Demand>;
}

function choicesOf(demand: Demand): FlavorChoices {
  if (demand.choices?.demand === demand) return demand.choices;
  const { names } = demand.app.partition.flavors;
  // Only a size that needs a resource with flavors has `requested`, so a driver without GPUs has no
  // say.
  const flavored = demand.asks.filter(({ size }) => size.requested !== undefined);
  const sharing = flavored.filter(({ shape }) => ownFlavorOf(shape) === undefined);
  // If no ask shares the gang's flavor, the variant still needs a flavor, in which any remainder is
  // charged. The last ask with its own flavor then decides. If only the remainder needs a flavor,
  // the demand's first ask does.
  const deciding = sharing.length > 0 ? sharing : [flavored.at(-1) ?? demand.first];
  // The first list decides the order. An ask without a list accepts all flavors.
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

function newVariant(base: Demand, flavor: string): Demand {
  const { app, subgang, remainder } = base;
  if (!base.isGang)
    return Object.assign(demandOfAsk(standIn(base.first, flavor)), { base, flavor });
  const gang = demandOfGang(
    app,
    base.asks.map((ask) => standIn(ask, flavor)),
  );
  const rest = remainder && app.partition.flavors.charge(remainder, [flavor]);
  const whole = rest ? withRemainder(gang, totalOf([{ size: gang.total }, { size: rest }])) : gang;
  return Object.assign(whole, { base, flavor }, optional("subgang", subgang));
}

/**
 * Creates the stand-in of an ask for a flavor. A member that is no longer pending needs none, and
 * is returned as it is. So is an ask with a claim.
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
  ask.asked = original.asked;
  ask.standsIn = { original, flavor };
  return ask;
}

/** Whether the cluster has any nodes in the flavor of a variant. */
export function hasNodes({ app, total, flavor = noFlavor }: Demand): boolean {
  const { flavors } = app.partition;
  // A type without flavors has no charge. The index -1 then gives undefined, which counts as no
  // capacity.
  return total.types.some((type) => flavors.capacity[flavors.findCharge(type, flavor) ?? -1]);
}
