import type { SchedulerEvent } from "../core/contract/event.js";
import type { Resources } from "../core/model/resources/resources.js";

/** An event in Apache YuniKorn's format, with numeric enums. */
export interface EventRecord {
  /** The kind of object: 1 request, 2 application, 3 node, 4 queue, 5 user or group. */
  readonly type: number;
  /** The id of the object that the event is about. */
  readonly objectID: string;
  /** The id of a second object that is involved, such as an allocation; may be empty. */
  readonly referenceID: string;
  /** The event's text, cut to 1,024 characters. */
  readonly message: string;
  /** When it happened, in nanoseconds since the epoch of the caller's clock. */
  readonly timestampNano: bigint;
  /** The kind of change: 0 none, 1 set, 2 add, 3 remove. */
  readonly eventChangeType: number;
  /** YuniKorn's number for the detail of the change, such as 206 for `APP_RUNNING`. */
  readonly eventChangeDetail: number;
  /** The resources that the event concerns. */
  readonly resource: Resources;
}

const types = {
  request: 1,
  application: 2,
  node: 3,
  queue: 4,
  user: 5,
  group: 5,
} as const satisfies Record<SchedulerEvent["kind"], number>;

const changes = {
  none: 0,
  set: 1,
  add: 2,
  remove: 3,
} as const satisfies Record<SchedulerEvent["change"], number>;

const details = {
  DETAILS_NONE: 0,
  REQUEST_CANCEL: 100,
  REQUEST_TIMEOUT: 102,
  APP_ALLOC: 200,
  APP_REQUEST: 201,
  APP_REJECT: 202,
  APP_NEW: 203,
  APP_ACCEPTED: 204,
  APP_STARTING: 205,
  APP_RUNNING: 206,
  APP_COMPLETING: 207,
  APP_COMPLETED: 208,
  APP_FAILING: 209,
  APP_FAILED: 210,
  APP_RESUMING: 211,
  APP_EXPIRED: 212,
  APP_CANNOTRUN_QUEUE: 213,
  APP_RUNNABLE_QUEUE: 214,
  APP_CANNOTRUN_QUOTA: 215,
  APP_RUNNABLE_QUOTA: 216,
  NODE_DECOMISSION: 300,
  NODE_SCHEDULABLE: 302,
  NODE_ALLOC: 303,
  NODE_CAPACITY: 304,
  NODE_RESERVATION: 306,
  QUEUE_DYNAMIC: 401,
  QUEUE_TYPE: 402,
  QUEUE_MAX: 403,
  QUEUE_GUARANTEED: 404,
  QUEUE_APP: 405,
  QUEUE_PREEMPTION: 407,
  ALLOC_CANCEL: 500,
  ALLOC_PREEMPT: 501,
  ALLOC_TIMEOUT: 502,
  ALLOC_REPLACED: 503,
  ALLOC_NODEREMOVED: 504,
  UG_USER_LIMIT: 600,
  UG_GROUP_LIMIT: 601,
  UG_APP_LINK: 602,
  UG_USER_RESOURCE: 603,
  UG_GROUP_RESOURCE: 604,
} as const satisfies Record<SchedulerEvent["detail"], number>;

/** Converts an event to YuniKorn's format, which has no partition. */
export function encodeEvent(event: SchedulerEvent): EventRecord {
  return {
    type: types[event.kind],
    objectID: event.objectID,
    referenceID: event.referenceID,
    message: cut(event.message),
    timestampNano: BigInt(event.at) * 1_000_000n,
    eventChangeType: changes[event.change],
    eventChangeDetail: details[event.detail],
    resource: event.resources,
  };
}

const longestMessage = 1024;

function cut(message: string): string {
  if (message.length <= longestMessage) return message;
  // Do not split a surrogate pair.
  return `${message.slice(0, longestMessage - 3).replace(/[\uD800-\uDBFF]$/, "")}...`;
}
