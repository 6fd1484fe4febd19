import { maximumOf } from "../resources/quota.js";
import type { Resources } from "../resources/resources.js";

/** The name that matches all unlisted users or groups. */
export const wildcard = "*";

/**
 * Limits the usage and running applications of each listed user, and of each listed group as a
 * whole, in a queue's subtree.
 */
export interface Limit {
  /** A free description. */
  readonly description: string;
  /** The users that it limits, each separately. `*` is each user that the queue does not name. */
  readonly users: readonly string[];
  /** The groups that it limits, each as a whole. All other groups share the limit of `*`. */
  readonly groups: readonly string[];
  /** The most that each may use; null: unlimited. An absent type is unlimited, and 0 forbids it. */
  readonly maxResources: Resources | null;
  /** The most applications that each may run at once; 0: unlimited. */
  readonly maxApplications: number;
}

/** Finds the limit of one queue that applies to a name. */
export type FindLimit = (limits: readonly Limit[], name: string) => Limit | undefined;

/** The limit that names a user, or else the wildcard's. */
export const findUserLimit: FindLimit = (limits, user) =>
  limits.find(({ users }) => users.includes(user)) ??
  limits.find(({ users }) => users.includes(wildcard));

/** The limit that names a group. The wildcard is an ordinary group name here. */
export const findGroupLimit: FindLimit = (limits, group) =>
  limits.find(({ groups }) => groups.includes(group));

/**
 * The group to charge: from the leaf up, the first listed group of the user, or the wildcard. Null
 * if none matches.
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

/** A frozen copy of limits. */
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
