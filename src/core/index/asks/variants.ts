// A *flavor* is a kind of node, such as a GPU model, with quotas of its own. The index treats the
// GPUs of the flavor `fast` as a further resource type, `gpu@fast`, which is called a *charge*.
//
// A *demand* is a list of pending asks that are allocated in one step. A pending ask has no flavor
// yet, so its demand cannot be checked against quotas or nodes. It has one *variant* per flavor
// instead: a demand whose asks are *stand-ins* for the real ones, with the charges of that flavor
// in their sizes. For example, an ask for 2 GPUs that accepts `fast` and `slow` has one variant
// with 2 `gpu@fast`, and one with 2 `gpu@slow`.
//
// Starts, reservations and searches for victims each try the variants. Stand-ins are in no index,
// so a decision is applied to their originals. All members of a gang take the same flavor, except
// for those that list exactly one, which is their *own* flavor.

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
  if (flavors.isEmpty || base !== undefined) return false;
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
  const { accepted, isExempt } = choicesOf(demand);
  const fixed = isExempt ? [] : fixedFlavorsOf(demand.app);
  const allowed = fixed.length === 0 ? accepted : accepted.filter((name) => fixed.includes(name));
  return (allowed.length > 0 ? allowed : [noFlavor]).map((name) => variantIn(demand, name));
}

/** The variant of a demand in one flavor, acceptable or not. */
export function variantIn(demand: Demand, flavor: string | undefined): Demand {
  if (flavor === undefined || !needsFlavor(demand)) return demand;
  const { variants } = choicesOf(demand);
  return variants.getOrInsertComputed(flavor, () => newVariant(demand, flavor));
}

/**
 * The flavors to which a gang is tied, because it runs, has preempted or holds capacity there. They
 * differ only after nodes were relabelled.
 */
export function fixedFlavorsOf({ gangState, heldPlaces }: ApplicationEntry): string[] {
  if (gangState === null) return [];
  const fixed = [...(gangState.flavors?.keys() ?? [])];
  for (const [{ size, shape }, { purpose }] of heldPlaces ?? [])
    if (size.flavor !== undefined && (purpose === "remainder" || ownFlavorOf(shape) === undefined))
      fixed.push(size.flavor);
  return fixed;
}

/** The flavors that a demand accepts, and the variants that have been needed. */
export interface FlavorChoices {
  /** The demand for which they were computed. A copy of that demand must compute its own. */
  readonly demand: Demand;
  readonly accepted: readonly string[];
  /**
   * Whether each of its asks has its own flavor, so that the rest of its gang does not tie it to
   * one.
   */
  readonly isExempt: boolean;
  readonly variants: Map<string, Demand>;
}

/**
 * Finds the flavors that a demand accepts, in order of preference, and caches them on the demand.
 */
function choicesOf(demand: Demand): FlavorChoices {
  if (demand.choices?.demand === demand) return demand.choices;
  const { names } = demand.app.partition.flavors;
  // `users` need a resource that has flavors. Those of them that are `bound` share one flavor.
  const users = demand.asks.filter(({ size }) => size.requested !== undefined);
  const bound = users.filter(({ shape }) => ownFlavorOf(shape) === undefined);
  // If none is bound, one ask names the variant, and decides for the rest of `minResources`.
  const deciding = bound.length > 0 ? bound : [users.at(-1) ?? demand.first];
  const lists = deciding.flatMap(({ shape: { flavors } }) => (flavors ? [flavors] : []));
  const accepted = [...lists, names].reduce((common, list) =>
    common.filter((name) => list.includes(name)),
  );
  const isExempt = bound.length === 0 && lists[0]?.length === 1;
  demand.choices = { demand, accepted, isExempt, variants: new Map() };
  return demand.choices;
}

/**
 * Builds a variant. The part of `minResources` that has no asks yet is charged to the flavor too.
 */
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
 * Creates the stand-in of an ask for a flavor. A member that has a node or a claim is returned as
 * it is.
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
  return total.types.some((type) => flavors.capacity[flavors.findCharge(type, flavor) ?? -1]);
}
