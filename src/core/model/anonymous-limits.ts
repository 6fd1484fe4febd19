import type { QueueConfig, SchedulerConfig } from "./config.js";
import { findUserLimit, type Limit } from "./queue/limit.js";

/** The description of the limits that `withAnonymousLimits` adds. */
export const anonymousLimit = "the tightest user limit, for pods without a user";

/**
 * Gives `nobody` the tightest user limit of each queue that does not name it. A pod without a user
 * could be any user's, so omitting the annotation would otherwise lift a personal limit. A named
 * user's zero is left out: it bans one person, and would stop all pods that operators create.
 */
export function withAnonymousLimits(config: SchedulerConfig): SchedulerConfig {
  const partitions = config.partitions.map((each) => ({ ...each, root: limitNobody(each.root) }));
  return { ...config, partitions };
}

function limitNobody(given: QueueConfig): QueueConfig {
  const queue = given.queues ? { ...given, queues: given.queues.map(limitNobody) } : given;
  const { limits = [] } = queue;
  const users = limits.flatMap((limit) => limit.users ?? []);
  if (users.includes("nobody") || users.every((user) => user === "*")) return queue;
  const personal = limits.filter((limit) => limit.users?.length > 0);
  const counts = personal.flatMap(({ maxApplications }) => maxApplications || []);
  const ofAll = findUserLimit(limits, "nobody")?.maxResources ?? {};
  const amounts = personal
    .flatMap(({ maxResources }) => Object.entries(maxResources ?? {}))
    .filter(([, amount]) => amount > 0)
    .concat(Object.entries(ofAll));
  const tightest: Limit = {
    description: anonymousLimit,
    users: ["nobody"],
    groups: [],
    // Of several entries for one type, the last is kept.
    maxResources: Object.fromEntries(amounts.sort(([, a], [, b]) => b - a)),
    maxApplications: counts.length === 0 ? 0 : Math.min(...counts),
  };
  return { ...queue, limits: [tightest, ...limits] };
}
