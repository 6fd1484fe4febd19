import type { ConfigFault } from "../../core/model/config-fault.js";

/** The kinds of `ConfigWarning`. */
export type ConfigWarningCode =
  /** A template's guarantee exceeds its own maximum or an ancestor's quota. */
  | "WARN_GUARANTEE"
  /** A guarantee without a positive quantity counts as unset. */
  | "WARN_RESOURCES_DROPPED"
  /** A maximum of 0 memory or 0 vcore. */
  | "WARN_MAX_ZERO"
  /** A limit that cannot be reached because a queue's quota is lower. */
  | "WARN_LIMIT_HIDDEN"
  /** A wildcard that overrides another entry. */
  | "WARN_WILDCARD_SHADOWS"
  /** An ACL entry that is invalid, or is unintentionally read as a group. */
  | "WARN_ACL_NAME"
  /** A leaf with the `fair` sort policy rejects gangs. */
  | "WARN_FAIR_LEAF"
  /** An invalid property value; the default applies. */
  | "WARN_PROPERTY_VALUE"
  /** A probably misspelled property name, or a property on the wrong queue. */
  | "WARN_PROPERTY_NAME"
  /** An unknown group resolver, which is ignored. */
  | "WARN_RESOLVER"
  /** An amount that was probably meant in another unit. */
  | "WARN_UNIT"
  /** A probably misspelled resource type. */
  | "WARN_RESOURCE_TYPE"
  /** A name that is run as a regular expression. */
  | "WARN_FILTER_EXPRESSION"
  /** A filter entry that never matches, or a filter that excludes all users. */
  | "WARN_FILTER_NOBODY"
  /** The file has no partitions, so a reload with it is rejected. */
  | "WARN_NO_PARTITIONS"
  /** No ACL in a partition allows submissions. */
  | "WARN_NOBODY_SUBMITS"
  /** A setting of another scheduler that the imported queues lack. */
  | "WARN_NOT_IMPORTED"
  /** A child template on a leaf queue is never used. */
  | "WARN_TEMPLATE_ON_LEAF";

/** A position in a text. */
export interface Position {
  /** The line, counted from 1. */
  readonly line: number;
  /** The column, counted from 1. */
  readonly column: number;
}

/** A location in a configuration. Has no line or column if the source was an object. */
export interface Place extends Partial<Position> {
  /** The keys that lead there, such as `partitions.0.queues.1.name`; empty for the whole file. */
  readonly path: string;
}

/** The location of errors that concern the whole file. */
export const startOfText: Place = Object.freeze({ path: "", line: 1, column: 1 });

/** A configuration error. */
export interface ConfigIssue extends Place, ConfigFault {
  /** The keys that lead to the error; empty for the whole file. */
  readonly path: string;
}

/** A probable mistake that does not invalidate the file. */
export interface ConfigWarning extends Place {
  /** The kind of mistake, such as `WARN_UNIT`. */
  readonly code: ConfigWarningCode;
  /** What is probably wrong, in words. */
  readonly message: string;
}

/** Receives errors. `cause` marks a value that is not UTF-8, whose code other errors share. */
export type Report = (
  code: ConfigFault["code"],
  place: Place,
  message: string,
  cause?: "encoding",
) => void;

/** Receives warnings. */
export type Warn = (code: ConfigWarningCode, place: Place, message: string) => void;

interface Finding<Code> extends Place {
  readonly code: Code;
  readonly message: string;
}

/** Collects findings in order, up to a maximum. */
export function collector<Code>(
  findings: Finding<Code>[],
): (code: Code, place: Place, message: string) => void {
  return (code, { path, line, column }, message) => {
    if (findings.length >= maxIssues) return;
    const at = line === undefined || column === undefined ? {} : { line, column };
    findings.push({ code, message, path, ...at });
  };
}

const maxIssues = 1000;
