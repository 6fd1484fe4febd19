import type { Millis } from "../core/base/time.js";
import type { SchedulerState } from "../core/model/state.js";
import { systemClock } from "../host/clock.js";

/** A state this close to the system's time is taken to follow it. */
const maxLagMs = 90 * 24 * 3_600_000;

/**
 * Returns the time from which durations are shown. The time of a state is only that of its last
 * call, which may be hours ago. A `Scheduler` knows the present from its clock. Any other source of
 * states is taken to follow the system clock, unless its times are far from it.
 */
export function presentTimeOf(source: {
  readonly state: SchedulerState;
  readonly now?: Millis;
}): Millis {
  const { state, now } = source;
  const systemNow = systemClock.now();
  return now ?? (systemNow - state.now < maxLagMs ? Math.max(state.now, systemNow) : state.now);
}
