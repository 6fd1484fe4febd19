import type { Millis } from "../base/time.js";
import type { ApplicationState } from "../model/profile/life-cycle.js";
import type { Resources } from "../model/resources/resources.js";

/** An event for monitoring. No scheduling decision depends on events. */
export type SchedulerEvent =
  RequestEvent | ApplicationEvent | NodeEvent | QueueEvent | UserEvent | GroupEvent;

/** The fields of every event. Unused ones are empty, never absent. */
interface Happened {
  /** The partition in which it happened. */
  readonly partitionName: string;
  /** The key of an ask or allocation, the id of an application or node, a path, or a name. */
  readonly objectID: string;
  /** The id of a related object. */
  readonly referenceID: string;
  /** A text for people, such as the cause of a state change. It may be empty. */
  readonly message: string;
  /** When it happened, in ms on the clock of `now`. */
  readonly at: Millis;
  /** The kind of change; `none` for a status report. */
  readonly change: "none" | "set" | "add" | "remove";
  /** The amounts concerned, such as the size of an allocation or the capacity of a node. */
  readonly resources: Resources;
}

/** An ask was blocked or unblocked, or an allocation is being released. */
export interface RequestEvent extends Happened {
  readonly kind: "request";
  /** Always `none`, because the event only reports a status. */
  readonly change: "none";
  /** Always `DETAILS_NONE`; `message` says what happened. */
  readonly detail: "DETAILS_NONE";
}

/** An application, or one of its asks or allocations, was added, changed or removed. */
export interface ApplicationEvent extends Happened {
  readonly kind: "application";
  /** What happened, under its name in YuniKorn's event API. */
  readonly detail:
    | "DETAILS_NONE"
    | "REQUEST_CANCEL"
    | "REQUEST_TIMEOUT"
    | "APP_ALLOC"
    | "APP_REQUEST"
    | "APP_REJECT"
    | "APP_NEW"
    | "APP_ACCEPTED"
    | "APP_STARTING"
    | "APP_RUNNING"
    | "APP_COMPLETING"
    | "APP_COMPLETED"
    | "APP_FAILING"
    | "APP_FAILED"
    | "APP_RESUMING"
    | "APP_EXPIRED"
    | "APP_CANNOTRUN_QUEUE"
    | "APP_RUNNABLE_QUEUE"
    | "APP_CANNOTRUN_QUOTA"
    | "APP_RUNNABLE_QUOTA"
    | "ALLOC_CANCEL"
    | "ALLOC_PREEMPT"
    | "ALLOC_TIMEOUT"
    | "ALLOC_REPLACED"
    | "ALLOC_NODEREMOVED";
}

/** A node was added, changed or removed. */
export interface NodeEvent extends Happened {
  readonly kind: "node";
  /** What happened, under its name in YuniKorn's event API. */
  readonly detail:
    | "DETAILS_NONE"
    | "NODE_DECOMISSION"
    | "NODE_SCHEDULABLE"
    | "NODE_ALLOC"
    | "NODE_CAPACITY"
    | "NODE_RESERVATION";
}

/** A queue was added, changed or removed. */
export interface QueueEvent extends Happened {
  readonly kind: "queue";
  /** What happened, under its name in YuniKorn's event API. */
  readonly detail:
    | "DETAILS_NONE"
    | "QUEUE_DYNAMIC"
    | "QUEUE_TYPE"
    | "QUEUE_MAX"
    | "QUEUE_GUARANTEED"
    | "QUEUE_APP"
    | "QUEUE_PREEMPTION";
}

/** A user's usage or limit in a queue changed. */
export interface UserEvent extends Happened {
  readonly kind: "user";
  /** Whether the user's limit or usage changed. */
  readonly detail: "UG_USER_LIMIT" | "UG_USER_RESOURCE";
}

/** A group's usage, limit or charged applications changed. */
export interface GroupEvent extends Happened {
  readonly kind: "group";
  /** Whether the group's limit, its usage or the applications charged to it changed. */
  readonly detail: "UG_GROUP_LIMIT" | "UG_GROUP_RESOURCE" | "UG_APP_LINK";
}

/** The event fields that the emitting code supplies. The rest are filled in. */
export type EventNote = NoteOf<SchedulerEvent>;

type NoteOf<Event extends SchedulerEvent> = Event extends SchedulerEvent
  ? Pick<Event, "kind" | "change" | "detail" | "objectID"> &
      Partial<Pick<Event, "referenceID" | "message" | "resources">>
  : never;

/**
 * The detail of the event that announces each application state. Waiting and Killed share the
 * details of their modern equivalents.
 */
export const stateDetails: Readonly<Record<ApplicationState, ApplicationEvent["detail"]>> = {
  New: "APP_NEW",
  Accepted: "APP_ACCEPTED",
  Starting: "APP_STARTING",
  Running: "APP_RUNNING",
  Waiting: "APP_COMPLETING",
  Completing: "APP_COMPLETING",
  Resuming: "APP_RESUMING",
  Failing: "APP_FAILING",
  Completed: "APP_COMPLETED",
  Killed: "APP_FAILED",
  Failed: "APP_FAILED",
  Rejected: "APP_REJECT",
};
