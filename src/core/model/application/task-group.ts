import type { Resources } from "../resources/resources.js";

/** The placeholder counters of a task group, created with its first placeholder. @hidden */
export interface TaskGroup {
  readonly name: string;
  /** The size of the first placeholder. */
  readonly minResource: Resources;
  /** Placeholder asks ever added, recovered ones included. */
  readonly count: number;
  /** Placeholders replaced by a real member. */
  readonly replaced: number;
  /** Placeholders removed in any other way, and not only by a timeout. */
  readonly timedOut: number;
}
