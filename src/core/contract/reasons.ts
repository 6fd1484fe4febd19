/** Why a request was rejected. Every reason text starts with its code. */
export type RejectionCode =
  | "PARTITION_UNKNOWN"
  | "PARTITION_STOPPED"
  | "APP_ID_MISSING"
  | "USER_UNRESOLVED"
  | "APP_EXISTS"
  | "INVALID_RESOURCE"
  | "PLACEMENT_FAILED"
  | "QUEUE_CREATE_FAILED"
  | "QUEUE_NOT_LEAF"
  | "QUEUE_SORT_UNSUPPORTED"
  | "PLACEHOLDER_ASK_OVER_QUOTA"
  | "APP_UNKNOWN"
  | "APP_FAILING"
  | "APP_COMPLETED"
  | "INVALID_ASK"
  | "NO_RESOURCES"
  | "NEGATIVE_RESOURCES"
  | "NODE_UNKNOWN"
  | "NODE_EXISTS"
  | "QUANTITY_OVERFLOW"
  | "TOO_MANY_RESOURCE_TYPES"
  | "QUEUE_TOO_DEEP"
  | "TOO_MANY_NEW_QUEUES"
  | "TOO_MANY_QUEUES"
  | "TOO_MANY_TASK_GROUPS"
  | "INVALID_GANG"
  | "INVALID_TOPOLOGY"
  | "INVALID_RUN_TIME_LIMIT"
  | "INVALID_SORT_KEY"
  | "INVALID_SUBMISSION_TIME"
  | "INVALID_WINDOW";

/** Why a request changed nothing and got no message. */
export type IgnoredCode =
  | "UNKNOWN_PARTITION"
  | "UNKNOWN_APPLICATION"
  | "UNKNOWN_KEY"
  | "UNKNOWN_NODE"
  | "ALREADY_ALLOCATED"
  | "ALREADY_RELEASED"
  | "NO_CHANGE"
  | "INVALID_UPDATE"
  | "INVALID_WINDOW"
  | "NEGATIVE_RESOURCES"
  | "QUANTITY_OVERFLOW"
  | "TOO_MANY_RESOURCE_TYPES";

/** The failure cause of a gang that was not placed in time. */
export const reservationTimeout = "ResourceReservationTimeout";
