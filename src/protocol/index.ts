/**
 * Validation of untrusted input, snapshots and traces.
 *
 * @example
 * ```ts
 * import { createState } from "ganger";
 * import { defaultConfig } from "ganger/config";
 * import { restore, snapshot } from "ganger/protocol";
 *
 * const lines = snapshot(createState({ config: defaultConfig() }));
 * console.log(restore(lines).ok); // true
 * ```
 *
 * @module ganger/protocol
 */

export { type DecodedInput, decodeInput } from "./decode-input.js";
export { type EventRecord, encodeEvent } from "./event-record.js";
export { findOscillation, type Oscillation } from "./find-oscillation.js";
export type { Issue } from "./issue.js";
export { type Restored, restore, type SnapshotIssue } from "./restore.js";
export { snapshot } from "./snapshot.js";
export {
  type DecodedTrace,
  decodeTrace,
  encodeHeader,
  encodeLine,
  type TraceIssue,
  type TraceLine,
} from "./trace.js";
export type { TraceHeader } from "./trace-header.js";
