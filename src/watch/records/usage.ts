import { ascending } from "../../core/base/order.js";
import type { Application } from "../../core/model/application/application.js";
import { findPartition, type Partition } from "../../core/model/partition/partition.js";
import { type FindLimit, findGroupLimit, findUserLimit } from "../../core/model/queue/limit.js";
import { parentPath, pathToRoot, rootPath } from "../../core/model/queue/tree.js";
import type { Usage } from "../../core/model/queue/usage.js";
import type { Resources } from "../../core/model/resources/resources.js";
import type { SchedulerState } from "../../core/model/state.js";
import { chargedPartition } from "../../query/charged-partition.js";
import { omitEmpty } from "./omit-empty.js";

/** A user's usage per queue. */
export interface UserRecord {
  /** The name under which the user submits. */
  readonly userName: string;
  /** Which group each of its applications is charged to, by application. */
  readonly groups?: Readonly<Record<string, string>>;
  /** The user's usage at root, with that in the queues below it. */
  readonly queues: UsageRecord;
}

/** A group's usage per queue. */
export interface GroupRecord {
  /** The name of the group that applications are charged to. */
  readonly groupName: string;
  /** The ids of the applications that are charged to the group. */
  readonly applications?: readonly string[];
  /** The group's usage at root, with that in the queues below it. */
  readonly queues: UsageRecord;
}

/** The usage and limits of a user or group in a queue and its descendants. */
export interface UsageRecord {
  /** The full path of the queue. */
  readonly queuePath: string;
  /** The sum of the user's or group's allocations in and below the queue. */
  readonly resourceUsage?: Resources;
  /** The applications that count towards the limit. */
  readonly runningApplications?: readonly string[];
  /** The limit on those resources in this queue; absent if there is none. */
  readonly maxResources?: Resources;
  /** The limit on running applications in this queue; absent if there is none. */
  readonly maxApplications?: number;
  /** The same for each child queue in which the user or group has usage. */
  readonly children?: readonly UsageRecord[];
}

/** Lists the users with usage in a partition, by name. */
export function listUsers(state: SchedulerState, partitionName?: string): readonly UserRecord[] {
  const partition = findPartition(state, partitionName);
  if (partition === undefined) return [];
  const holders = holdersOf(partition, "users", findUserLimit, (app) => app.submission.user);
  return holders.map(({ name, apps, queues }) => {
    const charged = apps.flatMap(({ id, group }) => (group === null ? [] : [[id, group]]));
    return { userName: name, queues, ...omitEmpty({ groups: Object.fromEntries(charged) }) };
  });
}

/** Lists the groups with usage in a partition, by name. */
export function listGroups(state: SchedulerState, partitionName?: string): readonly GroupRecord[] {
  const partition = findPartition(state, partitionName);
  if (partition === undefined) return [];
  const holders = holdersOf(partition, "groups", findGroupLimit, (app) => app.group);
  return holders.map(({ name, apps, queues }) => {
    return { groupName: name, queues, ...omitEmpty({ applications: apps.map(({ id }) => id) }) };
  });
}

/** A user or a group. */
interface Holder {
  readonly name: string;
  readonly apps: readonly Application[];
  readonly queues: UsageRecord;
}

function holdersOf(
  partition: Partition,
  kind: "users" | "groups",
  findLimit: FindLimit,
  holderOf: (app: Application) => string | null,
): readonly Holder[] {
  const { queues, applications, [kind]: usages } = chargedPartition(partition);
  const appsOf = Map.groupBy([...applications.rows()].sort(ascending(({ id }) => id)), holderOf);
  const known = Map.groupBy(
    [...usages.rows()].sort(ascending(({ path }) => path)),
    ({ name }) => name,
  );
  return [...known].sort(ascending(([name]) => name)).map(([name, levels]) => {
    const apps = appsOf.get(name) ?? [];
    const below = Map.groupBy(levels, ({ path }) => parentPath(path));
    const counted = apps.filter((app) => app.counted);
    const running = Map.groupBy(counted.flatMap(placesOf), ({ path }) => path);
    const describe = ({ path, allocated }: Pick<Usage, "path" | "allocated">): UsageRecord => {
      const limit = findLimit(queues.get(path)?.settings.limits ?? [], name);
      return {
        queuePath: path,
        ...omitEmpty({
          resourceUsage: allocated,
          runningApplications: (running.get(path) ?? []).map(({ id }) => id),
          maxResources: limit?.maxResources,
          maxApplications: limit?.maxApplications,
          children: (below.get(path) ?? []).map(describe),
        }),
      };
    };
    const root = levels.find(({ path }) => path === rootPath);
    return { name, apps, queues: describe(root ?? { path: rootPath, allocated: {} }) };
  });
}

/** Pairs an application with its queue and each ancestor. */
function placesOf({ id, submission }: Application): readonly { id: string; path: string }[] {
  return pathToRoot(submission.queue).map((path) => ({ id, path }));
}
