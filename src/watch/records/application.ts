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

/** An application. A finished one has no asks or allocations. */
export interface ApplicationRecord {
  readonly applicationID: string;
  readonly partition: string;
  readonly queueName: string;
  readonly applicationState: ApplicationState;
  readonly user?: string;
  readonly groups?: readonly string[];
  readonly submissionTime?: number;
  readonly finishedTime?: number;
  readonly rejectedMessage?: string;
  /** Held by its real members, without placeholders. */
  readonly usedResource?: Resources;
  readonly pendingResource?: Resources;
  /** In order of arrival. */
  readonly requests?: readonly AskRecord[];
  /** With placeholders, in the order in which they were placed. */
  readonly allocations?: readonly AllocationRecord[];
  readonly placeholderData?: readonly TaskGroupRecord[];
  readonly hasReserved?: boolean;
  /** `<node>|<ask>` */
  readonly reservations?: readonly string[];
  /** The highest priority among its pending asks. */
  readonly maxRequestPriority?: number;
  /** The end of its backoff. */
  readonly backoffDeadline?: number;
  /** Its latest states, the oldest first. This and what follows needs an `ApplicationHistory`. */
  readonly stateLog?: readonly LoggedState[];
  /** When it was Running for the first time, in **milliseconds**. */
  readonly startTime?: number;
  /** The resource time of its released allocations. */
  readonly resourceHistory?: ResourceHistory;
}

/** The placeholder counters of a task group. */
export interface TaskGroupRecord {
  readonly taskGroupName: string;
  readonly count?: number;
  readonly minResource?: Resources;
  readonly replaced?: number;
  readonly timedout?: number;
}

/** Selects applications. An absent field matches all. */
export interface ApplicationFilter {
  /** Absent or empty: `default`. */
  readonly partitionName?: string;
  /** A leaf. */
  readonly queuePath?: string;
  readonly applicationID?: string;
}

/** Context for application records that is not part of the state. */
export interface Beside {
  /** The host's callbacks, as they are passed to `advance`. */
  readonly callbacks?: HostCallbacks;
  readonly history?: ApplicationHistory;
}

/**
 * Lists active applications by id; empty for an unknown partition. Evaluates every pending ask, so
 * it costs as much as `obstacles`.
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

/** The records of the active applications among some IDs. */
export function applicationRecords(
  state: SchedulerState,
  partition: Partition,
  ids: readonly string[],
  { callbacks = {}, history }: Beside,
): readonly ApplicationRecord[] {
  const selected = ids.flatMap((id) => partition.applications.get(id) ?? []);
  if (selected.length === 0) return [];
  const attemptOf = tryAsks(state, partition.name, callbacks);
  const provisional = Map.groupBy(provisionalNodes(partition), (each) => each.applicationID);
  return selected.map((app) => ({
    ...applicationRecord(partition.name, app, provisional.get(app.id) ?? [], attemptOf),
    ...omitEmpty({ ...history?.find(partition.name, app.id) }),
  }));
}

/** Lists the retained finished and rejected applications, by id and time. */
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
