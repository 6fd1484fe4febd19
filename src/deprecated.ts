import type { SchedulerConfig } from "./core/model/config.js";

/**
 * Lists the settings of a configuration that the scheduler accepts but does not enforce.
 *
 * @deprecated Preemption and backoff, which it used to list, are enforced, so the list is empty.
 */
export function notEnforced(_config: SchedulerConfig): readonly string[] {
  return [];
}
