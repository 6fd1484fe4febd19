import type { Allocation } from "../../core/model/application/allocation.js";
import type { Ask, MemberShape } from "../../core/model/application/ask.js";
import type { Resources } from "../../core/model/resources/resources.js";
import type { Attempt, LoggedObstacle } from "./attempt.js";
import { nanosOf, omitEmpty } from "./omit-empty.js";

/** The fields common to asks and allocations. */
export interface MemberRecord {
  readonly allocationKey: string;
  readonly applicationId: string;
  readonly allocationTags?: Readonly<Record<string, string>>;
  /** The creation time; for a member that replaced a placeholder, the placeholder's. */
  readonly requestTime?: number;
  readonly resource?: Resources;
  /** An integer as a string. */
  readonly priority: string;
  readonly requiredNodeId?: string;
  readonly placeholder?: boolean;
  readonly taskGroupName?: string;
  readonly originator?: boolean;
}

/** An ask that is not placed. */
export interface AskRecord extends MemberRecord {
  /** Its current pending reasons. */
  readonly allocationLog?: readonly LoggedObstacle[];
  /** Whether it passed the application, user and queue order checks. Source: C-241. */
  readonly schedulingAttempted?: boolean;
  /** Whether victims were preempted for it. */
  readonly triggeredPreemption?: boolean;
}

/** A member that is placed. */
export interface AllocationRecord extends MemberRecord {
  readonly nodeId: string;
  readonly allocationTime?: number;
  /** From `requestTime` to `allocationTime`. */
  readonly allocationDelay?: number;
  readonly placeholderUsed?: boolean;
  /** Whether it is being preempted. */
  readonly preempted?: boolean;
}

/** An allocation placed by another scheduler. */
export interface ForeignRecord {
  readonly allocationKey: string;
  readonly nodeId: string;
  readonly resource?: Resources;
}

/** An ask as a record. */
export function askRecord(ask: Ask, attempt: Attempt): AskRecord {
  const triggeredPreemption = ask.preemptedAt !== null;
  return {
    ...memberRecord(ask.shape, ask.resources, ask.shape.createdAt),
    ...omitEmpty({ ...attempt, triggeredPreemption }),
  };
}

/** An allocation as a record. */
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
