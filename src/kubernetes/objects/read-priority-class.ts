import { fieldKeys } from "./parsing/field-keys.js";
import { findText, type ObjectMeta } from "./parsing/object-meta.js";

/** A PriorityClass as raw JSON of the API server: the fields that are read. */
export interface PriorityClassObject {
  readonly metadata?: ObjectMeta;
  readonly value?: number;
}

/** The settings of a priority class. */
export interface PriorityClassFacts {
  readonly name: string;
  /** Its pods are preempted last. */
  readonly isSpared: boolean;
  /** Its pods may have a system priority, and its DaemonSets may preempt any queue. */
  readonly isPrivileged?: boolean;
  /** The highest priority of the pods of a PodGroup that names the class. */
  readonly value?: number;
}

/** Reads a priority class. */
export function readPriorityClass({
  metadata = {},
  value,
}: PriorityClassObject): PriorityClassFacts {
  const allowed = findText(metadata.annotations, fieldKeys.allowPreemption);
  const privileged = findText(metadata.annotations, fieldKeys.privileged);
  return {
    name: metadata.name ?? "",
    isSpared: allowed?.toLowerCase() === "false",
    ...(privileged?.toLowerCase() === "true" && { isPrivileged: true }),
    ...(value !== undefined && { value }),
  };
}
