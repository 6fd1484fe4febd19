import type { Partition } from "../../core/model/partition/partition.js";
import type { AccountName } from "../../core/model/queue/account-name.js";
import {
  chargedGroup,
  findGroupLimit,
  findUserLimit,
  type Limit,
} from "../../core/model/queue/limit.js";
import { pathToRoot } from "../../core/model/queue/tree.js";
import { type Usage, usageKey } from "../../core/model/queue/usage.js";
import { noResources, type Resources } from "../../core/model/resources/resources.js";

/** The limit of a user or group in one queue, and how much of it is used. */
export interface LimitStanding {
  /** The user or group, and the queue that sets the limit. */
  readonly at: AccountName;
  /**
   * The most resources that may be allocated; null if there is no maximum. An absent type is
   * unlimited.
   */
  readonly max: Resources | null;
  /** The resources that the user or group has in that queue and below it. */
  readonly allocated: Resources;
  /** The most applications that may run at once; 0 means unlimited. */
  readonly maxApplications: number;
  /** The applications that count against `maxApplications` now. */
  readonly applications: number;
}

/**
 * Lists the limits of a user in a queue and above it, and those of the one group that would be
 * charged for a new application. The lowest queue comes first.
 */
export function listLimits(
  { queues, users, groups: charged }: Partition,
  queuePath: string,
  user: string,
  groups: readonly string[],
): readonly LimitStanding[] {
  const paths = pathToRoot(queuePath);
  const limitsAt = (path: string): readonly Limit[] => queues.get(path)?.settings.limits ?? [];
  const group = chargedGroup(paths.map(limitsAt), groups);
  const standings = paths.flatMap((path) => {
    const limits = limitsAt(path);
    const ofUser = standing("user", path, user, findUserLimit(limits, user), users);
    if (group === null) return ofUser;
    return [...ofUser, ...standing("group", path, group, findGroupLimit(limits, group), charged)];
  });
  return Object.freeze(standings);
}

function standing(
  kind: "user" | "group",
  path: string,
  name: string,
  limit: Limit | undefined,
  usages: Partition["users"],
): LimitStanding[] {
  if (limit === undefined) return [];
  const usage: Usage | undefined = usages.get(usageKey(name, path));
  return [
    Object.freeze({
      at: Object.freeze({ kind, path, name }),
      max: limit.maxResources,
      allocated: usage?.allocated ?? noResources,
      maxApplications: limit.maxApplications,
      applications: usage?.applications ?? 0,
    }),
  ];
}
