import type { Application } from "../application/application.js";
import type { Partition } from "../partition/partition.js";
import type { Profile } from "../profile/profile.js";
import { sumOf } from "../resources/amounts.js";
import { isSame, noResources, type Resources, renderResources } from "../resources/resources.js";

/** A partition with lists of its applications. Most rules need not read those that only wait. */
export interface Checked extends Partition {
  readonly all: readonly Application[];
  /** Those with an allocation, a held place or a claim. */
  readonly active: readonly Application[];
}

/** Lists the applications of a partition once for all rules. */
export function withLists(partition: Partition): Checked {
  const all = [...partition.applications.rows()];
  const isActive = ({ allocations, held, asks }: Application): boolean =>
    allocations.size > 0 ||
    held !== undefined ||
    [...asks.rows()].some(({ claim }) => claim !== null);
  return { ...partition, all, active: all.filter(isActive) };
}

/**
 * Checks one invariant of a partition. It yields a message per violation, which begins with the id
 * of the invariant in docs/internals/rules.
 */
export type Rule = (partition: Checked, profile: Profile) => Iterable<string>;

/** Yields a violation if a stored total differs from the sum of its parts. */
export function* unlessSame(
  label: string,
  stored: Resources,
  parts: Iterable<Resources>,
): Iterable<string> {
  const all = [...parts];
  // Most totals of an application have one part or none.
  if (all.length < 2 && isSame(stored, all[0] ?? noResources)) return;
  const sum = sumOf(all);
  if (!isSame(stored, sum))
    yield `${label} ${renderResources(stored)}, sum ${renderResources(sum)}`;
}

/** Yields a violation if a stored count differs from a recount. */
export function* unlessEqual(label: string, stored: number, count: number): Iterable<string> {
  if (stored !== count) yield `${label} ${stored}, counted ${count}`;
}

/** The sizes of everything that an application has placed. */
export function placedSizes(app: Application): Resources[] {
  return [...app.allocations.rows()].map((allocation) => allocation.resources);
}
