import type { Resources } from "../resources/resources.js";

/** The settings of a dynamic leaf. */
export interface QueueTemplate {
  /** The most applications that may run in each leaf. Default: 0, which is unlimited. */
  readonly maxApplications: number;
  /** The queue properties of each leaf, by name, such as `preemption.delay`. Default: none. */
  readonly properties: Readonly<Record<string, string>>;
  /** The guarantee of each leaf. Default: null, which is none. */
  readonly guaranteed: Resources | null;
  /** The quota of each leaf. Default: null, which is unlimited. */
  readonly max: Resources | null;
}
