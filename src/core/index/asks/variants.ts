import { optional } from "../../base/optional.js";
import { ownFlavorOf } from "../../model/application/ask.js";
import type { ApplicationEntry, MemberEntry } from "../entries.js";
import { noFlavor } from "../flavors.js";
import { newMember } from "../new-entries.js";
import { type Demand, demandOfAsk, demandOfGang, totalOf, withRemainder } from "./demand.js";

// A pending ask has no flavor, so its demand cannot be checked against quotas or nodes. It has one
// variant per flavor instead: a demand whose asks stand in for the real ones, with the charges of
// that flavor in their sizes. Starts, reservations and searches for victims each try the variants.
// Stand-ins are in no index, so a decision is applied to their originals.

/** Whether a demand has yet to get a flavor. */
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

/** The variants that a demand may take, best first; itself if it needs no flavor. Source: K-04. */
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

/** The flavors in which a gang runs, has preempted or holds places. Only relabelling makes two. */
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
  /** A copy of the demand does not share them. */
  readonly demand: Demand;
  readonly accepted: readonly string[];
  /** Each of its asks lists exactly one, so the rest of its gang does not bind it. */
  readonly isExempt: boolean;
  readonly variants: Map<string, Demand>;
}

function choicesOf(demand: Demand): FlavorChoices {
  if (demand.choices?.demand === demand) return demand.choices;
  const { names } = demand.app.partition.flavors;
  const users = demand.asks.filter(({ size }) => size.requested !== undefined);
  const bound = users.filter(({ shape }) => ownFlavorOf(shape) === undefined);
  // Otherwise one ask names the variant, and decides for the rest of `minResources`.
  const deciding = bound.length > 0 ? bound : [users.at(-1) ?? demand.first];
  const lists = deciding.flatMap(({ shape: { flavors } }) => (flavors ? [flavors] : []));
  const accepted = [...lists, names].reduce((common, list) =>
    common.filter((name) => list.includes(name)),
  );
  const isExempt = bound.length === 0 && lists[0]?.length === 1;
  demand.choices = { demand, accepted, isExempt, variants: new Map() };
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

/** An ask as it would be if its demand took a flavor. One that has a node stays as it is. */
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
