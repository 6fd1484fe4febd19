import type { Millis } from "../core/base/time.js";
import { nextDueAt } from "../core/flow/timers/fire-timers.js";
import type { SchedulerState } from "../core/model/state.js";
import { lookInto } from "./look-into.js";

/**
 * When the host must next call `advance` even without requests, or null. Equals `wakeAt` of the
 * last response.
 */
export function nextWake(state: SchedulerState): Millis | null {
  return lookInto(state, {}, nextDueAt);
}
