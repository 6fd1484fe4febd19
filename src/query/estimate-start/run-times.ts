import type { Millis } from "../../core/base/time.js";
import type { NamedMember } from "../what-if/outcome.js";

/** How long a member may run, as a range. */
export interface RunTime {
  /** The shortest run time, in ms. */
  readonly best: Millis;
  /** The likely run time, in ms. */
  readonly likely: Millis;
  /** The longest run time, in ms. */
  readonly worst: Millis;
}

/** Which run time to assume. */
export type Case = keyof RunTime;

/**
 * Returns how long a member runs from its placement, in ms, or undefined if that is unknown. It is
 * not called for placeholders.
 */
export type RunTimes = (member: NamedMember) => Millis | RunTime | undefined;
