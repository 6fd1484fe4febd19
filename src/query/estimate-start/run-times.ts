import type { Millis } from "../../core/base/time.js";
import type { NamedMember } from "../what-if/outcome.js";

/** How long a member may run. */
export interface RunTime {
  readonly best: Millis;
  readonly likely: Millis;
  readonly worst: Millis;
}

/** Which run time to assume. */
export type Case = keyof RunTime;

/** The run time of a member from its placement; undefined: unknown. Not called for placeholders. */
export type RunTimes = (member: NamedMember) => Millis | RunTime | undefined;
