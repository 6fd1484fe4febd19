import { ascending, compare, inOrder } from "../../core/base/order.js";
import type { HostCallbacks } from "../../core/contract/host.js";
import type { Application, FinishedApplication } from "../../core/model/application/application.js";
import { awaitsReplacement } from "../../core/model/application/ask.js";
import type { TaskGroup } from "../../core/model/application/task-group.js";
import { findPartition, type Partition } from "../../core/model/partition/partition.js";
import type { ApplicationState } from "../../core/model/profile/life-cycle.js";
import type { Resources } from "../../core/model/resources/resources.js";
import type { SchedulerState } from "../../core/model/state.js";
import type { ApplicationHistory, LoggedState } from "../application-history.js";
import type { ResourceHistory } from "../resource-time.js";
import { type Attempt, tryAsks } from "./attempt.js";
import { type AllocationRecord, type AskRecord, allocationRecord, askRecord } from "./member.js";
import { nanosOf, omitEmpty } from "./omit-empty.js";
import { provisionalNodes, type Reservation, reservationsOf } from "./reservations.js";

/**
 * An application, as in YuniKorn's REST API. Fields that are empty, 0 or false are omitted. A
 * finished application has no asks or allocations.
 */
export interface ApplicationRecord {
  /** The id under which the application was submitted. */
  readonly applicationID: string;
  /** The name of its partition. */
  readonly partition: string;
  /** The full path of its queue. */
  readonly queueName: string;
  /** Its state in the lifecycle, such as `Running`. */
  readonly applicationState: ApplicationState;
  /** The user that submitted it. */
  readonly user?: string;
  /** The groups of that user, as submitted. Absent once it has ended. */
  readonly groups?: readonly string[];
  /** When it was submitted, in nanoseconds. */
  readonly submissionTime?: number;
  /** When it ended or was rejected, in nanoseconds. */
  readonly finishedTime?: number;
  /** Why it was rejected. */
  readonly rejectedMessage?: string;
  /** The sum of its allocations, without placeholders. */
  readonly usedResource?: Resources;
  /** The sum of its pending asks. */
  readonly pendingResource?: Resources;
  /** Its asks, in order of arrival. */
  readonly requests?: readonly AskRecord[];
  /** Its allocations, placeholders included, in the order in which they were placed. */
  readonly allocations?: readonly AllocationRecord[];
  /** The placeholder counters of its task groups, by name. */
  readonly placeholderData?: readonly TaskGroupRecord[];
  /** Whether a node is reserved for it. */
  readonly hasReserved?: boolean;
  /** The nodes reserved for it: `<node>|<ask>`, or only the node for a whole gang. */
  readonly reservations?: readonly string[];
  /** The highest priority among its pending asks. */
  readonly maxRequestPriority?: number;
  /** When its backoff ends, in nanoseconds. Until then, its asks are not tried. */
  readonly backoffDeadline?: number;
  /** Its latest 100 states, the oldest first. Needs an `ApplicationHistory`. */
  readonly stateLog?: readonly LoggedState[];
  /** When it was first Running, in **milliseconds**. Needs an `ApplicationHistory`. */
  readonly startTime?: number;
  /** The resource-seconds of its released allocations. Needs an `ApplicationHistory`. */
  readonly resourceHistory?: ResourceHistory;
}

/** The placeholder counters of a task group. */
export interface TaskGroupRecord {
  /** The name that the group's asks state. */
  readonly taskGroupName: string;
  /** How many placeholders were ever asked for. */
  readonly count?: number;
  /** The size of the first placeholder. */
  readonly minResource?: Resources;
  /** How many placeholders a real member has replaced. */
  readonly replaced?: number;
  /** How many placeholders were removed in any other way, as by a timeout. */
  readonly timedout?: number;
}

/** Selects the applications of one partition. An absent queue or id matches all. */
export interface ApplicationFilter {
  /** The partition to list. If it is absent or empty, that is `default`. */
  readonly partitionName?: string;
  /** The full path of the applications' own queue, in any letter case. A parent matches none. */
  readonly queuePath?: string;
  /** The id of one application. */
  readonly applicationID?: string;
}

/** Context for application records that is not part of the state. */
export interface Beside {
  /** The node filters that the scheduler uses, which pending reasons depend on. Default: none. */
  readonly callbacks?: HostCallbacks;
  /** Adds `stateLog`, `startTime` and `resourceHistory` to the records. Default: none. */
  readonly history?: ApplicationHistory;
}

/**
 * Lists the active applications, sorted by id; empty for an unknown partition. It finds out why
 * each pending ask of the state waits, so it costs as much as the query `obstacles`.
 */
export function listApplications(
  state: SchedulerState,
  { partitionName, queuePath, applicationID }: ApplicationFilter = {},
  context: Beside = {},
): readonly ApplicationRecord[] {
  const partition = findPartition(state, partitionName);
  if (partition === undefined) return [];
  const selected = [...partition.applications.rows()].filter(
    ({ id, submission: { queue } }) =>
      id === (applicationID ?? id) && queue === (queuePath?.toLowerCase() ?? queue),
  );
  return applicationRecords(state, partition, selected.map(({ id }) => id).sort(compare), context);
}

/** Returns the records of the applications with these ids. Skips ids that are not active. */
export function applicationRecords(
  state: SchedulerState,
  partition: Partition,
  ids: readonly string[],
  { callbacks = {}, history }: Beside,
): readonly ApplicationRecord[] {
  const selected = ids.flatMap((id) => partition.applications.get(id) ?? []);
  // The next line tries every pending ask, which is too costly for an empty result.
  if (selected.length === 0) return [];
  const attemptOf = tryAsks(state, partition.name, callbacks);
  const provisional = Map.groupBy(provisionalNodes(partition), (each) => each.applicationID);
  return selected.map((app) => ({
    ...applicationRecord(partition.name, app, provisional.get(app.id) ?? [], attemptOf),
    ...omitEmpty({ ...history?.find(partition.name, app.id) }),
  }));
}

/**
 * Lists the finished and rejected applications that the state retains, sorted by id and then by the
 * time of their end. Empty for an unknown partition.
 */
export function listEndedApplications(
  state: SchedulerState,
  partitionName?: string,
  history?: ApplicationHistory,
): readonly ApplicationRecord[] {
  const partition = findPartition(state, partitionName);
  if (partition === undefined) return [];
  const { name, finished, rejected } = partition;
  return [...finished.rows(), ...rejected.rows()].sort(byIdAndTime).map((record) => ({
    ...endedRecord(name, record),
    ...omitEmpty({ ...history?.find(name, record.id, record.finishedAt) }),
  }));
}

/** The order of ended applications. An id can be used again, and the record's key is unique. */
const byIdAndTime = inOrder<FinishedApplication>(
  ascending(({ id }) => id),
  ascending(({ finishedAt }) => finishedAt),
  ascending(({ key }) => key),
);

function applicationRecord(
  partition: string,
  app: Application,
  provisional: readonly Reservation[],
  attemptOf: ReturnType<typeof tryAsks>,
): ApplicationRecord {
  const { id, submission, state, pausedUntil } = app;
  const asks = [...app.asks.rows()].sort(ascending(({ shape }) => shape.arrival));
  const allocations = [...app.allocations.rows()].sort(ascending(({ order }) => order));
  const groups = [...app.taskGroups.rows()].sort(ascending(({ name }) => name));
  const priorities = asks
    .filter((ask) => !awaitsReplacement(ask))
    .map(({ shape }) => shape.priority);
  const reservations = [...reservationsOf(id, asks), ...provisional].map(({ node, ask }) =>
    ask === null ? node : `${node}|${ask}`,
  );
  const attempt = (key: string): Attempt => attemptOf({ applicationID: id, allocationKey: key });
  return {
    applicationID: id,
    partition,
    queueName: submission.queue,
    applicationState: state,
    ...omitEmpty({
      user: submission.user,
      groups: submission.groups,
      submissionTime: nanosOf(app.submittedAt),
      usedResource: app.allocated,
      pendingResource: app.pending,
      requests: asks.map((ask) => askRecord(ask, attempt(ask.key))),
      allocations: allocations.map(allocationRecord),
      placeholderData: groups.map(taskGroupRecord),
      hasReserved: reservations.length > 0,
      reservations,
      maxRequestPriority: priorities.length === 0 ? null : Math.max(...priorities),
      backoffDeadline: pausedUntil === null ? null : nanosOf(pausedUntil),
    }),
  };
}

function taskGroupRecord(group: TaskGroup): TaskGroupRecord {
  const { name, count, minResource, replaced, timedOut } = group;
  return {
    taskGroupName: name,
    ...omitEmpty({ count, minResource, replaced, timedout: timedOut }),
  };
}

function endedRecord(partition: string, ended: FinishedApplication): ApplicationRecord {
  const { id, queue, state, user, submittedAt, finishedAt, message } = ended;
  return {
    applicationID: id,
    partition,
    queueName: queue,
    applicationState: state,
    ...omitEmpty({
      user,
      submissionTime: nanosOf(submittedAt),
      finishedTime: nanosOf(finishedAt),
      rejectedMessage: state === "Rejected" ? message : null,
    }),
  };
}
