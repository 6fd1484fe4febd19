import type { Resources } from "../resources/resources.js";

/** The settings of a dynamic leaf. Source. */
export interface QueueTemplate {
  /** 0: unlimited. */
  readonly maxApplications: number;
  /** Properties as configured, by name. */
  readonly properties: Readonly<Record<string, string>>;
  /** Null: not set. */
  readonly guaranteed: Resources | null;
  /** Null: not set. */
  readonly max: Resources | null;
}
