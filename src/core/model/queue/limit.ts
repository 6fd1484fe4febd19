import { maximumOf } from "../resources/quota.js";
import type { Resources } from "../resources/resources.js";

/** The name that matches all unlisted users or groups. */
export const wildcard = "*";

/**
 * Limits the usage and running applications of each listed user, and of each listed group as a
 * whole, in a queue's subtree. Source.
 */
export interface Limit {
  /** A free description. */
  readonly description: string;
  readonly users: readonly string[];
  readonly groups: readonly string[];
  /** Null: unlimited. An absent type is unlimited, and 0 forbids it. */
  readonly maxResources: Resources | null;
  /** 0: unlimited. */
  readonly maxApplications: number;
}

/** Finds the limit of one queue that applies to a name. */
export type FindLimit = (limits: readonly Limit[], name: string) => Limit | undefined;

/** The limit that names a user, or else the wildcard's. Source: Q-186. */
export const findUserLimit: FindLimit = (limits, user) =>
  limits.find(({ users }) => users.includes(user)) ??
  limits.find(({ users }) => users.includes(wildcard));

/**
 * The limit that names a group. The wildcard is an ordinary group name here. Source.
 */
export const findGroupLimit: FindLimit = (limits, group) =>
  limits.find(({ groups }) => groups.includes(group));

/**
 * The group to charge: from the leaf up, the first listed group of the user, or the wildcard. Null
 * if none matches. Source.
 *
 * @param levels  the limits of each queue, from the leaf up to root
 * @param groups  the user's groups, in any order
 */
export function chargedGroup(
  levels: readonly (readonly Limit[])[],
  groups: readonly string[],
): string | null {
  if (groups.length === 0) return null;
  for (const limits of levels) {
    const listed = limits.flatMap((limit) => limit.groups);
    const named = listed.find((name) => name !== wildcard && groups.includes(name));
    if (named !== undefined) return named;
    if (listed.includes(wildcard)) return wildcard;
  }
  return null;
}

/** A frozen copy of limits. Source: Q-193. */
export function keepLimits(limits: readonly Limit[]): readonly Limit[] {
  return Object.freeze(limits.map(keepLimit));
}

function keepLimit(limit: Limit): Limit {
  const { description, users, groups, maxResources, maxApplications } = limit;
  return Object.freeze({
    description,
    users: Object.freeze([...users]),
    groups: Object.freeze([...groups]),
    maxResources: maximumOf(maxResources)?.max ?? null,
    maxApplications,
  });
}
