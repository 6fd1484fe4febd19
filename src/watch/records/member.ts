import type { Allocation } from "../../core/model/application/allocation.js";
import type { Ask, MemberShape } from "../../core/model/application/ask.js";
import type { Resources } from "../../core/model/resources/resources.js";
import type { Attempt, LoggedObstacle } from "./attempt.js";
import { nanosOf, omitEmpty } from "./omit-empty.js";

/** The fields common to asks and allocations. */
export interface MemberRecord {
  /** The key of the ask or allocation within its application. */
  readonly allocationKey: string;
  /** The id of its application. */
  readonly applicationId: string;
  /** The tags that it was submitted with. */
  readonly allocationTags?: Readonly<Record<string, string>>;
  /** When it was created, in nanoseconds. If it replaced a placeholder, when that was created. */
  readonly requestTime?: number;
  /** The resources that it needs on its node. */
  readonly resource?: Resources;
  /** Its priority, an integer as a string. A larger one is higher. */
  readonly priority: string;
  /** The only node on which it can run. */
  readonly requiredNodeId?: string;
  /** Whether it is a placeholder. */
  readonly placeholder?: boolean;
  /** The task group that it belongs to. */
  readonly taskGroupName?: string;
  /** Whether it is the application's driver, which is preempted last. */
  readonly originator?: boolean;
}

/** An ask that is not placed. */
export interface AskRecord extends MemberRecord {
  /** Its current pending reasons. */
  readonly allocationLog?: readonly LoggedObstacle[];
  /** Whether it passed the application, user and queue order checks. */
  readonly schedulingAttempted?: boolean;
  /** Whether victims were preempted for it. */
  readonly triggeredPreemption?: boolean;
}

/** A member that is placed. */
export interface AllocationRecord extends MemberRecord {
  /** The node on which it is placed. */
  readonly nodeId: string;
  /** When it was placed, in nanoseconds. */
  readonly allocationTime?: number;
  /** The time from `requestTime` to `allocationTime`, in nanoseconds. */
  readonly allocationDelay?: number;
  /** Whether it has replaced a placeholder. */
  readonly placeholderUsed?: boolean;
  /** Whether it is being preempted. */
  readonly preempted?: boolean;
}

/** An allocation placed by another scheduler. */
export interface ForeignRecord {
  /** The key under which it was reported. */
  readonly allocationKey: string;
  /** The node on which it runs. */
  readonly nodeId: string;
  /** The resources that it occupies there. */
  readonly resource?: Resources;
}

/** Converts an ask to its record for monitoring. */
export function askRecord(ask: Ask, attempt: Attempt): AskRecord {
  const triggeredPreemption = ask.preemptedAt !== null;
  return {
    ...memberRecord(ask.shape, ask.resources, ask.shape.createdAt),
    ...omitEmpty({ ...attempt, triggeredPreemption }),
  };
}

/** Converts an allocation to its record for monitoring. */
export function allocationRecord(allocation: Allocation): AllocationRecord {
  const { shape, resources, nodeID, placedAt, placeholderCreatedAt, released } = allocation;
  const requestedAt = placeholderCreatedAt ?? shape.createdAt;
  return {
    ...memberRecord(shape, resources, requestedAt),
    nodeId: nodeID,
    ...omitEmpty({
      allocationTime: nanosOf(placedAt),
      allocationDelay: nanosOf(placedAt - requestedAt),
      placeholderUsed: placeholderCreatedAt !== null,
      preempted: released === "PREEMPTED_BY_SCHEDULER",
    }),
  };
}

function memberRecord(shape: MemberShape, resource: Resources, requestedAt: number): MemberRecord {
  return {
    allocationKey: shape.key,
    applicationId: shape.applicationID,
    priority: String(shape.priority),
    ...omitEmpty({
      allocationTags: shape.tags,
      requestTime: nanosOf(requestedAt),
      resource,
      requiredNodeId: shape.requiredNode,
      placeholder: shape.placeholder,
      taskGroupName: shape.taskGroupName,
      originator: shape.originator,
    }),
  };
}
